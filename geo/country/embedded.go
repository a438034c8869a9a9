package country

import (
	"bufio"
	"bytes"
	"compress/gzip"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/atoll-mesh/atoll/geo/place"
)

//go:embed table.gz
var embeddedTable []byte

// Attribution is the notice that the embedded table's licence requires.
//
//go:embed ATTRIBUTION
var Attribution string

// Embedded returns the table that is embedded in the binary.
var Embedded = sync.OnceValue(func() *Table {
	t, err := Parse(embeddedTable)
	if err != nil {
		panic("country: " + err.Error()) // the build is broken
	}
	return t
})

const (
	magic = "atoll country 1\n"
	// maxRanges exceeds the number of networks that exist.
	maxRanges = 1 << 24
)

// Parse reads a table in the format of the embedded one.
func Parse(packed []byte) (*Table, error) {
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("unpack the country table: %w", err)
	}
	r := reader{from: bufio.NewReader(z)}
	if string(r.take(len(magic))) != magic {
		return nil, errors.New("not a country table")
	}
	t := &Table{description: fmt.Sprintf("built in, %d", binary.BigEndian.Uint32(r.take(4))), places: make([]Place, 1)}
	for range binary.BigEndian.Uint16(r.take(2)) {
		code := string(r.take(2))
		lat, lon := int16(binary.BigEndian.Uint16(r.take(2))), int16(binary.BigEndian.Uint16(r.take(2)))
		t.places = append(t.places, Place{Country: code, Location: place.Location{Lat: float64(lat) / 100, Lon: float64(lon) / 100}, Located: true})
		if r.err != nil {
			break
		}
	}
	t.v4 = readRanges[uint32](&r)
	t.v6 = readRanges[uint64](&r)
	if r.err == nil {
		if _, err := r.from.ReadByte(); !errors.Is(err, io.EOF) { // reading to EOF verifies the checksum
			r.err = fmt.Errorf("trailing data: %w", err)
		}
	}
	if r.err != nil {
		return nil, fmt.Errorf("corrupt country table: %w", r.err)
	}
	for _, all := range [][]uint16{t.v4.place, t.v6.place} {
		for _, at := range all {
			if int(at) >= len(t.places) {
				return nil, fmt.Errorf("corrupt country table: country index %d exceeds %d", at, len(t.places)-1)
			}
		}
	}
	return t, nil
}

func readRanges[T uint32 | uint64](r *reader) ranges[T] {
	n := int(binary.BigEndian.Uint32(r.take(4)))
	if n > maxRanges && r.err == nil {
		r.err = fmt.Errorf("%d ranges, the limit is %d", n, maxRanges)
	}
	if r.err != nil {
		return ranges[T]{}
	}
	all := ranges[T]{start: make([]T, n), place: make([]uint16, n)}
	var last T
	for i := range all.start {
		delta, err := binary.ReadUvarint(r.from)
		if err == nil && (i > 0 && delta == 0 || uint64(^T(0)-last) < delta) {
			err = errors.New("ranges out of order")
		}
		if err != nil {
			r.err = err
			return ranges[T]{}
		}
		last += T(delta)
		all.start[i] = last
	}
	for i := range all.place {
		at, err := r.from.ReadByte()
		if err != nil {
			r.err = err
			return ranges[T]{}
		}
		all.place[i] = uint16(at)
	}
	return all
}

// reader reads fields and keeps the first error.
type reader struct {
	from *bufio.Reader
	buf  [32]byte
	err  error
}

// take returns the next n bytes, at most 32. They are valid until the next call.
func (r *reader) take(n int) []byte {
	if r.err == nil {
		_, r.err = io.ReadFull(r.from, r.buf[:n])
	}
	if r.err != nil {
		clear(r.buf[:n])
	}
	return r.buf[:n]
}
