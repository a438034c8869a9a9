package whip

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const offerText = `v=0
o=- 1 2 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0 1
m=audio 9 UDP/TLS/RTP/SAVPF 109
a=ice-ufrag:abcd
a=ice-pwd:0123456789012345678901
a=fingerprint:sha-256 AB:CD
a=setup:actpass
a=rtcp-mux
a=mid:0
a=extmap:7 urn:ietf:params:rtp-hdrext:ssrc-audio-level
a=rtpmap:109 opus/48000/2
m=video 9 UDP/TLS/RTP/SAVPF 96 97 98 99 120
a=mid:1
a=extmap:1 urn:ietf:params:rtp-hdrext:sdes:rtp-stream-id
a=extmap:2 urn:ietf:params:rtp-hdrext:sdes:repaired-rtp-stream-id
a=rtpmap:96 H264/90000
a=fmtp:96 packetization-mode=1;profile-level-id=640c1f
a=rtpmap:97 H264/90000
a=fmtp:97 profile-level-id=42e01f
a=rtpmap:98 H264/90000
a=fmtp:98 packetization-mode=1;profile-level-id=42e01f
a=rtpmap:99 rtx/90000
a=fmtp:99 apt=98
a=rtpmap:120 VP8/90000
a=rid:h send
a=rid:l send
`

func parseOffer(t testing.TB) *rtc.Offer {
	offer, err := rtc.ParseOffer(strings.ReplaceAll(offerText, "\n", "\r\n"), rtc.Ingest)
	if err != nil {
		t.Fatal(err)
	}
	return offer
}

func negotiated(t testing.TB) *translator {
	offer := parseOffer(t)
	tr := newTranslator(offer.Audio, offer.Video)
	tr.negotiate(offer.Audio, offer.Video.Select(chooseVideo(offer.Video.Codecs, false), offer.Video.Extensions...))
	return tr
}

func marshalRTP(pt uint8, ssrc uint32, extension uint8, value string, payload ...byte) []byte {
	p := rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: pt, SSRC: ssrc, SequenceNumber: 7, Timestamp: 9, Marker: true}, Payload: payload}
	if value != "" {
		_ = p.SetExtension(extension, []byte(value))
	}
	b, _ := p.Marshal()
	return b
}

func TestChoiceOfVideoCodec(t *testing.T) {
	all := parseOffer(t).Video.Codecs
	av1 := []webrtc.RTPCodecParameters{
		{PayloadType: 47, RTPCodecCapability: webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeAV1, SDPFmtpLine: "profile=1"}},
		{PayloadType: 45, RTPCodecCapability: webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeAV1}},
	}
	for _, c := range []struct {
		offered  []webrtc.RTPCodecParameters
		recorded bool
		want     webrtc.PayloadType
	}{{all, false, 98}, {all, true, 120}, {all[:2], true, 96}, {av1, true, 45}, {slices.Concat(av1, all), false, 98}} {
		if got := chooseVideo(c.offered, c.recorded)[0].PayloadType; got != c.want {
			t.Errorf("of %d codecs, recorded: %v: got %d, want %d", len(c.offered), c.recorded, got, c.want)
		}
	}
}

func TestStreamsAreBoundByRID(t *testing.T) {
	tr := negotiated(t)
	video := tr.encodings(room.Video)
	for i, c := range []struct {
		in   []byte
		ssrc uint32 // 0 if it is dropped
		pt   uint8
	}{
		{marshalRTP(98, 20, 0, "", 1), 0, 0},
		{marshalRTP(98, 20, 1, "l", 1), video[1].SSRC, 107},
		{marshalRTP(98, 20, 0, "", 1), video[1].SSRC, 107},
		{marshalRTP(98, 30, 1, "l", 1), 0, 0},
		{marshalRTP(120, 10, 1, "h", 1), 0, 0},
		{marshalRTP(98, 10, 1, "h", 1), video[0].SSRC, 107},
		{marshalRTP(99, 11, 2, "h", 1), video[0].RTX, 99},
	} {
		var h packet.Header
		out := tr.translateRTP(c.in)
		if out != nil && (packet.Parse(out, sfu.DefaultExtensions, &h) != nil || h.TransportSeq == 0 || h.Seq != 7 || h.TS != 9 || !h.Marker || h.End-h.Payload != 1) {
			t.Errorf("packet %d became %x", i, out)
		}
		if h.SSRC != c.ssrc || h.PayloadType != c.pt {
			t.Errorf("packet %d: got SSRC %d and type %d, want %d and %d", i, h.SSRC, h.PayloadType, c.ssrc, c.pt)
		}
	}
}

