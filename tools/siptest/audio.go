package siptest

import (
	"context"
	"encoding/binary"
	"math"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
)

const (
	frame     = 20 * time.Millisecond
	eventType = 101
	// amplitude is that of a tone, 12 dB below full scale.
	amplitude = 8192
	// kept is how many frames a call remembers.
	kept = 3000
)

var payloadTypes = map[codec.Codec]uint8{codec.PCMU: 0, codec.PCMA: 8, codec.G722: 9}

type heard struct {
	at  time.Time
	pcm []int16
}

// SampleRate returns the rate of the call's audio.
func (c *Call) SampleRate() int { return c.invite.Codec.SampleRate() }

// Tone returns a source of a sine wave.
func Tone(hertz float64, sampleRate int) func(pcm []int16) {
	var n float64
	return func(pcm []int16) {
		for i := range pcm {
			pcm[i] = int16(amplitude * math.Sin(2*math.Pi*hertz*n/float64(sampleRate)))
			n++
		}
	}
}

// Level returns the level of a frequency in dB relative to a [Tone], and -120 for silence or no audio. It averages
// the power of pieces of 100 ms, so that a gap does not cancel a tone.
func Level(pcm []int16, sampleRate int, hertz float64) float64 {
	var power, pieces float64
	for size := sampleRate / 10; len(pcm) >= size; pcm = pcm[size:] {
		var re, im float64
		for i, sample := range pcm[:size] {
			windowed := float64(sample) * (1 - math.Cos(2*math.Pi*float64(i)/float64(size)))
			sin, cos := math.Sincos(2 * math.Pi * hertz * float64(i) / float64(sampleRate))
			re, im = re+windowed*cos, im+windowed*sin
		}
		power, pieces = power+math.Pow(2*math.Hypot(re, im)/float64(size)/amplitude, 2), pieces+1
	}
	return max(10*math.Log10(power/max(pieces, 1)), -120)
}

// Speak sends a tone from now on, or silence for 0.
func (c *Call) Speak(hertz float64) { c.Play(Tone(hertz, c.SampleRate())) }

// Play takes each frame from a source from now on. With nil, the call sends no audio packets.
func (c *Call) Play(source func(pcm []int16)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.source = source
}

// Lose drops the RTP packets for which lose says so.
func (c *Call) Lose(lose func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lose = lose
}

// Heard returns the audio that has arrived since a time, within the last minute.
func (c *Call) Heard(since time.Time) (pcm []int16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.heard {
		if !h.at.Before(since) {
			pcm = append(pcm, h.pcm...)
		}
	}
	return pcm
}

// Press presses keys by RFC 4733, without the marker bit, and returns 200 ms for each later.
func (c *Call) Press(keys string) {
	for _, key := range keys {
		c.mu.Lock()
		c.event = []byte{byte(strings.IndexRune("0123456789*#ABCD", key)), 10, 0, 0}
		c.mu.Unlock()
		time.Sleep(10 * frame)
	}
}

// Move gives the call another RTP port. The node learns of it from the next [Call.SDP].
func (c *Call) Move() {
	socket, err := c.peer.network.ListenPacket("udp", netip.AddrPortFrom(c.peer.local.Addr(), 0).String())
	if err != nil {
		c.peer.t.Fatal(err)
	}
	context.AfterFunc(c.life, func() { _ = socket.Close() })
	c.peer.running.Go(func() { c.receiveAudio(socket) })
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.socket != nil {
		_ = c.socket.Close()
	}
	c.socket = socket
}

func (c *Call) receiveAudio(socket net.PacketConn) {
	decoder, buffer := codec.NewDecoder(c.SampleRate()), make([]byte, 1500)
	for {
		n, _, err := socket.ReadFrom(buffer)
		if err != nil {
			return
		}
		var p rtp.Packet
		if p.Unmarshal(buffer[:n]) != nil {
			continue
		}
		pcm := make([]int16, len(p.Payload)*c.SampleRate()/codec.ClockRate)
		decoder.Decode(codec.Static(p.PayloadType), pcm, p.Payload)
		c.mu.Lock()
		c.heard = append(c.heard[max(0, len(c.heard)-kept):], heard{time.Now(), pcm})
		c.mu.Unlock()
	}
}

func (c *Call) sendAudio() {
	encoder, pcm := codec.NewEncoder(c.SampleRate()), make([]int16, c.SampleRate()/50)
	for next := time.Now(); c.life.Err() == nil; time.Sleep(time.Until(next)) {
		next = next.Add(frame)
		c.mu.Lock()
		c.outgoing.Timestamp += codec.FrameBytes
		switch p := (rtp.Packet{Header: c.outgoing}); {
		case c.event != nil:
			c.sendEvent(p)
		case c.source != nil:
			c.source(pcm)
			p.PayloadType, p.Payload = payloadTypes[c.invite.Codec], make([]byte, codec.FrameBytes)
			encoder.Encode(c.invite.Codec, p.Payload, pcm)
			c.send(p)
		}
		c.mu.Unlock()
	}
}

// sendEvent sends the next 20 ms of a key of 100 ms, and its last packet three times.
func (c *Call) sendEvent(p rtp.Packet) {
	duration := binary.BigEndian.Uint16(c.event[2:])
	p.PayloadType, p.Timestamp, p.Payload = eventType, p.Timestamp-uint32(duration), c.event
	binary.BigEndian.PutUint16(c.event[2:], duration+codec.FrameBytes)
	if duration == 4*codec.FrameBytes {
		c.event[1] |= 0x80
		c.event = nil
		c.send(p)
		c.send(p)
	}
	c.send(p)
}

func (c *Call) send(p rtp.Packet) {
	c.outgoing.SequenceNumber++
	p.SequenceNumber = c.outgoing.SequenceNumber
	if data, err := p.Marshal(); err == nil && c.remote.IsValid() && (c.lose == nil || !c.lose()) {
		_, _ = c.socket.WriteTo(data, net.UDPAddrFromAddrPort(c.remote))
	}
}
