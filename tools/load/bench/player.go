package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// keyframeRetry is how often a player asks for a keyframe while it gets video that it cannot decode.
const keyframeRetry = 500 * time.Millisecond

// playerSection is the part of a media section that audio and video share. The extension's ID is the one that [subscriber] reads.
const playerSection = `c=IN IP4 0.0.0.0
a=ice-ufrag:%[1]s
a=ice-pwd:%[2]s
a=fingerprint:sha-256 %[3]s
a=setup:active
a=recvonly
a=rtcp-mux
a=extmap:5 http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01
`

const playerOffer = `v=0
o=- 1 1 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0 1
m=audio 9 UDP/TLS/RTP/SAVPF 111
` + playerSection + `a=mid:0
a=rtpmap:111 opus/48000/2
a=rtcp-fb:111 transport-cc
m=video 9 UDP/TLS/RTP/SAVPF 100 96
` + playerSection + `a=mid:1
a=rtpmap:100 VP8/90000
a=rtcp-fb:100 nack
a=rtcp-fb:100 nack pli
a=rtcp-fb:100 transport-cc
a=rtpmap:96 rtx/90000
a=fmtp:96 apt=100
`

// player is a WHEP viewer. It sends a browser's feedback, but no NACKs.
type player struct {
	*subscriber
	video         atomic.Uint32 // SSRC
	frames, audio atomic.Int64  // packets that end a frame, and packets of audio
	shown         chan time.Time

	mu      sync.Mutex
	inKey   bool   // all packets so far of a keyframe of the stage have come
	nextSeq uint16 // of that keyframe
}

func newPlayer(pool *udppool.Pool) (p *player, err error) {
	p = &player{subscriber: newSubscriber(true), shown: make(chan time.Time, 1)}
	p.to, err = participant.NewTransportOn(pool, p.onRTP, nil)
	return p, err
}

func (p *player) onRTP(h *rtp.Header, packet []byte, arrived time.Time) {
	p.RTP(h, packet, arrived)
	switch h.PayloadType {
	case payloadOpus:
		p.audio.Add(1)
	case payloadVP8:
		p.video.Store(h.SSRC)
		if h.Marker {
			p.frames.Add(1)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.inKey = beginsStageKeyframe(packet) || p.inKey && h.SequenceNumber == p.nextSeq
		p.nextSeq = h.SequenceNumber + 1
		if p.inKey && h.Marker {
			p.inKey = false
			select {
			case p.shown <- arrived:
			default:
			}
		}
	}
}

// beginsStageKeyframe tells the sender's keyframes by their height from the dark frame with which a node fills in (RFC 6386 9.1).
func beginsStageKeyframe(raw []byte) bool {
	var packet rtp.Packet
	var vp8 codecs.VP8Packet
	if packet.Unmarshal(raw) != nil {
		return false
	}
	frame, err := vp8.Unmarshal(packet.Payload)
	return err == nil && vp8.S == 1 && len(frame) >= 10 && frame[0]&1 == 0 && binary.LittleEndian.Uint16(frame[8:]) == stageHeight
}

// connect posts the offer, and runs ICE and DTLS.
func (p *player) connect(ctx context.Context, endpoint string) error {
	ufrag, pwd, fingerprint, err := p.to.Local()
	if err != nil {
		return err
	}
	offer := strings.ReplaceAll(fmt.Sprintf(playerOffer, ufrag, pwd, fingerprint), "\n", "\r\n")
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(offer))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/sdp")
	request.Close = true // every viewer has a connection of its own
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if response.StatusCode != http.StatusCreated {
		return fmt.Errorf("post the offer: %s: %s", response.Status, answer)
	}
	remote := participant.Remote{Controlled: true}
	for line := range strings.Lines(string(answer)) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":"); name {
		case "a=ice-ufrag":
			remote.Ufrag = value
		case "a=ice-pwd":
			remote.Pwd = value
		case "a=fingerprint":
			_, remote.Fingerprint, _ = strings.Cut(value, " ")
		case "a=candidate":
			remote.Candidates = append(remote.Candidates, value)
		}
	}
	return p.to.Connect(ctx, remote)
}

// awaitFrame returns when the first whole keyframe of the stage arrived.
func (p *player) awaitFrame(ctx context.Context) (time.Time, error) {
	retry := time.NewTicker(keyframeRetry)
	defer retry.Stop()
	for {
		select {
		case at := <-p.shown:
			return at, nil
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("wait for the first frame: %w", ctx.Err())
		case <-retry.C:
		}
		if ssrc := p.video.Load(); ssrc != 0 {
			if raw, err := (&rtcp.PictureLossIndication{SenderSSRC: 1, MediaSSRC: ssrc}).Marshal(); err == nil {
				_ = p.to.WriteRTCP(raw) // a closed socket shows as loss
			}
		}
	}
}
