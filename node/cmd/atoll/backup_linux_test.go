//go:build long

package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

// growTable appends small records, which cost the most memory, to a table's file.
func growTable(t *testing.T, path string, records int) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	out := bufio.NewWriter(file)
	for i := range records {
		key := fmt.Sprintf("%08d", i)
		id := replica.IDOf("filler", key)
		record := binary.BigEndian.AppendUint64(id[:], 1)
		record = fmt.Appendf(record, "\x00\x06\x00\x08filler%s%q", key, strings.Repeat("x", 148))
		_, _ = out.Write(frame(record)) // Flush reports it
	}
	if err := errors.Join(out.Flush(), file.Close()); err != nil {
		t.Fatal(err)
	}
}

// peakMemory returns the most bytes that a running process has had resident, or 0.
func peakMemory(pid int) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kibibytes int
	_, _ = fmt.Sscan(line, &kibibytes)
	return kibibytes << 10
}

// peakOfCommand polls, because the peak that wait reports includes that of the parent.
func peakOfCommand(t *testing.T, want string, args ...string) (peak int) {
	t.Helper()
	var out bytes.Buffer
	c := command(t, args...)
	c.Stdout, c.Stderr = &out, &out
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	for now := peakMemory(c.Process.Pid); now > 0; now = peakMemory(c.Process.Pid) {
		peak = now
		time.Sleep(time.Millisecond)
	}
	if err := c.Wait(); err != nil || peak == 0 || !strings.Contains(out.String(), want) {
		t.Fatalf("%q: %v, %d bytes, %s", args, err, peak, &out)
	}
	return peak
}

func TestBackupOfAFullTableNeedsLittleMemory(t *testing.T) {
	const records, limit = 1_800_000, 100e6 // 343 MiB
	root := t.TempDir()
	folder, saved, admin := filepath.Join(root, "data"), filepath.Join(root, "saved"), freeport.Get(t)
	serveOn(t, root, "--admin", admin, "--data", folder)()
	growTable(t, filepath.Join(folder, table.File), records)
	var p process
	p.start(t, loopbackNode(t, "--admin", admin, "--data", folder)...)
	waitFor(t, 3*time.Minute, "the node", func() bool { return strings.Contains(p.log.String(), "node is up") })
	pid := p.cmd.Process.Pid
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0); err != nil { // resets the peak
		t.Fatal(err)
	}
	before := peakMemory(pid)
	taking := peakOfCommand(t, "saved", "backup", saved, "--admin", admin)
	sending := peakMemory(pid) - before
	verifying := peakOfCommand(t, fmt.Sprint("filler: ", records), "backup", "--verify", saved)
	restoring := peakOfCommand(t, "restored", "restore", saved, "--data", filepath.Join(root, "restored"))
	t.Logf("MB: node %d + %d, backup %d, verify %d, restore %d",
		before/1e6, sending/1e6, taking/1e6, verifying/1e6, restoring/1e6)
	if max(sending+taking, verifying, restoring) > limit {
		t.Error("want at most 100 MB for each step")
	}
}
