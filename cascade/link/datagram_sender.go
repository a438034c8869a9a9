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
	maxSize    int    // of a frame; 0 until quic-go has refused one, which allocates
	fragmentID uint16 // of the last fragmented datagram
}

// send sends a datagram. An error of [errTooLarge] concerns this datagram alone.
func (d *datagramSender) send(datagram []byte) error {
	if d.maxSize == 0 || len(datagram) <= d.maxSize {
		err := d.enqueue(datagram)
		large, ok := errors.AsType[*quic.DatagramTooLargeError](err)
		if !ok {
			return err
		}
		d.maxSize = int(large.MaxDatagramPayloadSize)
	}
	if len(datagram) > wire.MaxFragmentedSize(d.maxSize) {
		return errTooLarge
	}
	d.fragmentID++
	var first int
	d.buf, first = wire.AppendFragments(d.buf[:0], d.fragmentID, datagram, d.maxSize)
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
