package sfu

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// threeNodes sets up a sender at an origin, a relay node with or without its own receiver, and a receiver at a leaf.
func threeNodes(t testing.TB, encodings int, relayHasClient bool) (m *mesh, a *client, first, second *simLink, b *client) {
	m = newMesh(t, "origin", "relay", "leaf")
	a = m.nodes[0].join(1, encodings)
	first = m.link(m.nodes[0], m.nodes[1], 30*time.Millisecond)
	second = m.link(m.nodes[1], m.nodes[2], 20*time.Millisecond)
	m.nodes[1].addRemote(a, encodings)
	m.nodes[2].addRemote(a, encodings)
	first.use()
	second.use()
	if relayHasClient {
		m.nodes[1].join(5, 1)
	}
	b = m.nodes[2].join(10, 1)
	m.wait(200 * time.Millisecond)
	return m, a, first, second, b
}

func TestTwoHops(t *testing.T) {
	for name, relayHasClient := range map[string]bool{"a relay with clients": true, "a relay without": false} {
		t.Run(name, func(t *testing.T) {
			m, a, first, second, b := threeNodes(t, 3, relayHasClient)
			m.play(a, 2*time.Second, 0, 1, 2)
			first.loss, second.loss, first.jitter = 0.03, 0.03, 20*time.Millisecond
			m.play(a, 10*time.Second, 0, 1, 2)
			first.loss, second.loss = 0, 0
			m.play(a, time.Second, 0, 1, 2)
			m.wait(200 * time.Millisecond)
			ssrc, _ := b.ssrc(a.camera())
			got := b.egress.takeRTP(t)
			checkNoRelayExtension(t, got)
			if n := len(checkReceived(t, got, ssrc, 0)); n < 3*25*12 {
				t.Errorf("%d packets", n)
			}
			if first.nacks == 0 || second.nacks == 0 {
				t.Errorf("%d and %d NACKs", first.nacks, second.nacks)
			}
			b.setConstraints(-1, 0)
			m.wait(200 * time.Millisecond)
			if first.subscribed[a.camera()] != relayHasClient || second.subscribed[a.camera()] {
				t.Errorf("still subscribed: %v, %v", first.subscribed, second.subscribed)
			}
		})
	}
}

// headerVariant changes the form of a packet's header.
type headerVariant func(t testing.TB, b []byte) []byte

