package link

import (
	"errors"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

var errTooLarge = errors.New("datagram exceeds the path MTU")

// datagramSender sends each datagram in a DATAGRAM frame, or in two when it is too large for one.
type datagramSender struct {
	conn       *quic.Conn
	tracer     *tracer
	buf        []byte
	fragmentID uint16 // of the last fragmented datagram
}

// send sends a datagram. An error of [errTooLarge] concerns this datagram alone.
func (d *datagramSender) send(datagram []byte) error {
	err := d.enqueue(datagram)
	large, ok := errors.AsType[*quic.DatagramTooLargeError](err)
	switch {
	case !ok:
		return err
	case len(datagram) > wire.MaxFragmentedSize(int(large.MaxDatagramPayloadSize)):
		return errTooLarge
	}
	d.fragmentID++
	var first int
	d.buf, first = wire.AppendFragments(d.buf[:0], d.fragmentID, datagram, int(large.MaxDatagramPayloadSize))
	if err := d.enqueue(d.buf[:first]); err != nil {
		return err
	}
	return d.enqueue(d.buf[first:])
}

// enqueue hands a datagram to quic-go, which copies it.
func (d *datagramSender) enqueue(datagram []byte) error {
	d.tracer.queued(len(datagram))
	err := d.conn.SendDatagram(datagram)
	if err != nil {
		d.tracer.dequeued(len(datagram))
	}
	return err
}

func (d *datagramSender) close() {
	_ = d.conn.CloseWithError(codeReplaced, "the media connection ended")
}
