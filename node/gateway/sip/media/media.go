// Package media sends and receives the RTP of one telephone call, on a UDP port of its own. It sends no RTCP.
//
// # Sources
//
// A packet counts if it passes SRTP's authentication, or without SRTP if it comes from the IP address in the peer's
// description or from the trunk. Audio goes to the address in the description until such a packet arrives, and then to
// where that came from, which is how it passes a NAT. While one source sends, only the very address of the description
// can replace it. An address that one of the 16 earlier descriptions named gets no audio, even if it goes on sending.
package media

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
	"github.com/atoll-mesh/atoll/node/gateway/sip/dtmf"
	"github.com/atoll-mesh/atoll/node/gateway/sip/receiver"
	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
)

const (
	queuedFrames = 16
	queuedDigits = 64
	maxPacket    = 1500
	headerBytes  = 12
	masterBytes  = 16 // the rest of a secret is its salt
	replayWindow = 128
	maxAbandoned = 16
	// sourceTimeout is how long a source must be silent before another may take its place.
	sourceTimeout = time.Second
	// pause is a time without Send that the timestamps skip.
	pause = 500 * time.Millisecond
)

// Conn is a UDP socket.
type Conn interface {
	ReadFromUDPAddrPort([]byte) (int, netip.AddrPort, error)
	WriteToUDPAddrPort([]byte, netip.AddrPort) (int, error)
	SetReadDeadline(time.Time) error
	Close() error
}

// Stats describe a stream so far.
type Stats struct {
	Codec                    codec.Codec
	SRTP                     bool
	Received, Lost, Sent     uint64 // packets
	BytesReceived, BytesSent uint64
	Jitter                   time.Duration
	LastPacket               time.Time
	// Refused is the last source whose packet did not count.
	Refused netip.Addr
}

// Stream is the audio of one call, in both directions. Its methods may be called from any goroutine.
type Stream struct {
	Frames chan receiver.Frame
	Digits chan byte

	conn    Conn
	ofTrunk func(netip.Addr) bool
	secret  [sdp.KeyBytes]byte

	mu     sync.Mutex
	agreed sdp.Stream
	stats  Stats

	described      netip.AddrPort   // the address in the description, if it is usable
	source, former netip.AddrPort   // former sent before the description named another address
	abandoned      []netip.AddrPort // of earlier descriptions, oldest first
	decrypter      *srtp.Context
	receiver       *receiver.Receiver
	keys           dtmf.Detector
	incoming       rtp.Packet

	target     netip.AddrPort
	encrypter  *srtp.Context
	sampleRate int
	encoder    *codec.Encoder
	outgoing   rtp.Header
	lastSend   time.Time
	plain      [headerBytes + codec.FrameBytes]byte
	protected  []byte
	scratch    rtp.Header
}

// New returns a stream that owns conn, and encrypts with secret if it comes to that.
func New(conn Conn, secret [sdp.KeyBytes]byte, ofTrunk func(netip.Addr) bool) *Stream {
	return &Stream{
		Frames: make(chan receiver.Frame, queuedFrames), Digits: make(chan byte, queuedDigits), conn: conn, ofTrunk: ofTrunk, secret: secret,
		// A low sequence number keeps SRTP's rollover counter safe from the loss of the first packets.
		outgoing: rtp.Header{Version: 2, Marker: true, SSRC: rand.Uint32(), SequenceNumber: rand.N[uint16](1 << 14), Timestamp: rand.Uint32()},
	}
}

// Apply follows an exchange of offer and answer. The first one sets the sample rate. Unless the peer's address is usable,
// nothing is sent there or accepted from there for its sake.
func (s *Stream) Apply(next sdp.Stream, usable bool) (sampleRate int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.applyKeys(next); err != nil {
		return 0, fmt.Errorf("set up SRTP: %w", err)
	}
	if s.receiver == nil {
		s.sampleRate = next.Codec.SampleRate()
		s.receiver = receiver.New(s.sampleRate, s.deliver)
		s.encoder = codec.NewEncoder(s.sampleRate)
	}
	if !next.Remote.IsValid() {
		next.Remote = s.agreed.Remote
	}
	if next.Remote != s.agreed.Remote {
		s.abandoned = append(s.abandoned, s.agreed.Remote)
		s.abandoned = s.abandoned[max(0, len(s.abandoned)-maxAbandoned):]
		s.former = s.source
		s.source = netip.AddrPort{}
		s.described = netip.AddrPort{}
		if usable {
			s.target = next.Remote
			s.described = next.Remote
		}
	}
	s.agreed = next
	s.stats.Codec = next.Codec
	s.stats.SRTP = s.encrypter != nil
	return s.sampleRate, nil
}

func (s *Stream) applyKeys(next sdp.Stream) (err error) {
	key, old := next.Key, s.agreed.Key
	if key.Suite == old.Suite && key.Secret == old.Secret && key.MKI == old.MKI {
		return nil
	}
	profile := srtp.ProtectionProfileAes128CmHmacSha1_80
	if key.Suite == sdp.SHA32 {
		profile = srtp.ProtectionProfileAes128CmHmacSha1_32
	}
	s.decrypter, err = srtp.CreateContext(key.Secret[:masterBytes], key.Secret[masterBytes:], profile,
		srtp.SRTPReplayProtection(replayWindow), srtp.MasterKeyIndicator([]byte(key.MKI)))
	if err != nil || key.Suite == old.Suite && next.Remote == s.agreed.Remote {
		return err
	}
	// The peer is a new one, whose rollover counter is zero. Another SSRC keeps the key stream from repeating.
	s.outgoing.SSRC++
	s.outgoing.SequenceNumber %= 1 << 14
	s.encrypter, err = srtp.CreateContext(s.secret[:masterBytes], s.secret[masterBytes:], profile)
	return err
}

