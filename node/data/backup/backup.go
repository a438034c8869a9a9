// Package backup is the file from which a cluster is restored: its secrets, its table and its replicated store. It has
// no node key and no list of members, so one backup can seed any number of nodes. Records keep their versions, so a
// restored node yields to every later change. The table is streamed, and is never in memory.
//
// # The file
//
//	atoll backup 1
//	{"taken":...,"table":"...","notes":"..."}    a [Backup] and the table as JSON; later releases may add fields
//	9f86d081...                                  SHA-256 of the two lines above
//
// The second line is printable ASCII without spaces. A reader can therefore undo what shells, editors and mail do to
// a text: it takes any Unicode encoding, drops all that is invisible, and ignores text before and after the backup.
// The checksum proves the result.
//
// # Transfer
//
// The admin API has no password. A node therefore responds with the file encrypted (AES-256-GCM) under a key derived
// from its primary secret. The response holds no secret, or whoever has stolen one could learn its successor. The
// command adds those that it has read to decrypt it.
//
// With [StreamQuery], the response is a random salt for the key, and chunks of 64 KiB whose nonce is their number. The
// last chunk, and no other, is shorter. Without it, the response is one message, which both ends hold in memory.
package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"time"
	"unicode/utf16"
)

const (
	version    = "1"
	firstLine  = "atoll backup " + version + "\n"
	tableField = `,"table":"`

	bufferSize = 64 << 10
)

// Backup is what a cluster must remember besides its table.
type Backup struct {
	Taken   time.Time `json:"taken"`
	Domain  string    `json:"domain"`
	Release string    `json:"release"`
	Secrets []string  `json:"secrets"` // the primary first
	Notes   []byte    `json:"-"`       // the file of the replicated store
}

// Encode writes the file, with what writeTable writes as the table. It reads Notes only after that, so it can copy
// from a [Reader]. After an error, the file lacks its checksum.
func (b *Backup) Encode(w io.Writer, writeTable func(io.Writer) error) error {
	fields, err := json.Marshal(b)
	if err != nil {
		return fmt.Errorf("encode the backup: %w", err)
	}
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(sum, w), bufferSize) // Flush reports the errors of all writes
	_, _ = fmt.Fprintf(out, "%s%s%s", firstLine, escape(bytes.TrimSuffix(fields, []byte("}"))), tableField)
	table := base64.NewEncoder(base64.StdEncoding, out)
	if err := writeTable(table); err != nil {
		return err
	}
	_ = table.Close()
	_, _ = fmt.Fprintf(out, "\",\"notes\":%q}\n", base64.StdEncoding.EncodeToString(b.Notes))
	if err := out.Flush(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%x\n", sum.Sum(nil))
	return err
}

// escape leaves only plain characters in compact JSON.
func escape(text []byte) (escaped []byte) {
	for _, unit := range utf16.Encode(bytes.Runes(text)) {
		if isPlain(rune(unit)) {
			escaped = append(escaped, byte(unit))
		} else {
			escaped = fmt.Appendf(escaped, `\u%04x`, unit)
		}
	}
	return escaped
}
