package data

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// maxPatch bounds what a power cut can tear.
const maxPatch = 4096

// Edit is [Replace] for a small change to a file of lines, in which spaces at the end of a line mean nothing. On a full
// disk it overwrites the changed bytes in place, so that an operator can still withdraw a right.
func Edit(path string, contents []byte, owner *Owner) error {
	err := Replace(path, contents, owner)
	if !Full(err) {
		return err
	}
	if patchErr := patch(path, contents); patchErr != nil {
		return fmt.Errorf("%w, and the file cannot be changed in place: %w", err, patchErr)
	}
	return nil
}

func patch(path string, contents []byte) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	old, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	offset, changed := difference(old, contents)
	if len(changed) > maxPatch {
		return errors.New("the change is too large")
	}
	// The file grows first, because that may fail.
	growth := bytes.Repeat([]byte("\n"), max(len(contents)-len(old), 0))
	if _, err := file.Write(growth); err != nil {
		return errors.Join(err, file.Truncate(int64(len(old))))
	}
	if _, err := file.WriteAt(changed, int64(offset)); err != nil {
		return err
	}
	return file.Sync()
}

// difference returns what to write over old. It pads a text that has become shorter, so that the later lines stay in
// place.
func difference(old, text []byte) (offset int, changed []byte) {
	for offset < min(len(old), len(text)) && old[offset] == text[offset] {
		offset++
	}
	if len(text) > len(old) {
		return offset, text[offset:]
	}
	end, missing := len(text), len(old)-len(text)
	for end > offset && text[end-1] == old[end-1+missing] {
		end--
	}
	for end < len(text) && text[end] != '\n' {
		end++
	}
	if end == len(text) && bytes.HasSuffix(text, []byte("\n")) {
		offset = min(offset, end-1)
		return offset, slices.Concat(text[offset:end-1], bytes.Repeat([]byte(" "), missing), []byte("\n"))
	}
	return offset, slices.Concat(text[offset:end], bytes.Repeat([]byte(" "), missing))
}
