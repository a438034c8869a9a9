package table

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	magic      = "atoll table 1\n"
	fileHeader = len(magic) + frameHeader + 8
)

// A frame of one byte marks the table as partial or whole from there on.
const (
	markPartial = "p"
	markWhole   = "w"
)

var (
	errCorrupt      = errors.New("the file is corrupt")
	errNeedsRewrite = errors.New("the file is missing or has a torn end")
)

// journal is the table's file: the magic, a frame with the committed length, and a frame per record. The committed length is updated after an
// fsync, so it is never too high: damage before it is corruption, and damage after it is a write that nobody was promised.
type journal struct {
	disk    disk
	size    int64 // of the valid part; 0 if unknown
	records int   // including superseded ones
	partial bool
}

func lengthFrame(size int64) []byte {
	return appendFrame(nil, binary.BigEndian.AppendUint64(nil, uint64(size)))
}

func encodeFile(records []*replica.Record, partial bool) []byte {
	size := fileHeader
	for _, r := range records {
		size += frameHeader + r.Size()
	}
	b := appendRecords(make([]byte, fileHeader, size), records...)
	if partial {
		b = appendFrame(b, []byte(markPartial))
	}
	copy(b[copy(b, magic):], lengthFrame(int64(len(b))))
	return b
}

func (j *journal) load(into *replica.Replica) error {
	f, err := j.disk.open()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	r, header := bufio.NewReader(f), make([]byte, fileHeader)
	if _, err := io.ReadFull(r, header); err != nil || !bytes.HasPrefix(header, []byte(magic)) {
		return fmt.Errorf("%w: it has no header", errCorrupt)
	}
	var committed int64 // stays 0 if the update of the length was torn
	if length, err := readFrame(bytes.NewReader(header[len(magic):])); err == nil && len(length) == 8 {
		committed = int64(binary.BigEndian.Uint64(length))
	}
	for j.size = int64(fileHeader); err == nil; {
		err = j.replay(r, into)
	}
	if j.size < committed || j.records == 0 && committed == 0 {
		return fmt.Errorf("%w at byte %d: %w", errCorrupt, j.size, err)
	}
	return nil
}

func (j *journal) replay(r io.Reader, into *replica.Replica) error {
	payload, err := readFrame(r)
	if err != nil {
		return err
	}
	if len(payload) == 1 {
		j.partial = string(payload) == markPartial
	} else {
		record, err := replica.Parse(payload)
		if err != nil {
			return err
		}
		if _, err := into.Merge(record); err != nil {
			return err
		}
		j.records++
	}
	j.size += int64(frameHeader + len(payload))
	return nil
}

func (j *journal) append(records []*replica.Record, partial bool) error {
	f, err := j.disk.open()
	if errors.Is(err, fs.ErrNotExist) {
		return errNeedsRewrite
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // Sync has reported what matters
	if end, err := f.Seek(0, io.SeekEnd); err != nil || end != j.size || end == 0 {
		return errNeedsRewrite
	}
	var b []byte
	if partial && !j.partial {
		b = appendFrame(b, []byte(markPartial))
	}
	b = appendRecords(b, records...)
	if !partial && j.partial {
		b = appendFrame(b, []byte(markWhole))
	}
	if _, err = f.WriteAt(b, j.size); err == nil {
		err = f.Sync()
	}
	if err != nil {
		return errors.Join(err, f.Truncate(j.size))
	}
	j.size += int64(len(b))
	j.records += len(records)
	j.partial = partial
	_, _ = f.WriteAt(lengthFrame(j.size), int64(len(magic))) // the records are read without it too
	return nil
}

func (j *journal) rewrite(records []*replica.Record, partial bool) error {
	contents := encodeFile(records, partial)
	err := j.disk.replace(contents)
	if err == nil {
		j.size = int64(len(contents))
		j.records = len(records)
		j.partial = partial
	} else if !data.Full(err) {
		j.size = 0 // either file may be in place
	}
	return err
}
