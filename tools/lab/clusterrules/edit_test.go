//go:build lab && long && linux

package clusterrules_test

import (
	"errors"
	"testing"
	"time"
)

func TestEditAtTheSecondNode(t *testing.T) {
	o, first, second := newPair(t)
	second.write("atoll.yaml", "log: info\n")
	first.start()
	second.start()
	awaitCluster(first, second)

	second.write("atoll.yaml", "log: info\nlogin:\n  rooms:\n    - {enter: staff}\n")
	changed := func() (err error) {
		for _, n := range []*node{first, second} {
			err = errors.Join(err, n.checkOpening(bob, "team", refused), n.checkOpening(ann, "team", moderates))
		}
		return err
	}
	began := time.Now()
	eventually(t, changed)
	t.Logf("in force at both nodes after %v", time.Since(began))

	t.Log("the first node's unchanged file reverts nothing")
	powerCut(first, second)
	first.start()
	second.start()
	awaitCluster(first, second)
	must(t, changed())

	first.atoll("settings", "rollback")
	eventually(t, func() error { return second.checkOpening(bob, "team", moderates) })
	o.requireAll(second)
}
