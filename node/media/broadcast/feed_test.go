package broadcast

import (
	"context"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
)

type player struct {
	*audience.Viewer
	shown atomic.Int32 // the last byte of the latest video packet
	heard atomic.Bool
}

func (*player) WriteRTCP([]byte) error { return nil }

func (p *player) WriteRTP(h *rtp.Header, payload []byte) error {
	if h.SSRC == 8 && len(payload) > 20 {
		p.heard.Store(true)
	}
	if h.SSRC == 9 && !h.Padding {
		p.shown.Store(int32(payload[len(payload)-1]))
	}
	return nil
}

func (r *rig) watch(a *Admission) *player {
	p := new(player)
	var err error
	p.Viewer, err = a.Audience().Add(p, audience.Formats{
		Audio: audience.Stream{SSRC: 8, Formats: []sfu.Format{{PayloadType: 111, Codec: sfu.Opus}}},
		Video: audience.Stream{SSRC: 9, Formats: []sfu.Format{{PayloadType: 100, Codec: sfu.VP8}}},
	})
	r.equal("error", err, nil)
	return p
}

// addCamera returns a function that sends a VP8 keyframe, which ends in the SSRC.
func (r *rig) addCamera(id room.EndpointID, ssrc byte) func() {
	sources := []room.Source{{Name: room.SourceName(id + "-v0"), VideoType: room.Camera, Encodings: []room.Encoding{{SSRC: uint32(ssrc)}}}}
	r.Replica.Put(time.Now(), room.Occupant{Endpoint: id, Sources: sources, Presence: []byte(`<nick xmlns="http://jabber.org/protocol/nick">Ada</nick>`)})
	media := r.SFU.JoinRemote(time.Now(), id, r)
	r.ApplySFU(time.Now(), r.SFU.SetSources(time.Now(), id, sources))
	extension := packet.NewRelayExtension(0).WithPerEncoding().WithVideo(true, &packet.Descriptor{})
	var seq byte
	return func() {
		seq++
		frame := []byte{0x80, 0x80 | 100, 0, seq, 0, seq, 0, 0, 0, 0, 0, ssrc, 0x10, 0x10, 0, 0, 0x9d, 1, 0x2a, 64, 1, 180, 0, ssrc}
		media.RTP("b", sources[0].Name, 0, packet.AppendWithRelayExtension(nil, frame, extension), time.Now())
	}
}

func TestFeedSubscribesToAllLayersOfTheStage(t *testing.T) {
	run(t, func(r *rig) {
		all := []int{2160, 1620, 1080, 810, 540, 360, 180, 1} // the SFU asks another node for eight at most
		wantHeights := func(want ...[]int) {
			r.t.Helper()
			r.equal("heights", [][]int{r.heights["00000001-v0"], r.heights["00000002-v0"]}, want)
		}
		first, second := r.addCamera("00000001", 1), r.addCamera("00000002", 2)
		a := r.admit(Viewer{}, nil)
		wantHeights(all, nil)
		p := r.watch(a)
		play := func(send func(), frames int, want int32) {
			r.t.Helper()
			for range frames {
				send()
				r.tick(200 * time.Millisecond)
			}
			r.equal("camera shown", p.shown.Load(), want)
		}
		play(first, 5, 1)
		r.Speaker = "00000002"
		play(first, 2, 1)
		wantHeights(all, all)
		play(second, 12, 2)
		wantHeights(nil, all)

		r.keyframeRequests.Store(0)
		r.tick(600 * time.Millisecond)
		p.RTCP(packet.AppendPLI(nil, 0, 9))
		r.tick(200 * time.Millisecond)
		r.equal("keyframe requests", r.keyframeRequests.Load(), int32(1))
		p.Leave()
		r.tick(100 * time.Millisecond)
		r.equal("stages without a viewer", len(r.feed.stages), 0)
		a.Release()
		r.tick(0)
		wantHeights(nil, nil)
	})
}

func TestViewersHearTheMicrophones(t *testing.T) {
	run(t, func(r *rig) {
		p, media := r.watch(r.admit(Viewer{}, nil)), r.SFU.JoinRemote(time.Now(), "00000001", r)
		r.ApplySFU(time.Now(), r.SFU.SetSources(time.Now(), "00000001", []room.Source{{Name: "00000001-a0", Encodings: []room.Encoding{{SSRC: 1}}}}))
		r.tick(300 * time.Millisecond)
		r.equal("heard", p.heard.Load(), false)
		for n := range uint16(20) {
			noise := append([]byte{0x80, sfu.AudioPayloadType, 12: 0xf8}, strings.Repeat("noise", 12)...)
			packet.Patch(noise, n, 960*uint32(n), 1)
			media.RTP("b", "00000001-a0", 0, noise, time.Now())
			r.tick(20 * time.Millisecond)
		}
		r.equal("heard", p.heard.Load(), true)
	})
}

type textConn struct {
	in     chan string
	stages []string
}

func (c *textConn) Read(b []byte) (int, error) {
	if message, ok := <-c.in; ok {
		return copy(b, message), nil
	}
	return 0, io.EOF
}

func (c *textConn) Write(_ context.Context, b []byte) error {
	if strings.Contains(string(b), `"stage"`) {
		c.stages = append(c.stages, string(b))
	}
	return nil
}

func TestTextChannelHasTheStageAndTheLoginUntilTheAdmissionEnds(t *testing.T) {
	run(t, func(r *rig) {
		a, conn, ended := r.admit(Viewer{Person: "bob"}, nil), &textConn{in: make(chan string)}, make(chan struct{})
		defer close(conn.in)
		go func() {
			defer close(ended)
			a.ServeChannel(conn)
		}()
		conn.in <- `{"type":"hello","token":"0123456789abcdef"}`
		conn.in <- `{"type":"ask","ref":"1","text":"Why?"}`
		r.tick(0)
		r.addCamera("00000001", 1)
		r.tick(500 * time.Millisecond)
		a.Release()
		r.tick(0)
		<-ended
		r.equal("stages", conn.stages, []string{
			`{"captions":false,"speaker":"","title":"","type":"stage","video":false}`,
			`{"captions":false,"speaker":"Ada","title":"","type":"stage","video":true}`,
		})
		r.equal("asker", questions.All(r.Replica.Values())[0].User, "user-bob")
		r.equal("time until the view is dropped", time.Until(r.cfg.Relay.Next(time.Now())), 500*time.Millisecond)
	})
}
