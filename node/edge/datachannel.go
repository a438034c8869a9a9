package edge

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/sctp"
)

// usualMessageSize is the buffer that a reader waits with. A longer message gets a buffer of its own.
const usualMessageSize = 2 << 10

// DataChannel is a WebRTC data channel (RFC 8831) that a client has opened. One goroutine may read while another
// writes.
type DataChannel struct {
	conn        *sctpConn
	association *sctp.Association
	channel     *datachannel.DataChannel
	buffer      [usualMessageSize]byte
}

// ReadMessage returns the next message. It returns io.ErrShortBuffer if that is longer than limit, which must be at
// least 2 KiB.
func (d *DataChannel) ReadMessage(limit int) (message []byte, text bool, err error) {
	b := d.buffer[:]
	n, text, err := d.channel.ReadDataChannel(b)
	if errors.Is(err, io.ErrShortBuffer) { // the message stays queued
		b = make([]byte, limit)
		n, text, err = d.channel.ReadDataChannel(b)
	}
	if err != nil {
		return nil, false, fmt.Errorf("read data channel: %w", err)
	}
	return slices.Clone(b[:n]), text, nil
}

// WriteText sends a text message. It waits, at most until the deadline, for the previous one to be sent.
func (d *DataChannel) WriteText(message []byte, deadline time.Time) error {
	err := d.channel.SetWriteDeadline(deadline)
	if err == nil {
		_, err = d.channel.WriteDataChannel(message, true)
	}
	if err != nil {
		return fmt.Errorf("write data channel: %w", err)
	}
	return nil
}

// Close aborts the SCTP association, tells the client the reason, and interrupts reads and writes. Media continues.
func (d *DataChannel) Close(reason string) {
	if !d.conn.isClosed() {
		d.association.Abort(reason)
	}
	_ = d.association.Close()
}
