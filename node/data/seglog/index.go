package seglog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"iter"
	"os"
	"time"
)

const indexVersion = 1

// header describes a segment, and begins its index file, where its checksum and the entries follow. Times are Unix microseconds.
type header struct {
	Version          uint32
	Size             int64 // of the segment
	Records, Damaged uint32
	LastSeq          uint64
	MinTime, MaxTime int64
	MinEnd, MaxEnd   int64
	EntriesSize      int64
	EntriesCRC       uint32
}

var headerSize = binary.Size(header{}) + crc32.Size

// index is what a search knows of a segment's records without reading them.
type index struct {
	header
	entries []byte // only appended to, so a copy of the index stays valid
}

// entry is a record in an index.
type entry struct {
	Position
	end          int64
	offset, size int64
	keys         []string
}

// add notes a line of a size at the end of the segment.
func (x *index) add(seq uint64, start, until time.Time, keys []string, size int) {
	t, end := start.UnixMicro(), max(start.UnixMicro(), until.UnixMicro())
	if x.Records == 0 {
		x.MinTime = t
		x.MaxTime = t
		x.MinEnd = end
		x.MaxEnd = end
	}
	x.MinTime = min(x.MinTime, t)
	x.MaxTime = max(x.MaxTime, t)
	x.MinEnd = min(x.MinEnd, end)
	x.MaxEnd = max(x.MaxEnd, end)
	for _, n := range []uint64{seq, uint64(t), uint64(end - t), uint64(x.Size), uint64(size), uint64(len(keys))} {
		x.entries = binary.AppendUvarint(x.entries, n)
	}
	for _, key := range keys {
		x.entries = append(binary.AppendUvarint(x.entries, uint64(len(key))), key...)
	}
	x.Records++
	x.LastSeq = max(x.LastSeq, seq)
	x.Size += int64(size)
	x.EntriesSize = int64(len(x.entries))
}

// all yields the entries. The slice of keys is reused.
func (x *index) all() iter.Seq[entry] {
	return func(yield func(entry) bool) {
		text, at, broken := string(x.entries), 0, false
		next := func() uint64 {
			n, size := binary.Uvarint(x.entries[at:])
			at, broken = at+max(size, 0), broken || size <= 0
			return n
		}
		var e entry
		for at < len(text) {
			e.Seq = next()
			e.Micros = int64(next())
			e.end = e.Micros + int64(next())
			e.offset = int64(next())
			e.size = int64(next())
			e.keys = e.keys[:0]
			for range next() {
				size := next()
				if broken || size > uint64(len(text)-at) {
					return
				}
				e.keys = append(e.keys, text[at:at+int(size)])
				at += int(size)
			}
			if broken || e.size < 0 || e.size > MaxRecord || !yield(e) {
				return
			}
		}
	}
}

// buildIndex reads the contents of a segment. An unfinished last line is no damage: the log never acknowledged it.
func buildIndex(contents []byte) (x index) {
	for text := range bytes.Lines(contents) {
		if l, ok := decodeLine(text); ok {
			x.add(l.Seq, l.Time, l.Until, l.Keys, len(text))
			continue
		}
		x.Size += int64(len(text))
		if bytes.HasSuffix(text, []byte("\n")) {
			x.Damaged++
		}
	}
	return x
}

func (x *index) encode() []byte {
	h := x.header
	h.Version = indexVersion
	h.EntriesCRC = crc32.ChecksumIEEE(x.entries)
	file, _ := binary.Append(nil, binary.LittleEndian, h) // cannot fail: all fields have a fixed size
	return append(binary.LittleEndian.AppendUint32(file, crc32.ChecksumIEEE(file)), x.entries...)
}

func decodeHeader(file []byte) (h header, ok bool) {
	n, err := binary.Decode(file, binary.LittleEndian, &h)
	if err != nil || len(file) < headerSize || h.Version != indexVersion || binary.LittleEndian.Uint32(file[n:]) != crc32.ChecksumIEEE(file[:n]) {
		return header{}, false
	}
	return h, true
}

func readHeader(path string) (h header, ok bool) {
	file, err := os.Open(path)
	if err != nil {
		return h, false
	}
	defer func() { _ = file.Close() }()
	start := make([]byte, headerSize)
	if _, err := io.ReadFull(file, start); err != nil {
		return h, false
	}
	return decodeHeader(start)
}

func readIndex(path string) (x index, ok bool) {
	file, _ := os.ReadFile(path) // what cannot be read has no header
	if x.header, ok = decodeHeader(file); !ok {
		return x, false
	}
	x.entries = file[headerSize:]
	return x, x.EntriesCRC == crc32.ChecksumIEEE(x.entries)
}
