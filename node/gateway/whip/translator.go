package whip

import (
	"encoding/binary"
	"iter"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/pion/rtp"
	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

var codecs = map[string]sfu.Codec{webrtc.MimeTypeOpus: sfu.Opus, webrtc.MimeTypeVP8: sfu.VP8, webrtc.MimeTypeH264: sfu.H264, webrtc.MimeTypeAV1: sfu.AV1}

// stream is one RTP stream. The room knows it by an SSRC of ours, because an offer need not name the encoder's.
type stream struct {
	kind   room.Kind
	rid    string
	rtx    bool
	ours   uint32
	theirs atomic.Int64 // unbound until its first packet
}

const unbound = -1

// format is what a payload type of the encoder stands for.
type format struct {
	valid, rtx  bool
	kind        room.Kind
	payloadType uint8 // the SFU's
}

// extensionIDs are those of one media section. 0 is not negotiated.
type extensionIDs struct{ level, transportSeq, rid, repairedRID uint8 }

// translator converts between an encoder's packets and the SFU's. Only feedback may be called concurrently with other
// methods.
type translator struct {
	streams      []*stream // the RTX stream of a video follows its original
	formats      [128]format
	audio, video extensionIDs
	twcc         bool // the encoder numbers its packets and wants feedback
	audioNACK    bool // it retransmits audio

	in    rtp.Packet
	out   []byte
	seq   uint16 // for an encoder without TWCC
	meter levelMeter
}

func newTranslator(audio, video rtc.Media) *translator {
	t := new(translator)
	first := 1 + rand.Uint32N(1<<31)
	add := func(kind room.Kind, rid string, rtx bool) {
		s := &stream{kind: kind, rid: rid, rtx: rtx, ours: first + uint32(len(t.streams))}
		s.theirs.Store(unbound)
		t.streams = append(t.streams, s)
	}
	if len(audio.Codecs) > 0 {
		add(room.Audio, "", false)
	}
	rids := video.RIDs
	if len(rids) < 2 || video.ExtensionID(sdp.SDESRTPStreamIDURI) == 0 {
		rids = make([]string, min(1, len(video.Codecs)))
	}
	for _, rid := range rids {
		add(room.Video, rid, false)
		add(room.Video, rid, true)
	}
	return t
}

// encodings returns the SSRCs with which a kind of media reaches the SFU.
func (t *translator) encodings(kind room.Kind) (all []room.Encoding) {
	for _, s := range t.streams {
		switch {
		case s.kind != kind:
		case s.rtx:
			all[len(all)-1].RTX = s.ours
		default:
			all = append(all, room.Encoding{SSRC: s.ours})
		}
	}
	return all
}

// negotiate applies the answer, which has at most one codec per kind, followed by its RTX format.
func (t *translator) negotiate(audio, video rtc.Media) {
	for kind, m := range map[room.Kind]rtc.Media{room.Audio: audio, room.Video: video} {
		for _, c := range m.Codecs {
			ours := sfu.DefaultFormats[slices.IndexFunc(sfu.DefaultFormats, func(f sfu.Format) bool { return f.Codec == codecs[m.Codecs[0].MimeType] })]
			f := format{valid: true, kind: kind, payloadType: ours.PayloadType}
			if c.MimeType == webrtc.MimeTypeRTX {
				f.rtx = true
				f.payloadType = ours.RTX
			}
			t.formats[c.PayloadType] = f
		}
	}
	idsOf := func(m rtc.Media) extensionIDs {
		return extensionIDs{
			level: m.ExtensionID(sdp.AudioLevelURI), transportSeq: m.ExtensionID(sdp.TransportCCURI),
			rid: m.ExtensionID(sdp.SDESRTPStreamIDURI), repairedRID: m.ExtensionID(sdp.SDESRepairRTPStreamIDURI),
		}
	}
	t.audio = idsOf(audio)
	t.video = idsOf(video)
	t.twcc = t.video.transportSeq != 0 || len(video.Codecs) == 0 && t.audio.transportSeq != 0
	nack := webrtc.RTCPFeedback{Type: webrtc.TypeRTCPFBNACK}
	t.audioNACK = len(audio.Codecs) > 0 && slices.Contains(audio.Codecs[0].RTCPFeedback, nack)
}

// translateRTP returns a packet for the SFU, valid until the next call, or nil.
func (t *translator) translateRTP(b []byte) []byte {
	in := &t.in
	if in.Unmarshal(b) != nil {
		return nil
	}
	f, ids := t.formats[in.PayloadType], t.video
	if !f.valid {
		return nil
	}
	if f.kind == room.Audio {
		ids = t.audio
	}
	s := t.bind(f, ids)
	if s == nil {
		return nil
	}
	const version, hasPadding, hasExtension, marker = 0x80, 0x20, 0x10, 0x80
	out := append(t.out[:0], version|hasExtension, b[1]&marker|f.payloadType)
	out = append(out, b[2:8]...) // sequence number and timestamp
	out = binary.BigEndian.AppendUint32(out, s.ours)
	out = append(t.appendExtensions(out, f.kind, ids), in.Payload...)
	if len(in.Payload) == 0 { // a probe
		out[0] |= hasPadding
		out = append(out, 1)
	}
	t.out = out
	return out
}

// appendExtensions appends the header extensions that a Jitsi client sends, in the one-byte form (RFC 8285 4.2).
func (t *translator) appendExtensions(out []byte, kind room.Kind, ids extensionIDs) []byte {
	ours := sfu.DefaultExtensions
	out = append(out, 0xbe, 0xde, 0, 0)
	start := len(out)
	if !t.twcc {
		t.seq++
		out = binary.BigEndian.AppendUint16(append(out, ours.TransportSeq<<4|1), t.seq)
	} else if seq := t.extension(ids.transportSeq); len(seq) >= 2 {
		out = append(out, ours.TransportSeq<<4|1, seq[0], seq[1])
	}
	if kind == room.Video {
		out = append(out, ours.SendTime<<4|2, 0, 0, 0) // the SFU fills it in
	} else if len(t.in.Payload) > 0 {
		out = append(out, ours.AudioLevel<<4, t.meter.level(t.extension(ids.level), t.in.Payload))
	}
	for len(out)%4 != 0 {
		out = append(out, 0)
	}
	out[start-1] = byte((len(out) - start) / 4)
	return out
}

func (t *translator) extension(id uint8) []byte {
	if id == 0 {
		return nil
	}
	return t.in.GetExtension(id)
}

// bind returns the stream of the current packet. The first SSRC with a stream's format and RID keeps that stream.
func (t *translator) bind(f format, ids extensionIDs) *stream {
	rid := t.extension(ids.rid)
	if repaired := t.extension(ids.repairedRID); f.rtx && repaired != nil {
		rid = repaired
	}
	var free *stream
	for _, s := range t.streams {
		switch theirs := s.theirs.Load(); {
		case s.kind != f.kind || s.rtx != f.rtx:
		case theirs == int64(t.in.SSRC):
			return s
		case theirs == unbound && (s.rid == "" || s.rid == string(rid)):
			free = s
		}
	}
	if free != nil {
		free.theirs.Store(int64(t.in.SSRC))
	}
	return free
}

// rtcpPackets yields the packets of a compound, each with its header.
func rtcpPackets(compound []byte) iter.Seq2[packet.RTCP, []byte] {
	return func(yield func(packet.RTCP, []byte) bool) {
		for len(compound) > 0 {
			r, rest, err := packet.NextRTCP(compound)
			if err != nil || !yield(r, compound[:len(compound)-len(rest)]) {
				return
			}
			compound = rest
		}
	}
}

// senderReports yields the sender reports in an encoder's compound, with our SSRCs.
func (t *translator) senderReports(compound []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for r, raw := range rtcpPackets(compound) {
			ssrc, _, _, ok := r.SenderInfo()
			i := slices.IndexFunc(t.streams, func(s *stream) bool { return s.theirs.Load() == int64(ssrc) })
			if r.Type != packet.TypeSR || !ok || i < 0 {
				continue
			}
			t.out = append(t.out[:0], raw...)
			binary.BigEndian.PutUint32(t.out[4:], t.streams[i].ours)
			if !yield(t.out) {
				return
			}
		}
	}
}

