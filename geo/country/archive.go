package country

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"unicode/utf8"
)

const maxUnpacked = 512 << 20

var (
	errNoDatabase = errors.New("it contains no .mmdb file; download the database in MMDB format, not CSV or BIN")
	errTooLarge   = fmt.Errorf("it unpacks to more than %d MB", maxUnpacked>>20)
)

// unpack returns the database inside a .gz, .tar.gz, .tar or .zip, and any other file as it is.
func unpack(file []byte) ([]byte, error) {
	if bytes.HasPrefix(file, []byte("PK\x03\x04")) {
		return fromZip(file)
	}
	if bytes.HasPrefix(file, []byte("\x1f\x8b\x08")) {
		r, err := gzip.NewReader(bytes.NewReader(file))
		if err != nil {
			return nil, err
		}
		if file, err = readBounded(r); err != nil {
			return nil, err
		}
	}
	const tarMagicOffset = 257
	if len(file) > tarMagicOffset && bytes.HasPrefix(file[tarMagicOffset:], []byte("ustar")) {
		return fromTar(file)
	}
	return file, nil
}

func fromZip(file []byte) ([]byte, error) {
	archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	for _, entry := range archive.File {
		if !isDatabase(entry.Name) {
			continue
		}
		r, err := entry.Open()
		if err != nil {
			return nil, err
		}
		database, err := readBounded(r)
		return database, errors.Join(err, r.Close())
	}
	return nil, errNoDatabase
}

func fromTar(file []byte) ([]byte, error) {
	for archive := tar.NewReader(bytes.NewReader(file)); ; {
		switch entry, err := archive.Next(); {
		case errors.Is(err, io.EOF):
			return nil, errNoDatabase
		case err != nil:
			return nil, err
		case isDatabase(entry.Name):
			return readBounded(archive)
		}
	}
}

// isDatabase skips the ._name files that macOS adds to archives.
func isDatabase(name string) bool {
	return strings.EqualFold(path.Ext(name), ".mmdb") && !strings.HasPrefix(path.Base(name), "._")
}

func readBounded(r io.Reader) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxUnpacked+1))
	if len(b) > maxUnpacked {
		return nil, errTooLarge
	}
	return b, err
}

// diagnoseFormat explains why the reader cannot open a file.
func diagnoseFormat(file []byte) string {
	for _, magic := range []string{"\xfd7zXZ", "BZh", "\x28\xb5\x2f\xfd", "7z\xbc\xaf"} {
		if bytes.HasPrefix(file, []byte(magic)) {
			return "it is compressed in a format other than gzip or zip; unpack it"
		}
	}
	switch firstLine, _, _ := bytes.Cut(file[:min(len(file), 200)], []byte("\n")); {
	case len(file) == 0:
		return "it is empty; download it again"
	case utf8.Valid(firstLine) && len(firstLine) > 0 && !bytes.Contains(file[:min(len(file), 200)], []byte{0}):
		return fmt.Sprintf("it is text that begins with %.40q, such as CSV or the error page of a download; download the database in MMDB format", firstLine)
	}
	return "it is truncated, or in another format such as BIN or DAT; download the database in MMDB format"
}
