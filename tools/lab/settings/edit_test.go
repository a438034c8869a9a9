//go:build lab && long && linux

package settings_test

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

func TestOldBackupStartsAloneBesideTheCluster(t *testing.T) {
	o, living, restored := newPair(t)
	living.start()
	living.atoll("backup", restored.path("backup"))
	accounts := living.read("etc/accounts")
	living.atoll("user", "remove", bob, "--file", living.path("etc/accounts"))
	living.edit("{enter: users}", "{enter: staff}")
	changed := func(n *node) error {
		return errors.Join(n.checkOpening(bob, "team", unknown), n.checkOpening(tom, "team", refused))
	}
	eventually(t, func() error { return living.checkOpening(tom, "team", refused) })
	eventually(t, func() error { return changed(living) })
	powerCut(living)

	o.configure(restored) // the old settings and accounts, in files that are newer than the changes
	restored.write("etc/accounts", accounts)
	restored.atoll("restore", restored.path("backup"))
	restored.start()
	must(t, restored.checkOpening(bob, "team", moderates))
	living.start()
	awaitCluster(living, restored)
	eventually(t, func() error { return changed(restored) })
	must(t, changed(living))
}
