package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

const maxUint64 = 1<<64 - 1

var errTruncated = errors.New("truncated")

// coder both encodes and decodes, so a structure's layout and limits are defined once, by the order in which its fields are passed.
// Encoding never modifies its input. After the first error, all calls are no-ops.
type coder struct {
	buf     []byte // the output so far, or the unread input
	reading bool
	version uint16
	err     error
}

func (c *coder) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf(format, args...)
	}
}

// uvarint accepts the shortest form only, so that a value has one encoding.
func (c *coder) uvarint(v *uint64) {
	if c.err != nil {
		return
	}
	if !c.reading {
		c.buf = binary.AppendUvarint(c.buf, *v)
		return
	}
	x, n := binary.Uvarint(c.buf)
	switch {
	case n == 0:
		c.err = errTruncated
	case n < 0 || n > 1 && c.buf[n-1] == 0:
		c.fail("invalid varint")
	default:
		*v = x
		c.buf = c.buf[n:]
	}
}

func number[T ~uint8 | ~uint16 | ~uint32 | ~uint64](c *coder, v *T, lo, hi uint64) {
	x := uint64(*v)
	c.uvarint(&x)
	if c.err != nil {
		return
	}
	if x < lo || x > hi {
		c.fail("number %d, want %d to %d", x, lo, hi)
		return
	}
	if c.reading {
		*v = T(x)
	}
}

func (c *coder) height(v *int) {
	if *v < 0 {
		c.fail("invalid height %d", *v)
		return
	}
	x := uint64(*v)
	number(c, &x, 0, maxHeight)
	if c.reading {
		*v = int(x)
	}
}

// heights codes a descending list that starts with greatest.
func (c *coder) heights(greatest int, v *[]int) {
	array(c, v, maxHeights, (*coder).height)
	for i, h := range *v {
		inOrder := h == greatest
		if i > 0 {
			inOrder = h < (*v)[i-1]
		}
		if !inOrder {
			c.fail("heights %d do not descend from %d", *v, greatest)
		}
	}
}

func duration(c *coder, v *time.Duration, unit, lo, hi time.Duration) {
	if *v < 0 {
		c.fail("invalid duration %v", *v)
		return
	}
	x := uint64(*v / unit)
	number(c, &x, uint64(lo/unit), uint64(hi/unit))
	if c.reading && c.err == nil {
		*v = time.Duration(x) * unit
	}
}

func (c *coder) flag(v *bool) {
	var x uint64
	if *v {
		x = 1
	}
	number(c, &x, 0, 1)
	if c.reading {
		*v = x == 1
	}
}

func (c *coder) read(n uint64) []byte {
	if c.err == nil && n > uint64(len(c.buf)) {
		c.err = errTruncated
	}
	if c.err != nil {
		return nil
	}
	b := c.buf[:n:n]
	c.buf = c.buf[n:]
	return b
}

func (c *coder) bytes(v *[]byte, limit int) {
	n := uint64(len(*v))
	number(c, &n, 0, uint64(limit))
	if c.err != nil {
		return
	}
	if c.reading {
		*v = slices.Clone(c.read(n))
		return
	}
	c.buf = append(c.buf, *v...)
}

func (c *coder) fixed(v *[]byte, size int) {
	if c.reading {
		*v = slices.Clone(c.read(uint64(size)))
		return
	}
	if len(*v) != size {
		c.fail("%d bytes, want %d", len(*v), size)
		return
	}
	c.buf = append(c.buf, *v...)
}

func text[T ~string](c *coder, v *T, limit int) {
	n := uint64(len(*v))
	number(c, &n, 0, uint64(limit))
	if c.err != nil {
		return
	}
	if c.reading {
		*v = T(c.read(n))
	} else {
		c.buf = append(c.buf, *v...)
	}
	if !utf8.ValidString(string(*v)) {
		c.fail("text is not UTF-8")
	}
}

func (c *coder) room(v *string) {
	text(c, v, MaxRoom)
	if *v == "" {
		c.fail("empty room name")
	}
}

func name(c *coder, v *identity.Name) {
	text(c, v, maxLabel)
	if c.err == nil {
		_, c.err = identity.ParseName(string(*v))
	}
}

func endpoint(c *coder, v *room.EndpointID) {
	text(c, v, maxLabel)
	if c.err == nil {
		_, c.err = room.ParseEndpointID(string(*v))
	}
}

func source(c *coder, v *room.SourceName) {
	text(c, v, maxLabel)
	if c.err == nil {
		_, c.err = room.ParseSourceName(string(*v))
	}
}

// optional codes a name that may be empty.
func optional[T ~string](c *coder, v *T, item func(*coder, *T)) {
	isEmpty := *v == ""
	if c.reading {
		isEmpty = c.err == nil && len(c.buf) > 0 && c.buf[0] == 0
	}
	if isEmpty {
		text(c, v, 0)
		return
	}
	item(c, v)
}

// hasTrailing reports whether to code a last field that a writer omits unless it is set.
func (c *coder) hasTrailing(isSet bool) bool {
	if c.reading {
		return len(c.buf) > 0
	}
	return isSet
}

// record codes length-prefixed fields. The decoder skips fields that a newer node has appended.
func (c *coder) record(fields func(*coder)) {
	if c.err != nil {
		return
	}
	if c.reading {
		var n uint64
		c.uvarint(&n)
		inner := c.read(n)
		rest := c.buf
		c.buf = inner
		fields(c)
		c.buf = rest
		return
	}
	start := len(c.buf)
	fields(c)
	c.buf = slices.Insert(c.buf, start, binary.AppendUvarint(nil, uint64(len(c.buf)-start))...)
}

// list codes a count followed by that many records.
func list[T any](c *coder, v *[]T, limit int, fields func(*coder, *T)) {
	array(c, v, limit, func(c *coder, v *T) { c.record(func(c *coder) { fields(c, v) }) })
}

// array codes a count followed by that many items without length prefixes. The slice grows as items are decoded, so a count alone allocates
// nothing.
func array[T any](c *coder, v *[]T, limit int, item func(*coder, *T)) {
	n := uint64(len(*v))
	number(c, &n, 0, uint64(limit))
	if c.err != nil {
		return
	}
	if !c.reading {
		for i := range *v {
			item(c, &(*v)[i])
		}
		return
	}
	if n > uint64(len(c.buf)) {
		c.err = errTruncated
		return
	}
	*v = nil
	for i := range n {
		var zero T
		*v = append(*v, zero)
		item(c, &(*v)[i])
		if c.err != nil {
			return
		}
	}
}
