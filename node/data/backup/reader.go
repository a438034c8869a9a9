package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
)

// maxTrailer bounds what follows the table. It holds the largest store that a node reads.
const maxTrailer = 24 << 20

var (
	errTruncated = errors.New("the backup is truncated or damaged: it ends before its checksum does")
	errChanged   = errors.New("the backup is damaged: its checksum does not match, so a part was changed or lost")
	errSeveral   = errors.New(`the file has more than one backup; split it where "atoll backup 1" begins the next`)
)

// Reader reads the table of a backup. It returns [io.EOF] only if the whole file is intact. Until then, Notes is not
// set, and nothing is proven.
type Reader struct {
	Backup

	text    *text
	sum     hash.Hash
	buffer  [bufferSize]byte
	decoded []byte // the unread part of buffer
	err     error
}

// NewReader reads a file up to its table.
func NewReader(file io.Reader) (*Reader, error) {
	t, err := findText(file)
	if err != nil {
		return nil, err
	}
	if t.version != version {
		return nil, fmt.Errorf("the backup has the format %s; use the release that wrote it, or a later one", t.version)
	}
	r := &Reader{text: t, sum: sha256.New()}
	start, err := r.peek()
	if err != nil {
		return nil, err
	}
	fields, _, found := bytes.Cut(start, []byte(tableField))
	if !found {
		return nil, errors.New("the backup is truncated or damaged: it has no table")
	}
	if json.Unmarshal(slices.Concat(fields, []byte("}")), &r.Backup) != nil {
		return nil, errChanged
	}
	r.sum.Write([]byte(firstLine))
	r.consume(start[:len(fields)+len(tableField)])
	return r, nil
}

func (r *Reader) Read(p []byte) (int, error) {
	for len(r.decoded) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.err = r.fill()
	}
	n := copy(p, r.decoded)
	r.decoded = r.decoded[n:]
	return n, nil
}

// peek returns the next characters: bufferSize of them, except at the end.
func (r *Reader) peek() ([]byte, error) {
	next, err := r.text.Peek(bufferSize)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return next, err
}

func (r *Reader) consume(peeked []byte) {
	r.sum.Write(peeked)
	_, _ = r.text.Discard(len(peeked)) // they are buffered
}

func (r *Reader) fill() error {
	next, err := r.peek()
	if err != nil {
		return err
	}
	encoded, _, isLast := bytes.Cut(next, []byte(`"`))
	if !isLast && len(encoded) < bufferSize {
		return errTruncated
	}
	n, err := base64.StdEncoding.Decode(r.buffer[:], encoded)
	if err != nil && beginning.Match(next) {
		return errSeveral
	}
	if err != nil {
		return errChanged
	}
	r.decoded = r.buffer[:n]
	r.consume(encoded)
	if isLast {
		return r.finish()
	}
	return nil
}

// finish reads what follows the table, and returns io.EOF if the checksum matches.
func (r *Reader) finish() error {
	const opening = `{"table":"` // makes the rest of the line an object
	trailer := bytes.NewBufferString(opening)
	if _, err := trailer.ReadFrom(io.LimitReader(r.text, maxTrailer)); err != nil {
		return err
	}
	rest := trailer.Bytes()
	if bytes.HasSuffix(beginning.Find(rest), []byte("{")) {
		return errSeveral
	}
	var fields struct {
		Notes []byte `json:"notes"`
	}
	decoder := json.NewDecoder(trailer)
	switch err := decoder.Decode(&fields); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errTruncated
	case err != nil:
		return errChanged
	}
	r.sum.Write(rest[len(opening):decoder.InputOffset()])
	r.sum.Write([]byte("\n"))
	want := hex.AppendEncode(nil, r.sum.Sum(nil))
	switch checksum := rest[decoder.InputOffset():]; {
	case len(checksum) < len(want):
		return errTruncated
	case !bytes.HasPrefix(checksum, want):
		return errChanged
	}
	r.Notes = fields.Notes
	return io.EOF
}
