package media

import (
	"bytes"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

var (
	node      = netip.MustParseAddrPort("198.51.100.1:20000")
	peer      = netip.MustParseAddrPort("203.0.113.1:4000")
	peerPort2 = netip.MustParseAddrPort("203.0.113.1:4002")
	peerPort3 = netip.MustParseAddrPort("203.0.113.1:4004")
	trunk     = netip.MustParseAddrPort("192.0.2.1:4000")
	stranger  = netip.MustParseAddrPort("203.0.113.9:4000")
	nowhere   netip.AddrPort

	ownSecret = [sdp.KeyBytes]byte([]byte("the node's master key and salt"))
)

// tap keeps the last packet that is written to a socket.
type tap struct {
	Conn
	packet []byte
	to     netip.AddrPort
}

func (c *tap) WriteToUDPAddrPort(packet []byte, to netip.AddrPort) (int, error) {
	c.packet, c.to = bytes.Clone(packet), to
	return c.Conn.WriteToUDPAddrPort(packet, to)
}

type rig struct {
	*testing.T
	stream  *Stream
	tap     tap
	sockets map[netip.AddrPort]Conn
	offer   sdp.Stream
	header  rtp.Header // of the peer's last packet
}

func run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, sockets: map[netip.AddrPort]Conn{}, header: rtp.Header{Version: 2}}
		r.offer = sdp.Stream{Direction: sdp.Send | sdp.Receive, Codec: codec.PCMA, PayloadType: 96, Events: [2]uint8{101, 102}}
		network := simnet.New(1)
		defer network.Close()
		for _, ports := range [][]netip.AddrPort{{node}, {peer, peerPort2, peerPort3}, {trunk}, {stranger}} {
			host := network.Host(ports[0].Addr().String())
			for _, port := range ports {
				r.sockets[port] = must(host.ListenPacket("udp", port.String()))
			}
		}
		r.tap.Conn = r.sockets[node]
		r.stream = New(&r.tap, ownSecret, func(source netip.Addr) bool { return source == trunk.Addr() })
		ended := make(chan error, 1)
		go func() { ended <- r.stream.Run() }()
		test(r)
		r.stream.Close()
		want(r, "error of Run", <-ended, nil)
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func want[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// describe applies the offer with an address. Only the stranger's is not usable.
func (r *rig) describe(remote netip.AddrPort) (sampleRate int) {
	r.offer.Remote = remote
	return must(r.stream.Apply(r.offer, remote != stranger))
}

func (r *rig) packet(payloadType uint8, payload []byte) []byte {
	r.header.PayloadType = payloadType
	r.header.SequenceNumber++
	r.header.Timestamp += 160
	return append(must(r.header.Marshal()), payload...)
}

func (r *rig) audio() []byte { return r.packet(96, make([]byte, 160)) }

// deliver reports whether a datagram counts.
func (r *rig) deliver(from netip.AddrPort, datagram []byte) bool {
	before := r.stream.Stats().Received
	must(r.sockets[from].WriteToUDPAddrPort(datagram, node))
	synctest.Wait()
	return r.stream.Stats().Received > before
}

// send returns where a frame of silence goes.
func (r *rig) send() netip.AddrPort {
	r.tap.packet, r.tap.to = nil, nowhere
	r.stream.Send(make([]int16, 160))
	want(r, "a packet is written", r.tap.packet != nil, r.tap.to.IsValid())
	return r.tap.to
}

func (r *rig) nextHeader() (h rtp.Header) {
	r.send()
	must(h.Unmarshal(r.tap.packet))
	return h
}

func TestSources(t *testing.T) {
	type step struct {
		after            time.Duration
		describe         netip.AddrPort
		counts, isBarred netip.AddrPort // the source of a packet
		target           netip.AddrPort
	}
	for name, steps := range map[string][]step{
		"only the described host and the trunk count": {
			{describe: peer, isBarred: stranger, target: peer},
			{counts: trunk, target: trunk},
			{after: time.Hour, isBarred: stranger, target: trunk},
		},
		"only the described port replaces a source that sends": {
			{describe: peer, counts: peerPort2, target: peerPort2},
			{describe: peer, isBarred: peerPort3, target: peerPort2},
			{counts: peerPort2, target: peerPort2},
			{counts: peer, target: peer},
		},
		"a source yields after a second": {
			{describe: peer, counts: peer, target: peer},
			{after: time.Second, isBarred: trunk, target: peer},
			{after: 1, counts: trunk, target: trunk},
		},
		"an unusable address is ignored": {
			{describe: stranger, isBarred: stranger, target: nowhere},
			{describe: peer, counts: trunk, target: trunk},
			{describe: stranger, isBarred: peer, target: trunk},
		},
		"an earlier description's address gets no audio": {
			{describe: peer, counts: peer, target: peer},
			{describe: peerPort2, counts: peer, target: peerPort2},
			{describe: peerPort3, counts: peer, target: peerPort3},
			{counts: trunk, target: trunk},
		},
		"nor does the address of two descriptions ago, until it is described anew": {
			{describe: peer, counts: peer, target: peer},
			{describe: peerPort2, counts: peerPort2, target: peerPort2},
			{describe: peerPort3, counts: peer, target: peerPort3},
			{counts: trunk, target: trunk},
			{describe: peer, counts: trunk, target: trunk},
			{counts: peer, target: peer},
		},
		"nor does an address that had not sent yet": {
			{describe: peer, isBarred: stranger, target: peer},
			{describe: peerPort2, counts: peer, target: peerPort2},
		},
		"the address of a NAT outlasts descriptions": {
			{describe: peer, counts: peer, target: peer},
			{describe: peerPort2, counts: trunk, target: trunk},
			{describe: peerPort3, counts: trunk, target: trunk},
			{describe: peer, counts: trunk, target: trunk},
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(r *rig) {
				for i, s := range steps {
					time.Sleep(s.after)
					if s.describe.IsValid() {
						r.describe(s.describe)
					}
					from := s.counts
					if s.isBarred.IsValid() {
						from = s.isBarred
					}
					if counts, target := r.deliver(from, r.audio()), r.send(); counts != s.counts.IsValid() || target != s.target {
						r.Fatalf("step %d: counts: %v, target %v; want %v, %v", i, counts, target, s.counts.IsValid(), s.target)
					}
				}
			})
		})
	}
}

