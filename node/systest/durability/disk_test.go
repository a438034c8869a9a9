//go:build long && linux && amd64

package durability_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	diskSize     = 4 << 30 // a tmpfs takes only what is used
	tableFile    = "table.log"
	accountsFile = "accounts"
	// tableHeader is the size of the only part of a table that an append changes.
	tableHeader = 30
)

func (n *node) disk() string            { return n.path(n.name) }
func (n *node) file(name string) string { return filepath.Join(n.disk(), "data", name) }

func (n *node) resizeDisk(size uint64) error {
	return syscall.Mount("", n.disk(), "", syscall.MS_REMOUNT, fmt.Sprint("size=", size))
}

// fillDisk shrinks the disk to what is used. That fails if the node writes meanwhile.
func (n *node) fillDisk() {
	n.step("fill the disk", "%s", n.name)
	n.await("full disk", func() bool {
		var disk syscall.Statfs_t
		n.must(syscall.Statfs(n.disk(), &disk))
		return n.resizeDisk((disk.Blocks-disk.Bfree)*uint64(disk.Bsize)) == nil
	})
}

// files returns the contents of the data folder at one moment.
func (n *node) files() map[string][]byte {
	if n.isRunning() {
		n.must(n.process.Signal(syscall.SIGSTOP))
		n.must(unix.Waitid(unix.P_PID, n.process.Pid, nil, unix.WSTOPPED, nil))
		defer func() { n.must(n.process.Signal(syscall.SIGCONT)) }()
	}
	files := map[string][]byte{}
	n.must(fs.WalkDir(os.DirFS(n.file("")), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files[name], err = os.ReadFile(n.file(name))
		}
		return err
	}))
	return files
}

func (n *node) loseFolder() {
	n.step("lose the folder", "%s", n.name)
	n.must(os.RemoveAll(n.file("")))
	n.excuseEntries(0)
	n.tables = nil
}

// checkpoint is a table's file, and the versions that it has at least.
type checkpoint struct {
	table []byte
	held  versions
}

func (n *node) checkpoint() {
	n.tables = append(n.tables, checkpoint{testfile.Read(n.t, n.file(tableFile)), maps.Clone(n.held)})
}

// undamaged returns the versions of the last checkpoint with whose records the table still begins.
func (n *node) undamaged() versions {
	table, remains := n.files()[tableFile], versions{}
	for _, c := range n.tables {
		if len(table) > tableHeader && bytes.HasPrefix(table[tableHeader:], c.table[tableHeader:]) {
			maps.Copy(remains, c.held)
		}
	}
	for _, f := range n.children(nil, userAccount) { // they have a file of their own
		remains[f] = n.held[f]
	}
	return remains
}

// damage damages a file that is not empty.
func (n *node) damage(name string) {
	ways := []string{"missing", "emptied", "truncated", "without its last byte", "flipped bit", "zeroed block"}
	switch name {
	case tableFile:
		n.checkpoint()
		ways = append(ways, "older", "truncated between writes")
	case accountsFile:
		ways = ways[:2] // other changes can be the operator's edits
	}
	way, older := pick(n.world, ways...), pick(n.world, n.tables...).table
	b := testfile.Read(n.t, n.file(name))
	at := int(n.random.Float64() * float64(len(b)))
	n.step("damage: "+way, "%s: %s, at byte %d of %d", n.name, name, at, len(b))
	switch way {
	case "missing":
		n.must(os.Remove(n.file(name)))
		return
	case "emptied":
		b = nil
	case "truncated":
		b = b[:at]
	case "without its last byte":
		b = b[:len(b)-1]
	case "flipped bit":
		b[at] ^= 1 << n.random.IntN(8)
	case "zeroed block":
		block := b[at&^511:]
		clear(block[:min(512, len(block))])
	case "older":
		b = older
	case "truncated between writes":
		b = b[:min(len(older), len(b))]
	}
	testfile.Write(n.t, n.file(name), b)
}

// tear takes the folder back to before a write, and adds a part of what that has appended to the table and the trail.
func (n *node) tear(before map[string][]byte) {
	after := n.files()
	for name := range after {
		if _, existed := before[name]; !existed {
			n.must(os.Remove(n.file(name)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		b := before[name]
		isLog := name == tableFile || filepath.Ext(name) == ".jsonl"
		if isLog && len(after[name]) > len(b) {
			b = append(b, n.torn(name, after[name][len(b):])...)
		}
		if !bytes.Equal(b, after[name]) {
			testfile.WriteAll(n.t, n.file(name), b)
		}
	}
}

// torn returns what a disk may have of bytes that were not synced.
func (n *node) torn(name string, appended []byte) []byte {
	b := slices.Clone(appended)
	way, at := pick(n.world, "a prefix", "all", "zeros first", "zeros last", "garbage"), n.random.IntN(len(b))
	n.step("torn write: "+way, "%s: %s, at byte %d of %d", n.name, name, at, len(b))
	switch way {
	case "a prefix":
		b = b[:at]
	case "zeros first":
		clear(b[:at])
	case "zeros last":
		clear(b[at:])
	case "garbage":
		for i := at; i < len(b); i++ {
			b[i] = byte(n.random.Uint32())
		}
	}
	return b
}

// backup is a backup's file, and the versions that it has at least.
type backup struct {
	file string
	held versions
}

// needBackup takes a backup unless there is an earlier one.
func (w *world) needBackup() {
	if n := pick(w, w.nodes...); w.backup == nil {
		w.step("back up", "%s", n.name)
		w.backup = &backup{w.path(fmt.Sprint("backup", w.unique())), maps.Clone(n.held)}
		n.require("backup", n.run("backup", w.backup.file, "--secret-file", w.path("secret")))
	}
}

func (n *node) restoreBackup() {
	n.step("restore", "%s", n.name)
	n.require("restore", n.run("restore", n.backup.file, "--data", n.file("")))
	n.held = maps.Clone(n.backup.held)
}
