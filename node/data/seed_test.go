package data

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

var errDiskFull = &fs.PathError{Op: "write", Err: syscall.ENOSPC}

func seedThatReturns(err error) Seed {
	return Seed{Files: []File{{"first", writerOf([]byte("new"))}, {"second", func(io.Writer) error { return err }}}}
}

func wantFiles(t *testing.T, path, want string) {
	t.Helper()
	var files []string
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		contents, _ := os.ReadFile(filepath.Join(path, e.Name()))
		files = append(files, strings.TrimRight(e.Name(), "0123456789")+"="+string(contents))
	}
	if got := strings.Join(files, " "); got != want || err != nil {
		t.Errorf("the folder has %q, want %q; %v", got, want, err)
	}
}

func TestSeedLeavesNothingOfRefusedContents(t *testing.T) {
	root := t.TempDir()
	for _, path := range []string{root, filepath.Join(root, "a", "b")} {
		if _, err := seedThatReturns(io.ErrUnexpectedEOF).Fill(path); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: %v", path, err)
		}
		wantFiles(t, root, "")
	}
}

func TestUnfinishedFolderIsRefusedUntilItIsFilled(t *testing.T) {
	full, killed := filepath.Join(t.TempDir(), "data"), t.TempDir()
	seed := seedThatReturns(nil)
	seed.Files[1].Write = func(io.Writer) error { return errors.Join(os.CopyFS(killed, os.DirFS(full)), errDiskFull) }
	if _, err := seed.Fill(full); !Full(err) {
		t.Fatal(err)
	}
	for _, path := range []string{full, killed} {
		_, refusal := seedThatReturns(io.ErrUnexpectedEOF).Fill(path)
		_, openErr := Open(path)
		for _, err := range []error{refusal, openErr, Check(path)} {
			if err == nil || !strings.Contains(err.Error(), "run atoll restore again") {
				t.Errorf("%s: %v", path, err)
			}
		}
		if _, err := seedThatReturns(nil).Fill(path); err != nil {
			t.Fatal(err)
		}
		wantFiles(t, path, "first=new lock= second=")
	}
}

func TestSeedLosesNothingOfAUsedFolder(t *testing.T) {
	path := t.TempDir()
	for _, name := range []string{"first", "recording", "stale"} {
		if err := WritePrivate(filepath.Join(path, name), []byte("old")); err != nil {
			t.Fatal(err)
		}
	}
	replace := func(err error) (string, error) {
		return Seed{Files: seedThatReturns(err).Files, Superseded: []string{"stale", "absent"}, Replace: true}.Fill(path)
	}
	if _, err := replace(errDiskFull); !Full(err) {
		t.Fatal(err)
	}
	wantFiles(t, path, "first=old recording=old stale=old")
	aside, err := replace(nil)
	if err != nil {
		t.Fatal(err)
	}
	wantFiles(t, path, "before-restore-= first=new lock= recording=old second=")
	wantFiles(t, aside, "first=old stale=old")
}

func TestSeedOwner(t *testing.T) {
	service, volume := Owner{901, 902}, Owner{903, 904}
	seed := Seed{Files: []File{{"file", writerOf(nil)}}, Service: &service}
	for parent, want := range map[Owner]Owner{{}: service, volume: volume} {
		root := t.TempDir()
		if os.Geteuid() != 0 {
			want = *unprivilegedOwner(root)
		} else if err := os.Chown(root, parent.UID, parent.GID); err != nil {
			t.Fatal(err)
		}
		if _, err := seed.Fill(filepath.Join(root, "a", "b")); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a", "a/b", "a/b/lock", "a/b/file"} {
			if got := unprivilegedOwner(filepath.Join(root, name)); got == nil || *got != want {
				t.Errorf("%s belongs to %v, want %v", name, got, want)
			}
		}
	}
}
