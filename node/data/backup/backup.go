// Package backup is the file from which a cluster is restored: its secrets, its table and its replicated store. It has no node key and no list of
// members, so one backup can seed any number of nodes. Records keep their versions, so a restored node yields to every later change.
//
// # The file
//
//	atoll backup 1
//	{"taken": ...}    a [Backup] as JSON; later releases may add fields
//	9f86d081...       SHA-256 of the two lines above
//
// # Transfer
//
// The admin API has no password. A node therefore responds with the file encrypted (AES-256-GCM) under a key derived from its primary secret.
// The response holds no secret, or whoever has stolen one could learn its successor. The command adds those that it has read to decrypt it.
package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

const (
	// Magic begins a backup of any version.
	Magic   = "atoll backup "
	version = "1"

	maxBytes = 1 << 30
)

// Backup is what a cluster must remember.
type Backup struct {
	Taken   time.Time `json:"taken"`
	Domain  string    `json:"domain"`
	Release string    `json:"release"`
	Secrets []string  `json:"secrets"` // the primary first
	Table   []byte    `json:"table"`   // the file of node/mesh/table
	Notes   []byte    `json:"notes"`   // the file of the replicated store
}

// Encode returns the file.
func (b *Backup) Encode() ([]byte, error) {
	file := bytes.NewBufferString(Magic + version + "\n")
	if err := json.NewEncoder(file).Encode(b); err != nil {
		return nil, fmt.Errorf("encode the backup: %w", err)
	}
	file.WriteString(checksum(file.Bytes()))
	return file.Bytes(), nil
}

func checksum(contents []byte) string { return fmt.Sprintf("%x\n", sha256.Sum256(contents)) }

// Read reads and verifies a file.
func Read(r io.Reader) (*Backup, error) {
	buffered := bufio.NewReader(r)
	switch start, err := buffered.Peek(len(Magic)); {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case len(start) == 0:
		return nil, errors.New("the file is empty")
	case string(start) != Magic:
		return nil, errors.New("not a file that atoll backup has written")
	}
	file, err := readAll(buffered)
	if err != nil {
		return nil, err
	}
	contents := file[:max(0, len(file)-len(checksum(nil)))]
	header, body, _ := bytes.Cut(contents, []byte("\n"))
	if string(file[len(contents):]) != checksum(contents) {
		return nil, errors.New("the backup is truncated or damaged: its checksum does not match")
	}
	if string(header) != Magic+version {
		return nil, fmt.Errorf("the backup has the format %.24q; use the release that wrote it, or a later one", header)
	}
	var b Backup
	if err := json.Unmarshal(body, &b); err != nil {
		return nil, fmt.Errorf("decode the backup: %w", err)
	}
	if len(b.Table) == 0 {
		return nil, errors.New("the backup has no table")
	}
	return &b, nil
}

func readAll(r io.Reader) ([]byte, error) {
	contents, err := io.ReadAll(io.LimitReader(r, maxBytes+1))
	if len(contents) > maxBytes {
		return nil, fmt.Errorf("the backup is larger than %d bytes", maxBytes)
	}
	return contents, err
}
