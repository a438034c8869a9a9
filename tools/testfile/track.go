package testfile

import (
	"io/fs"
	"path/filepath"
	"testing"
)

// Track makes a cached result depend on files and folders that a child process reads. Go's test cache notes only what the test itself
// opens, and a folder's listing includes the size and time of each file.
func Track(t testing.TB, paths ...string) {
	t.Helper()
	for _, path := range paths {
		err := filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Name() == "node_modules" {
				return fs.SkipDir
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