func TestRTCPIsTranslatedBothWays(t *testing.T) {
	tr := negotiated(t)
	tr.translateRTP(marshalRTP(98, 20, 1, "l", 1))
	ours := tr.encodings(room.Video)[1].SSRC
	marshal := func(packets ...rtcp.Packet) []byte {
		b, err := rtcp.Marshal(packets)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	reports := slices.Collect(tr.senderReports(marshal(&rtcp.SenderReport{SSRC: 21}, &rtcp.SenderReport{SSRC: 20, NTPTime: 5})))
	if !slices.EqualFunc(reports, [][]byte{marshal(&rtcp.SenderReport{SSRC: ours, NTPTime: 5})}, bytes.Equal) {
		t.Errorf("sender reports %x", reports)
	}
	nack := func(ssrc uint32) rtcp.Packet {
		return &rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: 3}}}
	}
	got := slices.Collect(tr.feedback(marshal(&rtcp.ReceiverReport{}, nack(ours))))
	if !slices.EqualFunc(got, [][]byte{marshal(nack(20))}, bytes.Equal) {
		t.Errorf("want the NACK alone, got %x", got)
	}
}

// An encoder that has not negotiated NACKs for audio might look their numbers up in its video.
func TestAudioNACKsOnlyWhereNegotiated(t *testing.T) {
	for want, feedback := range [][]webrtc.RTCPFeedback{nil, {{Type: webrtc.TypeRTCPFBNACK}}} {
		offer := parseOffer(t)
		offer.Audio.Codecs[0].RTCPFeedback = feedback
		tr := newTranslator(offer.Audio, rtc.Media{})
		tr.negotiate(offer.Audio, rtc.Media{})
		nack := packet.AppendNACK(nil, 1, tr.encodings(room.Audio)[0].SSRC, []uint16{3})
		got := slices.Collect(tr.feedback(nack))
		if len(got) != want {
			t.Errorf("with the feedback %v: got %x", feedback, got)
		}
	}
}

func TestAudioLevels(t *testing.T) {
	var encoder opus.Encoder
	var meter levelMeter
	pcm := make([]float32, opus.Rate/50)
	for i := range pcm {
		pcm[i] = float32(0.1 * math.Sqrt2 * math.Sin(2*math.Pi*500*float64(i)/opus.Rate))
	}
	for i := range floorInterval + 1 {
		payload, err := encoder.Encode(pcm)
		if err != nil {
			t.Fatal(err)
		}
		got := meter.level(nil, payload)
		if i%floorInterval == 0 && got != maxNoiseFloor || i%floorInterval > 2 && (got < 19 || got > 21) {
			t.Errorf("packet %d of a tone at -20 dBov has the level %d", i, got)
		}
	}
	if got := meter.level([]byte{0x80 | 55}, nil); got != 55 {
		t.Errorf("a reported level became %d", got)
	}
	if got := new(levelMeter).level(nil, []byte(opus.Silence)); got != silence {
		t.Errorf("silence has the level %d", got)
	}
}

func FuzzTranslator(f *testing.F) {
	f.Add(marshalRTP(109, 1, 7, "\x20", 0xf8, 0xff, 0xfe))
	f.Add(marshalRTP(99, 11, 2, "h"))
	f.Fuzz(func(t *testing.T, b []byte) {
		tr := negotiated(t)
		if out := tr.translateRTP(b); out != nil && packet.Parse(out, sfu.DefaultExtensions, new(packet.Header)) != nil {
			t.Errorf("the SFU cannot read %x", out)
		}
		_ = slices.Collect(tr.senderReports(b))
	})
}