func TestAbandonedAddressesAreBounded(t *testing.T) {
	for descriptions, isForgotten := range map[uint16]bool{16: false, 17: true} {
		run(t, func(r *rig) {
			r.describe(peer)
			for i := range descriptions {
				r.describe(netip.AddrPortFrom(peer.Addr(), 5000+2*i))
			}
			r.deliver(peer, r.audio())
			want(r, "audio returns to the first address", r.send() == peer, isForgotten)
		})
	}
}

func TestNothingPassesBeforeTheFirstDescription(t *testing.T) {
	run(t, func(r *rig) {
		r.deliver(trunk, r.audio())
		r.send()
		want(r, "stats", r.stream.Stats(), Stats{})
		want(r, "held", r.stream.Held(), false)
	})
}

func TestOnlyRTPCounts(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		for start, counts := range map[string]bool{
			"\x80\xbf": true, "\x80\xc0": false, "\x80\xdf": false, "\x80\xe0": true, // RTCP is in between
			"\x40\x00": false, "\x8f\x00": false, "\x80": false,
		} {
			if got := r.deliver(peer, append([]byte(start), make([]byte, 10)...)); got != counts {
				r.Errorf("%x counts: %v, want %v", start, got, counts)
			}
		}
		r.deliver(peer, r.packet(96, make([]byte, 1488)))
		want(r, "bytes", r.stream.Stats().BytesReceived, 12+12+1500)
	})
}

