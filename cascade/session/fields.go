package session

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const maxWindowWords = len(SentRTP{}.Window)

var errTooMany = errors.New("too many items")

type unsigned interface {
	~uint8 | ~uint16 | ~uint32 | ~uint64
}

func number[T unsigned](c *coder, tag uint64, v *T) {
	switch {
	case c.reads(tag):
		c.endField(parseNumber(v, c.value))
	case !c.reading && *v != 0:
		c.writeNumber(tag, uint64(*v))
	}
}

func parseNumber[T unsigned](v *T, b []byte) error {
	x, n := binary.Uvarint(b)
	if n <= 0 || n != len(b) {
		return errors.New("invalid number")
	}
	*v = T(x)
	if uint64(*v) != x {
		return fmt.Errorf("number %d is out of range", x)
	}
	return nil
}

// bitrate limits an excessive value instead of rejecting it, because an estimate is not worth losing the session for.
func (c *coder) bitrate(tag uint64, v *Bitrate) {
	number(c, tag, v)
	if c.reading {
		*v = min(*v, MaxBitrate)
	}
}

func (c *coder) flag(tag uint64, v *bool) {
	switch {
	case c.reads(tag):
		var x uint8
		number(c, tag, &x)
		*v = x != 0
	case !c.reading && *v:
		c.writeNumber(tag, 1)
	}
}

func text[T ~string](c *coder, tag uint64, v *T) {
	switch {
	case c.reads(tag):
		*v = T(c.value)
		c.nextField()
	case !c.reading && *v != "":
		writeField(c, tag, *v)
	}
}

// name codes a text that a reader validates.
func name[T ~string](c *coder, tag uint64, v *T, parse func(string) (T, error)) {
	switch {
	case c.reads(tag):
		parsed, err := parse(string(c.value))
		*v = parsed
		c.endField(err)
	case !c.reading:
		text(c, tag, v)
	}
}

func (c *coder) bytes(tag uint64, v *[]byte) {
	switch {
	case c.reads(tag):
		*v = append([]byte(nil), c.value...)
		c.nextField()
	case !c.reading && len(*v) > 0:
		writeField(c, tag, *v)
	}
}

func (c *coder) time(tag uint64, v *time.Time) {
	switch {
	case c.reads(tag):
		c.endField(parseTime(v, c.value))
	case !c.reading && !v.IsZero():
		c.writeHeader(tag, 8)
		c.buf = binary.BigEndian.AppendUint64(c.buf, uint64(v.UnixNano()))
	}
}

func parseTime(v *time.Time, b []byte) error {
	if len(b) != 8 {
		return errors.New("invalid time")
	}
	*v = time.Unix(0, int64(binary.BigEndian.Uint64(b))).UTC()
	return nil
}

// window codes a replay window. A reader drops the words that v has no room for.
func (c *coder) window(tag uint64, v []uint64) {
	switch {
	case c.reads(tag):
		c.endField(parseWindow(v, c.value))
	case !c.reading && slices.ContainsFunc(v, func(word uint64) bool { return word != 0 }):
		c.writeHeader(tag, 8*len(v))
		for _, word := range v {
			c.buf = binary.BigEndian.AppendUint64(c.buf, word)
		}
	}
}

func parseWindow(v []uint64, b []byte) error {
	if len(b)%8 != 0 || len(b)/8 > maxWindowWords {
		return errors.New("invalid replay window")
	}
	for i := range min(len(v), len(b)/8) {
		v[i] = binary.BigEndian.Uint64(b[8*i:])
	}
	return nil
}

func (c *coder) shortWindow(tag uint64, v *uint64) {
	words := []uint64{*v}
	c.window(tag, words)
	if c.reading {
		*v = words[0]
	}
}

// record codes a nested structure, even an empty one. A reader merges its repetitions.
func (c *coder) record(tag uint64, layout func()) {
	switch {
	case c.reads(tag):
		c.endField(c.readFields(c.value, layout))
	case !c.reading:
		c.writeRecord(tag, layout)
	}
}

// optional codes a structure that may be nil. A reader keeps the last of its repetitions.
func optional[T any](c *coder, tag uint64, v **T, layout func(*T)) {
	if c.reads(tag) {
		*v = new(T)
	}
	if *v != nil {
		c.record(tag, func() { layout(*v) })
	}
}

// list codes a repeated field, including the items with the zero value. Only a reader enforces the limit.
func list[T any](c *coder, tag uint64, v *[]T, limit int, write func(*T), read func(*T) error) {
	if !c.reading {
		for i := range *v {
			write(&(*v)[i])
		}
		return
	}
	for c.reads(tag) {
		if len(*v) >= limit {
			c.endField(errTooMany)
			return
		}
		var zero T
		*v = append(*v, zero)
		c.endField(read(&(*v)[len(*v)-1]))
	}
}

func records[T any](c *coder, tag uint64, v *[]T, limit int, layout func(*T)) {
	write := func(item *T) { c.writeRecord(tag, func() { layout(item) }) }
	read := func(item *T) error { return c.readFields(c.value, func() { layout(item) }) }
	list(c, tag, v, limit, write, read)
}

// sources is [records] for sources, whose name is required.
func (c *coder) sources(tag uint64, v *[]room.Source, limit int) {
	write := func(s *room.Source) { c.writeRecord(tag, func() { c.source(s) }) }
	read := func(s *room.Source) error {
		err := c.readFields(c.value, func() { c.source(s) })
		if err == nil && s.Name == "" {
			return errors.New("source has no name")
		}
		return err
	}
	list(c, tag, v, limit, write, read)
}

func numbers[T unsigned](c *coder, tag uint64, v *[]T, limit int) {
	write := func(item *T) { c.writeNumber(tag, uint64(*item)) }
	read := func(item *T) error { return parseNumber(item, c.value) }
	list(c, tag, v, limit, write, read)
}

func texts[T ~string](c *coder, tag uint64, v *[]T, limit int) {
	write := func(item *T) { writeField(c, tag, *item) }
	read := func(item *T) error {
		*item = T(c.value)
		return nil
	}
	list(c, tag, v, limit, write, read)
}

func (c *coder) blobs(tag uint64, v *[][]byte, limit int) {
	write := func(item *[]byte) { writeField(c, tag, *item) }
	read := func(item *[]byte) error {
		*item = append([]byte{}, c.value...)
		return nil
	}
	list(c, tag, v, limit, write, read)
}
