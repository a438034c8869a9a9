package session

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
)

var errTruncated = errors.New("truncated")

// coder both encodes and decodes, so a structure's layout and limits are defined once, by the calls for its fields.
// In encoding, a call appends its field and never modifies the value. In decoding, a call consumes the current field
// if that has its tag, and otherwise does nothing.
type coder struct {
	buf     []byte // the output so far, or the structure's input after the current field
	reading bool

	tag   uint64 // of the current field; 0, which no layout uses, when done
	value []byte // of the current field
	done  bool   // the structure has ended, or err is set
	err   error
}

// readFields decodes a structure. Fields that come in the layout's order take one pass over it, and others take more.
func (c *coder) readFields(b []byte, layout func()) error {
	outer := *c
	*c = coder{buf: b, reading: true}
	c.nextField()
	for !c.done {
		unread := len(c.buf)
		layout()
		if !c.done && len(c.buf) == unread { // an unknown tag
			c.nextField()
		}
	}
	err := c.err
	*c = outer
	return err
}

// reads reports whether the current field has the tag. It is false in encoding.
func (c *coder) reads(tag uint64) bool { return c.tag == tag }

func (c *coder) nextField() {
	if len(c.buf) == 0 {
		c.stop(nil)
		return
	}
	tag, n := binary.Uvarint(c.buf)
	if n <= 0 {
		c.stop(errTruncated)
		return
	}
	b := c.buf[n:]
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		c.stop(errTruncated)
		return
	}
	b = b[n:]
	c.tag = tag
	c.value = b[:size:size]
	c.buf = b[size:]
}

// endField moves past the current field, or stops if parsing it has failed.
func (c *coder) endField(err error) {
	if err != nil {
		c.stop(fmt.Errorf("field %d: %w", c.tag, err))
		return
	}
	c.nextField()
}

func (c *coder) stop(err error) {
	c.tag = 0
	c.done = true
	c.err = err
}

// reserve makes room for n more bytes. It wipes a buffer that it replaces, which may hold keys.
func (c *coder) reserve(n int) {
	if n > cap(c.buf)-len(c.buf) {
		old := c.buf
		c.buf = append(make([]byte, 0, 2*len(old)+n), old...)
		clear(old)
	}
}

// writeHeader starts a field and reserves space for its bytes.
func (c *coder) writeHeader(tag uint64, size int) {
	c.reserve(2*binary.MaxVarintLen64 + size)
	b := binary.AppendUvarint(c.buf, tag)
	c.buf = binary.AppendUvarint(b, uint64(size))
}

func writeField[T ~string | []byte](c *coder, tag uint64, v T) {
	c.writeHeader(tag, len(v))
	c.buf = append(c.buf, v...)
}

func (c *coder) writeNumber(tag, v uint64) {
	c.writeHeader(tag, uvarintLen(v))
	c.buf = binary.AppendUvarint(c.buf, v)
}

// writeRecord writes a structure in place, and then inserts its length before it.
func (c *coder) writeRecord(tag uint64, layout func()) {
	c.writeHeader(tag, 0)
	start := len(c.buf)
	layout()
	size := uint64(len(c.buf) - start)
	if extra := uvarintLen(size) - 1; extra > 0 {
		var gap [binary.MaxVarintLen64]byte
		c.reserve(extra)
		c.buf = slices.Insert(c.buf, start, gap[:extra]...)
	}
	binary.PutUvarint(c.buf[start-1:], size)
}

func uvarintLen(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }
