package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Upstream is where a Remote's sources are pulled from. It is called under the lock of the Remote, from several goroutines
// at once, must neither block nor call back, and does not keep the compound.
type Upstream interface {
	// Feedback sends a NACK or a request for a key frame of an encoding to the node that it is pulled from.
	Feedback(source room.SourceName, encoding int, compound []byte)
}

// remoteIngest is the supply of a participant that another node serves: what is missing is asked of the node that the source is pulled from.
type remoteIngest struct {
	p        *Participant
	upstream Upstream
}

func (o *remoteIngest) observeMark(enc *encodingState, m packet.RelayExtension, now time.Time) {
	enc.source.trackChosenEncoding(enc, m, now)
}

// A node may leave out what nobody here wanted.
func (o *remoteIngest) deliversAllLayers() bool { return false }

// A key frame that is on its way answers everybody.
func (o *remoteIngest) pliIntervals() (time.Duration, time.Duration) {
	minInterval := minPLIInterval + o.p.rttOrDefault()
	return minInterval, max(pliRetryInterval, minInterval)
}

func (o *remoteIngest) sendFeedback(enc *encodingState, compound []byte) error {
	o.upstream.Feedback(enc.source.name, enc.index, compound)
	return nil
}

func (o *remoteIngest) tick(time.Time) bool { return false }

// Remote is the packet side of a participant that another node serves: what the links bring of its sources goes in here.
type Remote struct{ p *Participant }

// JoinRemote adds a participant that another node serves. It sends and gets nothing. One with the same id leaves first;
// what follows from that is returned by the next call.
func (r *Room) JoinRemote(now time.Time, id room.EndpointID, up Upstream) *Remote {
	p := r.register(now, id)
	p.remote.Store(true)
	p.up = uplink{p: p, ingest: &remoteIngest{p, up}}
	p.down = downlink{p: p}
	return &Remote{p}
}

// ID returns the participant's endpoint id.
func (m *Remote) ID() room.EndpointID { return m.p.id }

// RTP takes a packet of an encoding of a source. It is valid only during the call, and may be written to. The same packet
// may come several times by several ways. It is never forwarded to the node that it comes from.
func (m *Remote) RTP(from string, source room.SourceName, encoding int, b []byte, arrived time.Time) {
	var in inbound
	if m.p.up.receiveRelayed(source, encoding, b, arrived, &in) {
		in.from = from
		m.p.batch.forwardNow(&in)
	}
}

// RTCP takes a compound with sender reports or a shed notice of an encoding of a source. It is valid only during the call.
func (m *Remote) RTCP(source room.SourceName, encoding int, compound []byte, arrived time.Time) {
	for len(compound) > 0 {
		r, rest, err := packet.NextRTCP(compound)
		if err != nil {
			m.p.down.countMalformedRTCP()
			return
		}
		if ssrc, ntp, rtp, ok := r.SenderInfo(); ok && m.p.up.hasSSRC(source, encoding, ssrc) {
			m.p.handleSenderReport(&r, ssrc, ntp, rtp, arrived)
		}
		if n, ok := r.ShedNotice(); ok {
			for _, sub := range m.p.up.handleShedNotice(source, n, arrived) {
				sub.sendShedNotice(arrived)
				sub.fallBack(layerMask(n.Layers))
			}
		}
		compound = rest
	}
}

// SetRTT says how long a NACK takes to the node that the sources are pulled from, and its answer back.
func (m *Remote) SetRTT(d time.Duration) { m.p.rtt.Store(int64(d)) }

// Tick does what is due at now. It is called about every 20 ms.
func (m *Remote) Tick(now time.Time) { m.p.up.tick(now) }

// Counters returns what was counted so far. What is about sending to a participant stays 0.
func (m *Remote) Counters() Counters { return m.p.Counters() }

// findEncoding returns an encoding of a source.
func (u *uplink) findEncoding(name room.SourceName, encoding int) *encodingState {
	s := u.byName[name]
	if s == nil || encoding < 0 || encoding >= len(s.encodings) {
		return nil
	}
	return s.encodings[encoding]
}

// hasSSRC reports whether an encoding of a source has the SSRC.
func (u *uplink) hasSSRC(name room.SourceName, encoding int, ssrc uint32) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	enc := u.findEncoding(name, encoding)
	return enc != nil && enc.ssrc == ssrc
}

// receiveRelayed takes a packet in that came from another node, and reports whether it goes anywhere.
func (u *uplink) receiveRelayed(name room.SourceName, encoding int, b []byte, now time.Time, in *inbound) bool {
	set := u.p.settings
	h := &in.header
	err := packet.Parse(b, set.extensions, h)
	in.mark, in.marked = packet.ReadRelayExtension(b), true
	u.mu.Lock()
	defer u.mu.Unlock()
	if err != nil || in.mark.Present() && int(in.mark.Encoding()) != encoding {
		u.counters.Malformed++
		return false
	}
	u.p.uplinkIdle.wake()
	u.counters.Packets++
	u.counters.Octets += uint64(len(b))
	enc := u.findEncoding(name, encoding)
	f := &set.formats[h.PayloadType]
	if enc == nil || h.SSRC != enc.ssrc || f.codec == 0 || f.isRTX || f.codec.kind() != enc.source.kind {
		u.counters.Unknown++
		return false
	}
	return u.accept(enc, f.codec, b, now, in, false)
}