func withExtensionProfile(t testing.TB, b []byte, profile uint16) []byte {
	p := unmarshal(t, b)
	h := rtp.Header{
		Version: 2, Marker: p.Marker, PayloadType: p.PayloadType, SequenceNumber: p.SequenceNumber,
		Timestamp: p.Timestamp, SSRC: p.SSRC, Extension: true, ExtensionProfile: profile,
	}
	for _, id := range p.GetExtensionIDs() {
		if err := h.SetExtension(id, p.GetExtension(id)); err != nil {
			t.Fatal(err)
		}
	}
	out, err := (&rtp.Packet{Header: h, Payload: p.Payload}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

var headerVariants = map[string]headerVariant{
	"one-byte extensions": func(_ testing.TB, b []byte) []byte { return b },
	"two-byte extensions": func(t testing.TB, b []byte) []byte { return withExtensionProfile(t, b, 0x1000) },
	"no extensions": func(t testing.TB, b []byte) []byte {
		p := unmarshal(t, b)
		p.Extension, p.Extensions = false, nil
		out, err := p.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		return out
	},
	"an extension of another profile": func(_ testing.TB, b []byte) []byte {
		binary.BigEndian.PutUint16(b[12:], 0x4444)
		return b
	},
	"an empty block": func(_ testing.TB, b []byte) []byte {
		n := 4 * int(binary.BigEndian.Uint16(b[14:]))
		out := append(slices.Clone(b[:16]), b[16+n:]...)
		binary.BigEndian.PutUint16(out[14:], 0)
		return out
	},
	"contributing sources": func(_ testing.TB, b []byte) []byte {
		out := append(slices.Clone(b[:12]), 1, 2, 3, 4, 5, 6, 7, 8)
		out[0] |= 2
		return append(out, b[12:]...)
	},
	"padding": func(_ testing.TB, b []byte) []byte {
		b[0] |= 0x20
		return append(b, 0, 0, 3)
	},
	"a forged relay header extension": func(t testing.TB, b []byte) []byte {
		return packet.AppendWithRelayExtension(nil, b, packet.NewRelayExtension(7).WithCycle(99).WithVideo(true, &packet.Descriptor{}))
	},
}

// Across three nodes, for every codec and header form, the payload after the descriptor is unchanged, and only the
// descriptor's numbers are rewritten.
func TestPayloadsCrossMeshUnchanged(t *testing.T) {
	for name, form := range headerVariants {
		for codecName, codec := range videoCodecs {
			t.Run(name+"/"+codecName, func(t *testing.T) {
				m, a, _, second, b := threeNodes(t, 1, true)
				a.codec = codec
				if codec == AV1 && name != "one-byte extensions" && name != "two-byte extensions" {
					return // AV1's frame numbers need a header extension
				}
				noise := rand.New(rand.NewPCG(1, uint64(codec)))
				var in [][]byte
				for i := range 40 {
					a.tail = make([]byte, noise.IntN(1000))
					for i := range a.tail {
						a.tail[i] = byte(noise.Uint32())
					}
					packets := a.frame(0, i%10 == 0)
					for i := range packets {
						if codec == VP8 {
							packets[i] = append(packets[i], a.tail...)
						}
						packets[i] = form(t, packets[i])
					}
					in = append(in, packets...)
					a.send(packets...)
					m.wait(40 * time.Millisecond)
				}
				m.wait(100 * time.Millisecond)
				ssrc, _ := b.ssrc(a.camera())
				got := b.egress.takeRTP(t)
				if name != "a forged relay header extension" {
					checkNoRelayExtension(t, got)
				}
				got = checkReceived(t, got, ssrc, 0)
				if len(got) != len(in) {
					t.Fatalf("%d packets of %d", len(got), len(in))
				}
				for i, p := range got {
					was := unmarshal(t, in[i])
					if !equalExcept(was.Payload, p.Payload, rewrittenOffsets(codec)) {
						t.Fatalf("packet %d:\ncame in %x\nwent out %x", i, was.Payload, p.Payload)
					}
					if p.Marker != was.Marker || p.PayloadType != was.PayloadType {
						t.Fatalf("packet %d: %+v went out as %+v", i, was.Header, p.Header)
					}
					if name == "one-byte extensions" && (len(p.GetExtension(5)) != 2 || bytes.Equal(p.GetExtension(3), []byte{9, 9, 9})) {
						t.Fatalf("packet %d: TWCC sequence number or abs-send-time not rewritten: %+v", i, p.Header)
					}
				}
				// Between nodes, nothing is rewritten.
				last, was := second.last[a.camera()], unmarshal(t, in[len(in)-1])
				on := unmarshal(t, last)
				if on.SSRC != was.SSRC || on.SequenceNumber != was.SequenceNumber || on.Timestamp != was.Timestamp ||
					!bytes.Equal(on.Payload, was.Payload) {
					t.Errorf("between nodes: %+v, was %+v", on.Header, was.Header)
				}
			})
		}
	}
}

// After the origin, only the relay header extension marks keyframe starts. The payload after the descriptor is noise,
// including the bytes that would identify a keyframe.
func TestUnreadablePayloads(t *testing.T) {
	m, a, c, bs := twoNodes(t, 2, 1)
	noise := rand.New(rand.NewPCG(3, 4))
	leaf := m.nodes[1].remotes[1]
	c.cut = true
	for i := range 60 {
		layer := i / 30
		for j, b := range a.frame(layer, i%30 == 0) {
			p := unmarshal(t, b)
			for k := 6; k < len(p.Payload); k++ { // the VP8 descriptor has 6 bytes here
				p.Payload[k] = byte(noise.Uint32())
			}
			p.Payload[7], p.Payload[8] = a.n, byte(layer)
			b, _ = p.Marshal()
			ext := packet.NewRelayExtension(uint8(layer)).WithCycle(uint32(100+layer)).WithVideo(i%30 == 0 && j == 0, &packet.Descriptor{})
			leaf.RTP("upstream", a.camera(), layer, packet.AppendWithRelayExtension(nil, b, ext), m.now)
		}
		m.wait(20 * time.Millisecond)
	}
	ssrc, _ := bs[0].ssrc(a.camera())
	got := withSSRC(bs[0].egress.takeRTP(t), ssrc)
	if len(got) != 180 || got[89].layer != 0 || got[90].layer != 1 {
		t.Errorf("%d packets", len(got))
	}
	for i := 1; i < len(got); i++ {
		if got[i].SequenceNumber != got[i-1].SequenceNumber+1 {
			t.Fatalf("number %d after %d", got[i].SequenceNumber, got[i-1].SequenceNumber)
		}
	}
}

// The leaf's route changes from direct to relayed and back, with an overlap each time. No packet is lost or duplicated,
// and the client never has to wait for a keyframe.
func TestRouteChange(t *testing.T) {
	m := newMesh(t, "origin", "relay", "leaf")
	a := m.nodes[0].join(1, 1)
	direct := m.link(m.nodes[0], m.nodes[2], 40*time.Millisecond)
	first := m.link(m.nodes[0], m.nodes[1], 60*time.Millisecond)
	second := m.link(m.nodes[1], m.nodes[2], 50*time.Millisecond)
	m.nodes[1].addRemote(a, 1)
	m.nodes[2].addRemote(a, 1)
	first.use()
	direct.use()
	b := m.nodes[2].join(10, 1)
	m.play(a, time.Second, 0)
	for range 5 {
		second.use()
		m.play(a, 400*time.Millisecond, 0)
		direct.stopUsing()
		m.play(a, time.Second, 0)
		direct.use()
		m.play(a, 300*time.Millisecond, 0)
		second.stopUsing()
		m.play(a, time.Second, 0)
	}
	m.wait(300 * time.Millisecond)
	got := b.egress.takeRTP(t)
	checkNoRelayExtension(t, got)
	ssrc, _ := b.ssrc(a.camera())
	if n := len(checkReceived(t, got, ssrc, 0)); n < 13*25*3 {
		t.Errorf("%d video packets", n)
	}
	mic, _ := b.ssrc(a.mic())
	if n := len(checkReceived(t, got, mic, 0)); n < 13*50 {
		t.Errorf("%d audio packets", n)
	}
	if n := m.nodes[2].remotes[1].Counters(); n.Duplicates < 100 {
		t.Errorf("the routes did not overlap: only %d duplicates", n.Duplicates)
	}
}

// However many receivers request a keyframe within a round trip, the sender gets one PLI.
func TestKeyframeRequestsAreMergedAcrossHops(t *testing.T) {
	m, a, first, second, b := threeNodes(t, 1, true)
	clients := []*client{b}
	for n := byte(11); n < 20; n++ {
		clients = append(clients, m.nodes[2].join(n, 1))
	}
	m.play(a, 3*time.Second, 0)
	p1, p2, asked := first.plis, second.plis, a.Counters().PLIsSent
	for _, p := range clients {
		ssrc, _ := p.ssrc(a.camera())
		p.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		m.wait(4 * time.Millisecond)
	}
	m.play(a, 2*time.Second, 0)
	if first.plis-p1 != 1 || second.plis-p2 != 1 || a.Counters().PLIsSent-asked != 1 {
		t.Errorf("%d, %d and %d PLIs on the three hops, want one each", second.plis-p2, first.plis-p1, a.Counters().PLIsSent-asked)
	}
}
