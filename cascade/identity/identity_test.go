package identity

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
)

type memFolder struct {
	files map[string][]byte
	read  error
	write error
}

func (m memFolder) Read(name string) ([]byte, error) {
	if m.read != nil {
		return nil, m.read
	}
	contents, ok := m.files[name]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return contents, nil
}

func (m memFolder) Write(name string, contents []byte) error {
	if m.write != nil {
		return m.write
	}
	m.files[name] = contents
	return nil
}

func TestLoadKeyPersists(t *testing.T) {
	folder := memFolder{files: map[string][]byte{}}
	key, err := LoadKey(folder, NewKey)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := LoadKey(folder, NewKey); err != nil || again.Name() != key.Name() {
		t.Errorf("second start: %v, %v; want %v", again, err, key)
	}
}

func TestLoadKeyKeepsCorruptFile(t *testing.T) {
	folder := memFolder{files: map[string][]byte{keyFile: []byte("broken")}}
	if _, err := LoadKey(folder, NewKey); err == nil || !strings.Contains(err.Error(), "node.key in the data folder") {
		t.Errorf("broken key: %v", err)
	}
	if string(folder.files[keyFile]) != "broken" {
		t.Error("a broken file was replaced")
	}
}

func TestLoadKeyReportsFolderErrors(t *testing.T) {
	denied := errors.New("denied")
	for name, folder := range map[string]memFolder{
		"unreadable": {read: denied},
		"unwritable": {files: map[string][]byte{}, write: denied},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := LoadKey(folder, NewKey); !errors.Is(err, denied) {
				t.Errorf("key: %v", err)
			}
		})
	}
}
