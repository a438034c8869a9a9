package accountsync

import (
	"bytes"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/ledger"
)

func marker(word string) string { return ledger.Marker(strings.TrimSpace(file(word))) + "\n" }

func TestEditHoldsWhateverBecomesOfTheLedger(t *testing.T) {
	damages := map[string]func(f memoryFolder, older []byte){
		"intact":  func(memoryFolder, []byte) {},
		"missing": func(f memoryFolder, _ []byte) { clear(f) },
		"emptied": func(f memoryFolder, _ []byte) { f[StateFile] = nil },
		"older":   func(f memoryFolder, older []byte) { f[StateFile] = older },
		"altered": func(f memoryFolder, _ []byte) {
			f[StateFile] = bytes.ReplaceAll(f[StateFile], []byte(`"count":1`), []byte(`"count":9`))
			f[StateFile] = bytes.ReplaceAll(f[StateFile], []byte(`ann `), []byte(`anm `))
		},
	}
	for name, c := range map[string]struct {
		running []string // the versions that the node sees after "ann"
		stopped string
		want    string
	}{
		"removal":           {[]string{file("ann:a")}, marker("ann:a"), ""},
		"removal of a new":  {[]string{file("ann bob")}, file("ann") + marker("bob"), "ann"},
		"change":            {[]string{file("ann:a")}, file("ann:b"), "ann:b"},
		"change of a new":   {[]string{file("ann bob:a")}, file("ann bob"), "ann bob"},
		"removal, addition": {[]string{marker("ann"), file("ann:a")}, file("ann:a"), "ann:a"},
		"removal, no file":  {[]string{file("ann bob"), marker("ann") + file("bob")}, "", "bob"},
	} {
		for how, damage := range damages {
			t.Run(name+"/"+how, func(t *testing.T) {
				all := &cluster{t: t}
				n := all.add("ann")
				older := n.folder[StateFile]
				for _, text := range c.running {
					n.write(text)
				}
				n.mirror = nil
				n.write(c.stopped)
				must(t, os.Chtimes(n.path, time.Time{}, time.Now().Add(time.Second)))
				damage(n.folder, older)
				n.start()
				all.expect(c.want)
			})
		}
	}
}

func TestRemovalHoldsAfterAChangeThatTheNodeHasMissed(t *testing.T) {
	c := &cluster{t: t}
	c.add("ann").write(marker("ann:staff"))
	c.expect("")
}

type fullFolder struct{ Folder }

func (fullFolder) Write(string, []byte) error { return syscall.ENOSPC }

func TestUnsavedLedgerIsReportedUntilItIsSaved(t *testing.T) {
	c := &cluster{t: t}
	n := c.add("ann bob")
	n.mirror.cfg.Folder = fullFolder{}
	n.write(file("bob"))
	c.expect("bob")
	if n.mirror.SaveError() == nil {
		t.Error("no error on a full disk")
	}
	n.mirror.cfg.Folder = n.folder
	n.mirror.repair()
	must(t, n.mirror.SaveError())
}
