package link

import (
	"context"
	"errors"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// fragmentsVersion is the first version whose nodes reassemble fragmented datagrams.
const fragmentsVersion = 3

// carrier moves the datagrams in a peer's outbox to that peer.
type carrier interface {
	// run maintains media connections until the context ends.
	run(ctx context.Context)
	// outbox returns where a datagram waits.
	outbox(datagram []byte) *outbox
	// ready reports whether there is a media connection.
	ready() bool
	// renew replaces a connection that an outage or a move has made useless.
	renew()
	// peerMoved reports whether the connection leads to an address that the peer has left.
	peerMoved() bool
	// budget returns the bits per second of datagrams that the link carries, or 0 when no limit is known.
	budget() int
	report() CarrierReport
}

// newCarrier returns the best carrier for the version that the Hellos agreed on.
func newCarrier(l *control, shims []*shim) carrier {
	switch {
	case l.version >= stripesVersion:
		return newStripedCarrier(l, shims[1:])
	case l.version >= repairVersion:
		return newRepairedCarrier(l, shims[0])
	case l.version >= fragmentsVersion:
		return newPlainCarrier(l, []uint16{mediaPacketSize, minPacketSize})
	}
	return newPlainCarrier(l, []uint16{legacyPacketSize, mediaPacketSize, minPacketSize})
}

var errTooLarge = errors.New("datagram exceeds the path MTU")

// datagramSender sends each datagram in a DATAGRAM frame, or in two when it is too large for one.
type datagramSender struct {
	conn       *quic.Conn
	tracer     *tracer
	fragments  bool // the peer reassembles them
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
	case !d.fragments || len(datagram) > wire.MaxFragmentedSize(int(large.MaxDatagramPayloadSize)):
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
