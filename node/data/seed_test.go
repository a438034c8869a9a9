package data

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSeedLeavesNothingAfterAnError(t *testing.T) {
	root := t.TempDir()
	for _, path := range []string{root, filepath.Join(root, "a", "b")} {
		err := Seed(path, []File{{Name: "first"}, {Name: strings.Repeat("x", 300)}}, nil)
		if left, missing := os.ReadDir(root); err == nil || missing != nil || len(left) > 0 {
			t.Errorf("%s: %v; left %v, %v", path, err, left, missing)
		}
	}
}

func TestSeedOwner(t *testing.T) {
	service, volume := Owner{901, 902}, Owner{903, 904}
	for parent, want := range map[Owner]Owner{{}: service, volume: volume} {
		root := t.TempDir()
		if os.Geteuid() != 0 {
			want = *unprivilegedOwner(root)
		} else if err := os.Chown(root, parent.UID, parent.GID); err != nil {
			t.Fatal(err)
		}
		if err := Seed(filepath.Join(root, "a", "b"), []File{{Name: "file"}}, &service); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a", "a/b", "a/b/lock", "a/b/file"} {
			if got := unprivilegedOwner(filepath.Join(root, name)); got == nil || *got != want {
				t.Errorf("%s belongs to %v, want %v", name, got, want)
			}
		}
	}
}
