//go:build long

package main

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// TestFullDisk needs root: it runs again in a mount namespace of its own, with the data folder on a small tmpfs.
func TestFullDisk(t *testing.T) {
	if os.Getenv("TEST_IN_NAMESPACE") == "" {
		if os.Geteuid() != 0 {
			t.Skip("needs root")
		}
		c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFullDisk$")
		c.Env, c.SysProcAttr = append(os.Environ(), "TEST_IN_NAMESPACE=1"), &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return
	}
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=512k,mode=700"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	accounts := filepath.Join(dir, "accounts")
	add := func(name string) error {
		c := command(t, "user", "add", name, "--file", accounts)
		c.Stdin = strings.NewReader("long secret")
		return c.Run()
	}
	run := func(domain, until string) {
		t.Helper()
		const anyPort = "127.0.0.1:0"
		var p process
		p.start(t, "run", "--data", dir, "--domain", domain, "--http", "off", "--https", anyPort, "--media", anyPort, "--mesh", "off", "--turn", "off",
			"--admin", "off", "--login", `{"accounts": "`+accounts+`"}`)
		waitFor(t, waitTimeout, until, func() bool { return strings.Contains(p.log.String(), until) })
		if err := errors.Join(p.cmd.Process.Signal(os.Interrupt), p.cmd.Wait()); err != nil {
			t.Fatal(err)
		}
	}
	stored := func() map[string]string {
		files := map[string]string{}
		entries, _ := os.ReadDir(dir)
		for _, entry := range entries {
			contents, _ := os.ReadFile(filepath.Join(dir, entry.Name()))
			files[entry.Name()] = string(contents)
		}
		return files
	}
	if err := add("ann"); err != nil {
		t.Fatal(err)
	}
	run("one.example", "node is up")
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 1<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	confirmed := 1
	for ; add(fmt.Sprint("user", confirmed)) == nil; confirmed++ { // until the file's last page is full
		if confirmed > os.Getpagesize()/100 {
			t.Fatal("accounts that were not written are reported as added")
		}
	}
	before := stored()
	run("two.example", "cannot write to the data folder") // another domain needs another certificate
	after := stored()
	for name, contents := range before {
		isWrittenInPlace := name == table.File || name == table.WitnessFile || name == "clock"
		if !isWrittenInPlace && after[name] != contents {
			t.Errorf("%s has changed", name)
		}
	}
	if len(after) != len(before) {
		t.Errorf("%d files became %d", len(before), len(after))
	}
	folder, err := data.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = folder.Close() }()
	records, err := table.Open(table.Config{Folder: folder, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer records.Close()
	if n := len(accountsync.NewRecords(records).Keys()); n != confirmed || records.Partial() {
		t.Errorf("the table has %d accounts; partial: %v", n, records.Partial())
	}
}