// Run receives packets until the stream is closed.
func (s *Stream) Run() error {
	buffer := make([]byte, maxPacket)
	var deadline time.Time
	for {
		n, from, err := s.conn.ReadFromUDPAddrPort(buffer)
		switch {
		case errors.Is(err, net.ErrClosed):
			return nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			n = 0
		case err != nil:
			return fmt.Errorf("read RTP: %w", err)
		}
		if next := s.receive(time.Now(), netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), buffer[:n]); !next.Equal(deadline) {
			deadline = next
			_ = s.conn.SetReadDeadline(deadline) // the next read reports a closed socket
		}
	}
}

// receive takes a datagram, if there is one, and returns when the receiver is due.
func (s *Stream) receive(now time.Time, from netip.AddrPort, datagram []byte) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.receiver == nil {
		return time.Time{}
	}
	if s.open(now, from, datagram) {
		s.stats.Received++
		s.stats.BytesReceived += uint64(len(datagram))
		s.stats.LastPacket = now
		s.dispatch(now, &s.incoming)
	}
	s.receiver.Expire(now)
	return s.receiver.Deadline()
}

// open reads a datagram into s.incoming, and reports whether it counts.
func (s *Stream) open(now time.Time, from netip.AddrPort, datagram []byte) bool {
	if len(datagram) < headerBytes || datagram[0]>>6 != 2 || isRTCP(datagram) {
		return false
	}
	isProvisional := !s.source.IsValid() || s.source == s.former || s.isAbandoned(s.source)
	yields := isProvisional || from == s.described || now.Sub(s.stats.LastPacket) > sourceTimeout
	var err error
	switch {
	case s.decrypter != nil:
		if datagram, err = s.decrypter.DecryptRTP(datagram, datagram, &s.incoming.Header); err != nil {
			return false
		}
	case from == s.source:
	case from.Addr() != s.described.Addr() && !s.ofTrunk(from.Addr()):
		s.stats.Refused = from.Addr()
		return false
	case !yields:
		return false
	}
	if s.incoming.Unmarshal(datagram) != nil {
		return false
	}
	if yields {
		s.source = from
		if !s.isAbandoned(from) {
			s.target = from
		}
	}
	return true
}

func (s *Stream) isAbandoned(addr netip.AddrPort) bool {
	return addr != s.agreed.Remote && slices.Contains(s.abandoned, addr)
}

// isRTCP follows RFC 5761, section 4.
func isRTCP(datagram []byte) bool { return datagram[1] >= 192 && datagram[1] <= 223 }

func (s *Stream) dispatch(now time.Time, p *rtp.Packet) {
	var c codec.Codec
	switch {
	case p.PayloadType == s.agreed.Events[0], p.PayloadType == s.agreed.Events[1]:
		if key, ok := s.keys.Event(now, p.SSRC, p.Timestamp, p.Payload); ok {
			s.press(key)
		}
	case s.agreed.Held(): // it is music
	case p.PayloadType == s.agreed.PayloadType:
		c = s.agreed.Codec
	default:
		c = codec.Static(p.PayloadType)
	}
	s.receiver.Push(now, receiver.Packet{SSRC: p.SSRC, Sequence: p.SequenceNumber, Timestamp: p.Timestamp, Codec: c, Payload: p.Payload})
}

func (s *Stream) deliver(frame *receiver.Frame) {
	select {
	case s.Frames <- *frame:
	default:
	}
}

func (s *Stream) press(key byte) {
	select {
	case s.Digits <- key:
	default:
	}
}

// Info takes a key that came by SIP.
func (s *Stream) Info(key byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys.Info(time.Now(), key) {
		s.press(key)
	}
}

// Send sends 20 ms of audio. It drops pcm of another length.
func (s *Stream) Send(pcm []int16) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.encoder == nil || len(pcm) != s.sampleRate/50 {
		return
	}
	now, h := time.Now(), &s.outgoing
	step := uint32(codec.FrameBytes)
	if idle := now.Sub(cmp.Or(s.lastSend, now)); idle > pause {
		step *= uint32(idle / (20 * time.Millisecond))
		h.Marker = true
	}
	h.Timestamp += step
	h.PayloadType = s.agreed.PayloadType
	s.lastSend = now
	if s.agreed.Held() || !s.target.IsValid() {
		h.Marker = true
		return
	}
	h.SequenceNumber++
	_, err := h.MarshalTo(s.plain[:])
	h.Marker = false
	packet := s.plain[:]
	s.encoder.Encode(s.agreed.Codec, packet[headerBytes:], pcm)
	if err == nil && s.encrypter != nil {
		s.protected, err = s.encrypter.EncryptRTP(s.protected[:0], packet, &s.scratch)
		packet = s.protected
	}
	if err != nil {
		return
	}
	if n, err := s.conn.WriteToUDPAddrPort(packet, s.target); err == nil {
		s.stats.Sent++
		s.stats.BytesSent += uint64(n)
	}
}

// Held reports whether the peer has put the call on hold.
func (s *Stream) Held() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.receiver != nil && s.agreed.Held()
}

// Stats returns the statistics, also after Close.
func (s *Stream) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := s.stats
	if s.receiver != nil {
		stats.Lost = s.receiver.Stats().Lost
		stats.Jitter = s.receiver.Stats().Jitter
	}
	return stats
}

// Close closes the socket.
func (s *Stream) Close() { _ = s.conn.Close() }