func TestPayloadTypes(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		for payloadType, sample := range map[uint8]int16{96: -5504, 0: -32124} {
			r.deliver(peer, r.packet(payloadType, make([]byte, 160)))
			want(r, "sample", (<-r.stream.Frames).Samples[0], sample)
		}
		for payloadType, key := range map[uint8]byte{101: '1', 102: '2'} {
			event := r.packet(payloadType, []byte{key - '0', 0, 0, 0})
			r.deliver(peer, event)
			r.deliver(peer, event)
			want(r, "key", <-r.stream.Digits, key)
			r.stream.Info(key)
		}
		r.deliver(peer, r.packet(97, make([]byte, 160)))
		want(r, "further frames and keys", len(r.stream.Frames)+len(r.stream.Digits), 0)
	})
}

func TestQueuesAreBounded(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		for range 70 {
			r.deliver(peer, r.audio())
			r.stream.Info('1')
		}
		want(r, "frames", len(r.stream.Frames), 16)
		want(r, "keys", len(r.stream.Digits), 64)
	})
}

func TestLostPacketIsGivenUpAndCounted(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		start := time.Now()
		r.deliver(peer, r.audio())
		r.deliver(stranger, r.audio())
		r.deliver(peer, r.audio())
		<-r.stream.Frames
		<-r.stream.Frames
		want(r, "wait", time.Since(start), 40*time.Millisecond)
		r.send()
		r.stream.Close()
		r.send()
		want(r, "stats", r.stream.Stats(), Stats{
			Codec: codec.PCMA, Received: 2, Lost: 1, Sent: 1, BytesReceived: 344, BytesSent: 172,
			Jitter: 40 * time.Millisecond / 16, LastPacket: start, Refused: stranger.Addr(),
		})
	})
}

// wantStep checks how the next packet follows the last one.
func (r *rig) wantStep(last rtp.Header, ticks uint32, marker bool) rtp.Header {
	r.Helper()
	h := r.nextHeader()
	want(r, "sequence number", h.SequenceNumber, last.SequenceNumber+1)
	want(r, "timestamp", h.Timestamp, last.Timestamp+ticks)
	want(r, "marker", h.Marker, marker)
	return h
}

func TestTimestampsSkipPausesAboveHalfASecond(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		h := r.nextHeader()
		want(r, "first marker", h.Marker, true)
		want(r, "payload", string(r.tap.packet[12:]), string(bytes.Repeat([]byte{0xd5}, 160)))
		time.Sleep(500 * time.Millisecond)
		h = r.wantStep(h, 160, false)
		time.Sleep(501 * time.Millisecond)
		r.wantStep(h, 4000, true)
	})
}

func TestHoldPassesOnlyKeys(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		h := r.nextHeader()
		r.offer.Direction = sdp.Receive
		r.describe(nowhere)
		r.deliver(peer, r.audio())
		r.deliver(peer, r.packet(101, make([]byte, 4)))
		want(r, "held", r.stream.Held(), true)
		want(r, "target", r.send(), nowhere)
		want(r, "frames", len(r.stream.Frames), 0)
		want(r, "keys", len(r.stream.Digits), 1)
		r.offer.Direction = sdp.Send
		r.describe(peer)
		want(r, "held", r.stream.Held(), false)
		r.wantStep(h, 320, true)
	})
}

func TestFirstCodecSetsTheSampleRate(t *testing.T) {
	run(t, func(r *rig) {
		r.describe(peer)
		r.offer.Codec, r.offer.PayloadType = codec.G722, 9
		want(r, "sample rate", r.describe(peer), 8000)
		r.stream.Send(make([]int16, 320))
		want(r, "packets of 320 samples", r.stream.Stats().Sent, 0)
		want(r, "payload type", r.nextHeader().PayloadType, 9)
	})
}

type brokenConn struct{ Conn }

func (brokenConn) ReadFromUDPAddrPort([]byte) (int, netip.AddrPort, error) {
	return 0, nowhere, errors.ErrUnsupported
}

func TestFailedReadEndsTheStream(t *testing.T) {
	want(t, "cause", errors.Unwrap(New(brokenConn{}, ownSecret, nil).Run()), errors.ErrUnsupported)
}
