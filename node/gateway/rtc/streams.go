package rtc

import (
	"io"
	"sync"
	"sync/atomic"

	"github.com/pion/transport/v4/packetio"
)

const (
	// maxStreams bounds the SSRCs that a client may use or name. pion keeps state for each.
	maxStreams        = 64
	streamBufferBytes = 64 << 10
)

// Tap takes every decrypted packet of a session. RTP and RTCP each arrive in order, from a goroutine of their own. A
// packet is valid only during the call.
type Tap interface {
	RTP(packet []byte)
	RTCP(compound []byte)
}

// SetTap diverts what the client sends from the PeerConnection's tracks, which hide RTX, padding and the order of
// arrival. It must be called before [Session.NewPeerConnection].
func (s *Session) SetTap(tap Tap) { s.tap = tap }

// bufferFactory returns the function with which pion creates the buffer of each SSRC.
func (s *Session) bufferFactory() func(packetio.BufferPacketType, uint32) io.ReadWriteCloser {
	var streams atomic.Int32
	return func(kind packetio.BufferPacketType, _ uint32) io.ReadWriteCloser {
		if streams.Add(1) > maxStreams {
			s.Close()
		}
		switch {
		case s.tap == nil:
			buffer := packetio.NewBuffer()
			buffer.SetLimitSize(streamBufferBytes)
			return buffer
		case kind == packetio.RTPBufferPacket:
			return &tappedStream{deliver: s.tap.RTP, closed: make(chan struct{})}
		}
		return &tappedStream{deliver: s.tap.RTCP, closed: make(chan struct{})}
	}
}

// tappedStream is a buffer that passes everything on, and so stays empty.
type tappedStream struct {
	deliver func([]byte)
	once    sync.Once
	closed  chan struct{}
}

func (t *tappedStream) Write(packet []byte) (int, error) {
	t.deliver(packet)
	return len(packet), nil
}

func (t *tappedStream) Read([]byte) (int, error) {
	<-t.closed
	return 0, io.EOF
}

func (t *tappedStream) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}
