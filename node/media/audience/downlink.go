package audience

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	bufferSize = 1500
	// maxCopies covers two copies of each audio packet for the 200 ms that they may be delayed.
	maxCopies = 32

	maxOneByteID = 14 // RFC 8285 4.2
)

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// downlink implements sfu.Egress. It translates the room's packets to what a viewer has negotiated.
type downlink struct {
	out      Transport
	formats  Formats
	hasRTX   bool
	counters *Counters
	wake     chan<- struct{}
	waiting  atomic.Bool // the pacer or a copy needs a call
	repairs  repairs

	mu         sync.Mutex
	parsed     rtp.Packet
	translated rtp.Header
	copies     []delayedCopy
	rtcp       []byte
}

type delayedCopy struct {
	at     time.Time
	packet []byte
}

func newDownlink(out Transport, f Formats, wake chan<- struct{}, counters *Counters) *downlink {
	d := &downlink{out: out, formats: f, hasRTX: f.Video.hasRTX(), wake: wake, counters: counters}
	if !d.hasRTX && len(f.Video.Formats) > 0 {
		// Feedback for audio alone would pass for an estimate of the whole downlink.
		d.formats.Video.Extensions = packet.Extensions{}
		d.formats.Audio.Extensions = packet.Extensions{}
	}
	return d
}

func (d *downlink) Buffer() []byte { return buffers.Get().(*[bufferSize]byte)[:0] }

func (d *downlink) SendRTP(packets ...[]byte) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, b := range packets {
		if failed := d.write(b); failed != nil {
			err = failed
		}
		if cap(b) == bufferSize {
			buffers.Put((*[bufferSize]byte)(b[:bufferSize]))
		}
	}
	return err
}

// Repeat keeps the packet unprotected. Protecting the same bytes again gives the same datagram.
func (d *downlink) Repeat(now time.Time, b []byte, after []time.Duration, keep *[]byte) error {
	if keep != nil {
		*keep = append(*keep, b...)
	}
	var err error
	for _, delay := range after {
		if delay == 0 {
			err = d.Resend(b)
		} else {
			d.delay(delayedCopy{now.Add(delay), slices.Clone(b)})
		}
	}
	return errors.Join(err, d.SendRTP(b))
}

func (d *downlink) Resend(b []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.write(b)
}

func (d *downlink) delay(c delayedCopy) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.copies) < maxCopies {
		d.copies = append(d.copies, c)
		d.WakeAt(c.at)
	}
}

func (d *downlink) sendCopies(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.copies = slices.DeleteFunc(d.copies, func(c delayedCopy) bool {
		if c.at.After(now) {
			d.WakeAt(c.at)
			return false
		}
		_ = d.write(c.packet) // the original has reported any error
		return true
	})
}

// WakeAt asks for the shard's next round of pacing. If that is too early, the pacer asks again.
func (d *downlink) WakeAt(time.Time) {
	d.waiting.Store(true)
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// SendRTCP sends the sender reports of a compound under the broadcast's CNAME.
func (d *downlink) SendRTCP(compound []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rtcp = d.rtcp[:0]
	eachRTCP(compound, func(p packet.RTCP) {
		ssrc, ntp, ts, ok := p.SenderInfo()
		if ok && (ssrc == d.formats.Audio.SSRC || ssrc == d.formats.Video.SSRC || d.hasRTX && ssrc == d.formats.Video.RTX) {
			packets, octets := senderCounts(&p)
			d.rtcp = packet.AppendSR(d.rtcp, ssrc, ntp, ts, packets, octets, StreamID)
		}
	})
	if len(d.rtcp) == 0 {
		return nil
	}
	return d.out.WriteRTCP(d.rtcp)
}

func (d *downlink) write(b []byte) error {
	in, h := &d.parsed, &d.translated
	if err := in.Unmarshal(b); err != nil {
		return fmt.Errorf("translate a packet: %w", err)
	}
	format, isRTX := formatOf(in.PayloadType)
	stream, payload := &d.formats.Video, in.Payload
	if format.Codec == sfu.Opus {
		stream = &d.formats.Audio
	}
	own, ok := findFormat(stream.Formats, format.Codec)
	if !ok && isRTX && len(payload) == 0 && len(stream.Formats) > 0 { // any RTX stream can carry a probe
		own, ok = stream.Formats[0], true
	}
	*h = rtp.Header{
		Version: 2, Marker: in.Marker, PayloadType: own.PayloadType, SequenceNumber: in.SequenceNumber, Timestamp: in.Timestamp, SSRC: in.SSRC,
		Extensions: h.Extensions[:0],
	}
	if isRTX && len(payload) >= packet.OSNSize {
		d.repairs.record(binary.BigEndian.Uint16(payload))
	} else if in.SSRC == d.formats.Video.SSRC {
		d.repairs.forget(in.SequenceNumber)
	}
	switch {
	case !ok, isRTX && !d.hasRTX && len(payload) <= packet.OSNSize:
		return nil
	case isRTX && d.hasRTX:
		h.PayloadType = own.RTX
	case isRTX:
		h.SSRC = stream.SSRC
		h.SequenceNumber = binary.BigEndian.Uint16(payload)
		payload = payload[packet.OSNSize:]
	}
	if len(payload) == 0 {
		h.Padding = true
		h.PaddingSize = max(in.Header.PaddingSize, 1)
	}
	d.copyExtension(roomExtensions.TransportSeq, stream.Extensions.TransportSeq)
	d.copyExtension(roomExtensions.SendTime, stream.Extensions.SendTime)
	d.counters.Packets.Add(1)
	d.counters.Bytes.Add(uint64(h.MarshalSize() + len(payload) + int(h.PaddingSize)))
	return d.out.WriteRTP(h, payload)
}

func (d *downlink) copyExtension(from, to uint8) {
	h, value := &d.translated, d.parsed.GetExtension(from)
	if to == 0 || len(value) == 0 {
		return
	}
	if !h.Extension {
		h.Extension = true
		h.ExtensionProfile = rtp.ExtensionProfileOneByte
	}
	if to > maxOneByteID {
		h.ExtensionProfile = rtp.ExtensionProfileTwoByte
	}
	_ = h.SetExtension(to, value) // a sender's oversized element is left out
}
