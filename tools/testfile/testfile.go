// Package testfile writes and reads the files of a test. An error ends the test.
package testfile

import (
	"os"
	"path/filepath"
	"testing"
)

// Write writes a file that only its owner can read, in a folder that exists.
func Write[T string | []byte](t testing.TB, path string, content T) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// WriteAll is Write that also creates the missing folders.
func WriteAll[T string | []byte](t testing.TB, path string, content T) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	Write(t, path, content)
}

// Temp writes a file in a new temporary folder and returns its path.
func Temp[T string | []byte](t testing.TB, name string, content T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	Write(t, path, content)
	return path
}

// Read returns the content of a file.
func Read(t testing.TB, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Text is Read for a text file.
func Text(t testing.TB, path string) string {
	t.Helper()
	return string(Read(t, path))
}