// feedback yields the packets of the SFU's compound that the encoder has a use for, with its SSRCs.
func (t *translator) feedback(compound []byte) iter.Seq[[]byte] {
	const firstSSRC, blockSize = 8, 24 // the media SSRC of feedback, or that of the first report block
	return func(yield func([]byte) bool) {
		for r, raw := range rtcpPackets(compound) {
			ssrcs := 0
			switch {
			case r.Type == packet.TypeRR:
				ssrcs = int(r.Count)
			case !t.audioNACK && t.requestsAudio(r):
			case r.Type == packet.TypePayload, r.Type == packet.TypeTransport && (r.Count != packet.FormatTransportCC || t.twcc):
				ssrcs = 1
			}
			if ssrcs == 0 {
				continue
			}
			out := slices.Clone(raw)
			for i := range ssrcs {
				t.restoreSSRC(out[firstSSRC+i*blockSize:])
			}
			if !yield(out) {
				return
			}
		}
	}
}

// requestsAudio reports whether r is a NACK for the audio stream.
func (t *translator) requestsAudio(r packet.RTCP) bool {
	media, _ := r.MediaSSRC()
	isAudio := slices.ContainsFunc(t.streams, func(s *stream) bool { return s.kind == room.Audio && s.ours == media })
	return isAudio && r.Type == packet.TypeTransport && r.Count == packet.FormatNACK
}

func (t *translator) restoreSSRC(field []byte) {
	for _, s := range t.streams {
		if s.ours == binary.BigEndian.Uint32(field) {
			binary.BigEndian.PutUint32(field, uint32(s.theirs.Load()))
			return
		}
	}
}
