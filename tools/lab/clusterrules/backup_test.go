//go:build lab && linux

package clusterrules_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/miekg/dns"
)

func TestBackupRestoresACluster(t *testing.T) {
	t.Parallel()
	o, lost := newOrganisation(t), newNode(t, "eu") // it generates the secret
	o.configure(lost)
	lost.flags = []string{"--records", lost.write("zone", `@ TXT "proof"`+"\n")}
	lost.start()
	file, secret := filepath.Join(t.TempDir(), "backup"), lost.read("data/secret")
	lost.atoll("backup", file)
	powerCut(lost)
	must(t, os.RemoveAll(lost.folder))

	first := newNode(t, "eu")
	first.atoll("restore", file)
	first.spawn()
	o.requireAll(first)
	must(t, first.checkAnswer(dns.TypeTXT, `"proof"`))

	t.Log("the cluster changes, and the old backup seeds a second node")
	first.atoll("user", "remove", bob, "--file", first.path("data/accounts"))
	first.atoll("settings", "apply", first.write("change.yaml", "login:\n  rooms:\n    - {enter: staff}\n"))
	changed := func(n *node) error {
		return errors.Join(n.checkOpening(bob, "team", unknown), n.checkOpening(tom, "team", refused), n.checkOpening(ann, "team", moderates))
	}
	must(t, syscall.Kill(first.process.PID(), syscall.SIGHUP))
	eventually(t, func() error { return changed(first) })
	second := newNode(t, "us")
	second.flags = []string{"--secret-file", second.write("secret", secret), "--join", first.mesh}
	second.atoll("restore", file)
	second.start()
	must(t, changed(second))
	awaitCluster(first, second)
	must(t, changed(first))
}
