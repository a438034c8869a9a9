//go:build lab && long && linux

package lab_test

import (
	"context"
	_ "embed"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

//go:embed testdata/faces.js
var facesScript string

const faceFPS = 15

// faceLayers are the web client's simulcast layers with their bitrate limits.
var faceLayers = [...]struct{ height, bitrate int }{{180, 200_000}, {360, 500_000}, {720, 1_500_000}}

// clip holds the VP8 frames of each layer. The first frame is a keyframe.
type clip [len(faceLayers)][][]byte

// encodeFace has a browser encode a clip of four seconds.
func (m *mesh) encodeFace(page *lab.Page, hue int) (c clip) {
	m.Helper()
	for i, l := range faceLayers {
		call := fmt.Sprintf("(%s)({hue: %d, height: %d, bitrate: %d, frames: %d, fps: %d})", facesScript, hue, l.height, l.bitrate, 4*faceFPS, faceFPS)
		if err := page.Eval(call, &c[i]); err != nil {
			m.Fatal(err)
		}
	}
	return c
}

// face is a client without a browser that sends a clip. Like a browser, it sends only the layers that the node asks for.
type face struct {
	*participant.Participant
	maxHeight atomic.Int64
	keyframe  atomic.Bool
	twccSeq   atomic.Uint32
}

const faceAudioSSRC, faceVideoSSRC = 1, 10

// joinFace adds a camera, and a microphone that speaks without a pause if speaks is set.
func (m *mesh) joinFace(region, name string, c clip, speaks bool) *face {
	m.Helper()
	f := &face{}
	f.maxHeight.Store(int64(faceLayers[0].height))
	f.Participant = m.joinSynthetic(region, participant.Config{
		Name: name, OnBridge: f.onBridge, OnRTCP: f.onRTCP,
		SSRCs: participant.SSRCs{Audio: faceAudioSSRC, Video: []uint32{faceVideoSSRC, faceVideoSSRC + 1, faceVideoSSRC + 2}, RTX: []uint32{20, 21, 22}},
	})
	m.subscribeAll(f.Participant, 0)
	f.SendPresence(fmt.Sprintf(`{"%[1]s-a0":{"muted":%[2]t},"%[1]s-v0":{"muted":false}}`, f.Endpoint(), !speaks))
	if err := f.Bridge(map[string]any{"colibriClass": "ReceiverAudioSubscription", "all": false}); err != nil {
		m.Fatal(err)
	}
	var sending sync.WaitGroup
	m.Cleanup(sending.Wait)
	sending.Go(func() { f.sendVideo(m.Context(), c) })
	if speaks {
		sending.Go(func() { f.sendAudio(m.Context()) })
	}
	return f
}

func (f *face) onBridge(raw []byte) {
	var message struct {
		ColibriClass, SourceName string
		MaxHeight                int64
	}
	if json.Unmarshal(raw, &message) == nil && message.ColibriClass == "SenderSourceConstraints" && strings.HasSuffix(message.SourceName, "-v0") {
		f.maxHeight.Store(message.MaxHeight)
		f.keyframe.Store(true)
	}
}

func (f *face) onRTCP(compound []byte) {
	packets, _ := rtcp.Unmarshal(compound) // malformed feedback requests nothing
	for _, p := range packets {
		if _, ok := p.(*rtcp.PictureLossIndication); ok {
			f.keyframe.Store(true)
		}
	}
}

func (f *face) sendVideo(ctx context.Context, c clip) {
	var packetizers [len(faceLayers)]rtp.Packetizer
	for i := range packetizers {
		packetizers[i] = rtp.NewPacketizer(1180, 100, faceVideoSSRC+uint32(i), &codecs.VP8Payloader{EnablePictureID: true}, rtp.NewFixedSequencer(1), 90000)
	}
	for frame := 0; ctx.Err() == nil; frame++ {
		// All faces send at the same instants. A browser without a GPU then redraws its page once for all of them.
		time.Sleep(time.Until(time.Now().Truncate(time.Second / faceFPS).Add(time.Second / faceFPS)))
		if f.keyframe.Swap(false) {
			frame = 0
		}
		for i, l := range faceLayers {
			if int64(l.height) > f.maxHeight.Load() {
				packetizers[i].SkipSamples(90000 / faceFPS)
				continue
			}
			for _, p := range packetizers[i].Packetize(c[i][frame%len(c[i])], 90000/faceFPS) {
				f.send(p)
			}
		}
	}
}

// sendAudio sends Opus packets of the size that bandwidth planning assumes.
func (f *face) sendAudio(ctx context.Context) {
	p := &rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 111, SSRC: faceAudioSSRC}, Payload: make([]byte, 90)}
	p.Payload[0] = 0xf8 // one fullband frame of 20 ms
	for ticks := time.Tick(20 * ms); ctx.Err() == nil; <-ticks {
		p.SequenceNumber++
		p.Timestamp += 960
		_ = p.SetExtension(1, []byte{0x80 | byte(30+rand.IntN(4))}) // the audio level; the id and the length are valid
		f.send(p)
	}
}

func (f *face) send(p *rtp.Packet) {
	// The node replaces this number but adds none, so its bandwidth estimator would not see a packet without it.
	_ = p.SetExtension(5, binary.BigEndian.AppendUint16(nil, uint16(f.twccSeq.Add(1))))
	if raw, err := p.Marshal(); err == nil {
		_ = f.Transport().WriteRTP(raw) // the viewer's tiles show a failure
	}
}
