package whep

import (
	"fmt"
	"sync"

	"github.com/pion/interceptor"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/internal/audience"
	"github.com/atoll-mesh/atoll/node/internal/rtc"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const maxRTCPSize = 1500

// player is the connection to one viewer. It implements audience.Transport.
type player struct {
	session *rtc.Session
	pc      *webrtc.PeerConnection
	tracks  []*track
	senders []*webrtc.RTPSender // of the tracks
	writer  webrtc.TrackLocalWriter
}

func newPlayer(session *rtc.Session, audio, video rtc.Media) (*player, error) {
	pc, err := session.NewPeerConnection(audio, video, nil)
	if err != nil {
		return nil, err
	}
	p := &player{session: session, pc: pc}
	for _, t := range []*track{{kind: webrtc.RTPCodecTypeAudio, media: audio}, {kind: webrtc.RTPCodecTypeVideo, media: video}} {
		if len(t.media.Codecs) == 0 {
			continue
		}
		sender, err := pc.AddTrack(t)
		if err != nil {
			return nil, fmt.Errorf("add the %s track: %w", t.kind, err)
		}
		p.tracks, p.senders = append(p.tracks, t), append(p.senders, sender)
	}
	return p, nil
}

// serve sends the broadcast from the end of the handshake to the end of the session or the admission.
func (p *player) serve(admission *conference.Admission, drained <-chan struct{}) {
	defer admission.Release()
	defer p.session.Close()
	await := func(event <-chan struct{}) bool {
		select {
		case <-event:
			return true
		case <-p.session.Done():
		case <-admission.Revoked().Done():
		case <-drained:
		}
		return false
	}
	if !await(p.session.Connected()) {
		return
	}
	formats, ok := p.formats()
	if !ok {
		return
	}
	viewer, err := admission.Audience().Add(p, formats)
	if err != nil {
		return
	}
	defer viewer.Leave()
	for i, sender := range p.senders {
		go readRTCP(sender, p.tracks[i].binding.Load().stream.SSRC, viewer)
	}
	if formats.Video.RTX != 0 {
		sender, err := p.openRTX(formats.Video.RTX)
		if err != nil {
			return
		}
		defer sender.Stop() //nolint:errcheck // the session has ended
		go readRTCP(sender, formats.Video.RTX, viewer)
	}
	await(nil)
}

func (p *player) formats() (f audience.Formats, ok bool) {
	for _, t := range p.tracks {
		b := t.binding.Load()
		switch {
		case b == nil:
			return f, false
		case t.kind == webrtc.RTPCodecTypeAudio:
			f.Audio = b.stream
		default:
			f.Video = b.stream
		}
		p.writer = b.writer // any writes packets of all SSRCs
	}
	return f, true
}

// bareAPI creates senders that no SDP describes.
var bareAPI = sync.OnceValue(func() *webrtc.API {
	return webrtc.NewAPI(webrtc.WithMediaEngine(new(webrtc.MediaEngine)), webrtc.WithInterceptorRegistry(new(interceptor.Registry)))
})

// openRTX returns a sender that reads the feedback for the RTX stream, which pion would discard. Browsers address
// transport-wide feedback to the SSRC of the last packet, and so to this one during a probe.
func (p *player) openRTX(ssrc uint32) (*webrtc.RTPSender, error) {
	video := p.tracks[len(p.tracks)-1]
	sender, err := bareAPI().NewRTPSender(&track{kind: video.kind, media: video.media}, p.senders[0].Transport())
	if err == nil {
		err = sender.Send(webrtc.RTPSendParameters{Encodings: []webrtc.RTPEncodingParameters{
			{RTPCodingParameters: webrtc.RTPCodingParameters{SSRC: webrtc.SSRC(ssrc)}},
		}})
	}
	if err != nil {
		return nil, fmt.Errorf("open the RTX stream: %w", err)
	}
	return sender, nil
}

// readRTCP returns when the sender is stopped.
func readRTCP(sender *webrtc.RTPSender, ssrc uint32, viewer *audience.Viewer) {
	b := make([]byte, maxRTCPSize)
	for {
		n, _, err := sender.Read(b)
		if err != nil {
			return
		}
		if !isCopy(b[:n], ssrc) {
			viewer.RTCP(b[:n])
		}
	}
}

// isCopy reports whether another stream passes on an RTCP packet. pion gives a report to all streams that it names.
func isCopy(b []byte, ssrc uint32) bool {
	p, _, err := packet.NextRTCP(b)
	if err != nil || p.Type != packet.TypeRR && p.Type != packet.TypeSR {
		return false
	}
	block, ok := p.Block(0)
	return ok && block.SSRC != ssrc
}

func (p *player) WriteRTP(h *rtp.Header, payload []byte) error {
	_, err := p.writer.WriteRTP(h, payload)
	return err
}

func (p *player) WriteRTCP(compound []byte) error {
	raw := rtcp.RawPacket(compound)
	return p.pc.WriteRTCP([]rtcp.Packet{&raw})
}
