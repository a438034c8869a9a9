package summary

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// A meter is encoded as nested sections. A section is a big-endian 16-bit length and its values in a fixed order: numbers
// as unsigned varints, texts with such a length, lists with such a count. A later release may append values to any
// section: a reader skips what it does not know, and takes zero for what is missing.

const (
	maxText = 64
	maxTime = 1 << 46 // milliseconds; JSON cannot hold a year above 9999
)

var errMalformed = errors.New("malformed")

// Encode returns the meter for another node.
func (m *Meter) Encode() []byte {
	c := codec{b: make([]byte, 0, 384+24*len(m.series.points))}
	m.code(&c)
	return c.b
}

// Decode parses the output of [Meter.Encode], including that of a newer node.
func Decode(b []byte) (*Meter, error) {
	m, c := new(Meter), codec{b: b, reading: true}
	m.code(&c)
	if c.failed || len(m.stays) == 0 || m.series.step == 0 && len(m.series.points) > 0 {
		return nil, fmt.Errorf("decode a session's measurements: %w", errMalformed)
	}
	return m, nil
}

// code puts first what changes least, because a standby is sent only the changes.
func (m *Meter) code(c *codec) {
	c.section(func() {
		c.texts(&m.ID, &m.Meeting, &m.linkFrom, &m.linkTo, &m.overloadedNode)
		c.flags(&m.Draining, &m.partial, &m.isRelayed)
		c.numbers(&m.handOvers, &m.connections, &m.failures)
	})
	codeList(c, &m.stays, MaxStays)
	for i := range m.stays {
		c.section(func() {
			c.texts(&m.stays[i].node, &m.stays[i].cause)
			c.number(&m.stays[i].from, maxTime)
		})
	}
	c.number(&m.series.start, maxTime)
	c.number(&m.series.step, maxTime)
	codeList(c, &m.series.points, MaxPoints)
	for i := range m.series.points {
		c.section(func() {
			p := &m.series.points[i]
			codeSmall(c, &p.length, &p.paused, &p.uplink, &p.downlink)
			codeSmall(c, &p.rtt, &p.estimate)
			codeSmall(c, &p.uplinkLoss, &p.downlinkLoss, &p.linkLoss)
		})
	}
	c.section(func() {
		c.numbers(&m.paused.downlink, &m.paused.link, &m.paused.overload, &m.reduced.downlink, &m.reduced.link, &m.reduced.overload)
		c.numbers(&m.overloaded, &m.shedding, &m.silent, &m.relayed, &m.link.lossy, &m.senders.lossy, &m.media)
		c.gauges(&m.rtt, &m.senders.loss, &m.link.loss, &m.estimate)
	})
	for _, d := range [...]*direction{&m.uplink, &m.downlink} {
		c.section(func() {
			c.numbers(&d.packets, &d.bytes, &d.lost, &d.lossy, &d.pendingPackets, &d.pendingLost)
			c.gauges(&d.loss, &d.bitrate)
		})
	}
	c.section(func() {
		v := &m.client
		c.numbers(&v.covered, &v.frames, &v.droppedFrames, &v.cpuLimited, &v.bandwidthLimited, &v.stalled, &v.frozen, &v.concealed)
		c.gauges(&v.quality, &v.uplinkLoss, &v.downlinkLoss)
		c.numbers(&v.dropping)
	})
}

// codec appends values to b or reads them from it, so that one function describes both directions.
type codec struct {
	b               []byte
	reading, failed bool
}

func (c *codec) section(values func()) {
	if !c.reading {
		start := len(c.b)
		c.b = append(c.b, 0, 0)
		values()
		binary.BigEndian.PutUint16(c.b[start:], uint16(len(c.b)-start-2))
		return
	}
	var size int
	if length := c.take(2); length != nil {
		size = int(binary.BigEndian.Uint16(length))
	}
	inner := c.take(size)
	rest := c.b
	c.b = inner
	values()
	c.b = rest
}

func (c *codec) take(n int) (taken []byte) {
	if n > len(c.b) {
		c.b = nil
		c.failed = true
		return nil
	}
	taken = c.b[:n]
	c.b = c.b[n:]
	return taken
}

func (c *codec) number(v *int64, limit int64) {
	switch {
	case !c.reading:
		c.b = binary.AppendUvarint(c.b, uint64(min(max(*v, 0), limit)))
	case len(c.b) > 0:
		read, n := binary.Uvarint(c.b)
		if n <= 0 || read > uint64(limit) {
			c.b = nil
			c.failed = true
			return
		}
		*v = int64(read)
		c.b = c.b[n:]
	}
}

func (c *codec) numbers(all ...*int64) {
	for _, v := range all {
		c.number(v, math.MaxInt64/2)
	}
}

func (c *codec) gauges(all ...*gauge) {
	for _, g := range all {
		c.numbers(&g.sum, &g.weight, &g.worst)
		c.number(&g.worstAt, maxTime)
	}
}

func (c *codec) flags(all ...*bool) {
	for _, f := range all {
		v := during(*f, 1)
		c.number(&v, 1)
		*f = v == 1
	}
}

func (c *codec) texts(all ...*string) {
	for _, s := range all {
		size := int64(min(len(*s), maxText))
		c.number(&size, maxText)
		if c.reading {
			*s = string(c.take(int(size)))
		} else {
			c.b = append(c.b, (*s)[:size]...)
		}
	}
}

func codeSmall[T uint8 | uint16 | uint32](c *codec, all ...*T) {
	for _, small := range all {
		v := int64(*small)
		c.number(&v, int64(^T(0)))
		*small = T(v)
	}
}

// codeList codes the length of a list.
func codeList[T any](c *codec, list *[]T, limit int64) {
	size := int64(len(*list))
	c.number(&size, limit)
	if c.reading && size > 0 {
		*list = make([]T, size)
	}
}
