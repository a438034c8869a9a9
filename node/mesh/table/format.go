package table

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// The file has the magic, a frame with the committed length, and a frame per record or mark.
const (
	magic      = "atoll table 1\n"
	fileHeader = len(magic) + frameHeader + 8
	blockSize  = 4096
)

// A frame of one byte marks the table's state from there on.
const (
	markWhole   = "w"
	markPartial = "p"
	markDamaged = "d" // followed by markPartial, for readers that do not know it
)

var errCorrupt = errors.New("the file is corrupt")

func lengthFrame(size int64) []byte {
	return appendFrame(nil, binary.BigEndian.AppendUint64(nil, uint64(size)))
}

// marks returns the frames that lead from one state to another.
func marks(from, to state) []byte {
	switch to {
	case from:
		return nil
	case whole:
		return appendFrame(nil, []byte(markWhole))
	case damaged:
		return appendFrame(appendFrame(nil, []byte(markDamaged)), []byte(markPartial))
	default:
		return appendFrame(nil, []byte(markPartial))
	}
}

func fileSize(records []*replica.Record, s state) int64 {
	size := fileHeader + len(marks(whole, s))
	for _, r := range records {
		size += frameHeader + r.Size()
	}
	return int64(size)
}

func writeFile(w io.Writer, records []*replica.Record, s state) error {
	b := append([]byte(magic), lengthFrame(fileSize(records, s))...)
	for _, r := range records {
		b = appendRecords(b, r)
		if len(b) < 16*blockSize {
			continue
		}
		if _, err := w.Write(b); err != nil {
			return err
		}
		b = b[:0]
	}
	_, err := w.Write(append(b, marks(whole, s)...))
	return err
}

// extent is the valid part of a file.
type extent struct {
	size    int64 // 0 if unknown
	records int   // including superseded ones
	state   state
	isTorn  bool // the committed length or the end of the file is elsewhere
}

// readFile passes on the records up to the first invalid frame. The committed length is updated after an fsync, so it
// is never too high: an invalid frame before it is corruption, and one after it is a write that nobody was promised.
func readFile(file io.Reader, yield func(*replica.Record)) (e extent, err error) {
	r, header := bufio.NewReader(file), make([]byte, fileHeader)
	if _, err := io.ReadFull(r, header); err != nil || !bytes.HasPrefix(header, []byte(magic)) {
		return e, fmt.Errorf("%w: it has no header", errCorrupt)
	}
	var committed int64 // stays 0 if its update was torn, which happens only while the end is intact
	if length, err := readFrame(bytes.NewReader(header[len(magic):])); err == nil && len(length) == 8 {
		committed = int64(binary.BigEndian.Uint64(length))
	}
	e.size = int64(fileHeader)
	for err == nil {
		err = e.replay(r, yield)
	}
	hasTail := !errors.Is(err, io.EOF)
	if e.size < committed || committed == 0 && hasTail {
		return e, fmt.Errorf("%w at byte %d: %w", errCorrupt, e.size, err)
	}
	e.isTorn = hasTail || e.size != committed
	return e, nil
}

func (e *extent) replay(r io.Reader, yield func(*replica.Record)) error {
	payload, err := readFrame(r)
	if err != nil {
		return err
	}
	switch string(payload) {
	case markWhole:
		e.state = whole
	case markPartial:
		e.state = max(e.state, filling)
	case markDamaged:
		e.state = damaged
	default:
		record, err := replica.Parse(payload)
		if err != nil {
			return err
		}
		yield(record)
		e.records++
	}
	e.size += int64(frameHeader + len(payload))
	return nil
}

// salvage passes on every intact record from an offset on, whatever lies between them.
func salvage(f file, from int64, yield func(*replica.Record)) {
	end, _ := f.Seek(0, io.SeekEnd) // without it there is nothing to read
	rest := make([]byte, max(0, end-from))
	for at := from; at < end; at += blockSize - at%blockSize {
		block := rest[at-from : min(end, at+blockSize-at%blockSize)-from]
		_, _ = f.ReadAt(block, at) // an unreadable block stays zero
	}
	for len(rest) > frameHeader {
		skip := 1
		if record := recordAt(rest); record != nil {
			yield(record)
			skip = frameHeader + record.Size()
		}
		rest = rest[skip:]
	}
}

// recordAt leaves the checksum for last, because its cost grows with whatever length garbage claims.
func recordAt(b []byte) *replica.Record {
	size := int64(binary.BigEndian.Uint32(b))
	if size > int64(len(b)-frameHeader) || !replica.IsWellFormed(b[frameHeader:][:size]) {
		return nil
	}
	payload, err := readFrame(bytes.NewReader(b))
	if err != nil {
		return nil
	}
	record, _ := replica.Parse(payload) // it is well-formed
	return record
}

// Contents describes a snapshot.
type Contents struct {
	Records map[string]int // by kind, without deleted ones
	Partial bool
}

// Verify reads what [Table.Snapshot] has written, and keeps no record.
func Verify(snapshot io.Reader) (Contents, error) {
	counts := map[string]int{}
	e, err := readFile(snapshot, func(r *replica.Record) {
		if r.Budget() == r.Kind() {
			counts[r.Kind()]++
		}
	})
	if err == nil && e.isTorn {
		err = fmt.Errorf("%w: it does not have the length that it states", errCorrupt)
	}
	return Contents{Records: counts, Partial: e.state != whole}, err
}
