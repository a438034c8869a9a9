//go:build lab && long && linux

package lab_test

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A replayer is a sender without a browser. It loops clips that Chromium has encoded, so the receiver decodes real media, while the
// sender takes almost no CPU and offers the same bitrate in a measurement as in its control.

//go:embed testdata/encode.js
var encodeScript string

// encoding is one simulcast encoding of a camera.
type encoding struct{ height, fps, bitrate, temporalLayers int }

// simulcast returns the encodings that the web client sends of a camera.
func simulcast(height int) []encoding {
	all := []encoding{{180, 24, 200_000, 3}, {360, 24, 500_000, 3}, {720, 24, 1_500_000, 3}}
	return slices.DeleteFunc(all, func(e encoding) bool { return e.height > height })
}

type encodedFrame struct {
	Data     []byte
	Key      bool
	Temporal byte
}

// clipSeconds is the length of a video clip, and therefore the longest time between two keyframes.
const clipSeconds = 8

// clips holds what was encoded, by the call of the script.
var clips sync.Map

func (c *call) encode(expression string) (frames []encodedFrame) {
	c.Helper()
	if cached, ok := clips.Load(expression); ok {
		return cached.([]encodedFrame)
	}
	if err := c.viewer.page.Eval(encodeScript+"."+expression, &frames); err != nil || len(frames) == 0 {
		c.Fatalf("%s gives %d frames: %v", expression, len(frames), err)
	}
	clips.Store(expression, frames)
	return frames
}

func (c *call) videoClip(e encoding) []encodedFrame {
	c.Helper()
	frames := c.encode(fmt.Sprintf("vp8({height: %d, fps: %d, bitrate: %d, temporalLayers: %d, seconds: %d})",
		e.height, e.fps, e.bitrate, e.temporalLayers, clipSeconds))
	bitrate := 0.0
	for _, f := range frames {
		bitrate += float64(8*len(f.Data)) / clipSeconds
	}
	c.Logf("the clip of %dp has %.0f kbit/s and a keyframe of %d bytes", e.height, bitrate/1000, len(frames[0].Data))
	if len(frames) != clipSeconds*e.fps || !frames[0].Key || math.Abs(bitrate/float64(e.bitrate)-1) > 0.1 {
		c.Fatalf("the clip has %d frames, want a keyframe first and %+v within 10 %%", len(frames), e)
	}
	return frames
}

// microphone is Opus in frames of 20 ms, with the value of its audio level extension (RFC 6464). The zero value is no microphone.
type microphone struct {
	frames []encodedFrame
	level  byte
}

const (
	voiceActivity = 0x80
	silentLevel   = 127
	audioFrame    = 20 * ms
)

// mutedMicrophone sends digital silence, as Chromium does for a disabled track.
var mutedMicrophone = microphone{[]encodedFrame{{Data: []byte{0xf8, 0xff, 0xfe}}}, silentLevel}

func (c *call) speakingMicrophone() microphone {
	c.Helper()
	return microphone{c.encode("opus()"), voiceActivity | 17}
}

// The payload types and extension ids that package participant accepts.
const (
	opusPayloadType, vp8PayloadType = 111, 100
	audioLevelID, transportCCID     = 1, 5
)

type replayer struct {
	endpoint string
	began    time.Time

	mu           sync.Mutex
	transport    *participant.Transport
	transportSeq uint16
	reports      map[uint32]*rtcp.SenderReport
}

// replay joins a sender at the senders' node, until the test ends. It subscribes to nothing.
func (c *call) replay(mic microphone, camera ...encoding) *replayer {
	c.Helper()
	cfg := participant.Config{Network: c.lab.Client(c.senders), Muted: mic.level == silentLevel}
	if mic.frames != nil {
		cfg.SSRCs.Audio = 1
	}
	var streams []*vp8Stream
	for k, e := range camera {
		s := &vp8Stream{encoding: e, ssrc: uint32(10 + k), frames: c.videoClip(e)}
		streams = append(streams, s)
		cfg.SSRCs.Video, cfg.SSRCs.RTX = append(cfg.SSRCs.Video, s.ssrc), append(cfg.SSRCs.RTX, s.ssrc+10)
	}
	cfg.OnRTCP = func(compound []byte) { requestKeyframes(streams, compound) }
	p := c.joinSynthetic(c.senders, cfg)
	c.subscribeAll(p, 0)
	if err := p.Bridge(map[string]any{"colibriClass": "ReceiverAudioSubscription", "mode": "None"}); err != nil {
		c.Fatal(err)
	}
	r := &replayer{endpoint: p.Endpoint(), began: time.Now(), transport: p.Transport(), reports: map[uint32]*rtcp.SenderReport{}}
	var sending sync.WaitGroup
	c.Cleanup(sending.Wait)
	repeat := func(interval time.Duration, send func(n int) error) {
		sending.Go(func() {
			for n := 0; c.Context().Err() == nil; n++ {
				time.Sleep(time.Until(r.began.Add(time.Duration(n) * interval)))
				if err := send(n); err != nil {
					c.Errorf("replay as %s: %v", r.endpoint, err)
					return
				}
			}
		})
	}
	if mic.frames != nil {
		repeat(audioFrame, func(n int) error { return r.sendAudio(cfg.SSRCs.Audio, mic, n) })
	}
	for _, s := range streams {
		repeat(time.Second/time.Duration(s.fps), func(n int) error { return r.sendFrame(s, n) })
	}
	return r
}

func requestKeyframes(streams []*vp8Stream, compound []byte) {
	packets, _ := rtcp.Unmarshal(compound) // a request that is missed shows as a freeze
	for _, p := range packets {
		switch p.(type) {
		case *rtcp.PictureLossIndication, *rtcp.FullIntraRequest:
			for _, s := range streams {
				if slices.Contains(p.DestinationSSRC(), s.ssrc) {
					s.keyframeRequested.Store(true)
				}
			}
		}
	}
}

func (r *replayer) sendAudio(ssrc uint32, mic microphone, n int) error {
	const clockRate = 48000
	p := &rtp.Packet{
		Header:  rtp.Header{PayloadType: opusPayloadType, SSRC: ssrc, SequenceNumber: uint16(n), Timestamp: uint32(n * clockRate / 50)},
		Payload: mic.frames[n%len(mic.frames)].Data,
	}
	return errors.Join(p.SetExtension(audioLevelID, []byte{mic.level}), r.write(p, clockRate))
}

// sendFrame paces a frame at 2.5 times the encoding's bitrate, as libwebrtc does.
func (r *replayer) sendFrame(s *vp8Stream, n int) error {
	due := time.Now()
	for _, p := range s.packetize(n) {
		time.Sleep(time.Until(due))
		if err := r.write(p, videoClockRate); err != nil {
			return err
		}
		due = due.Add(time.Duration(8*len(p.Payload)) * time.Second / time.Duration(s.bitrate*5/2))
	}
	return nil
}

// write sends a packet, and a sender report for its stream once a second.
func (r *replayer) write(p *rtp.Packet, clockRate float64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	p.Version = 2
	r.transportSeq++
	errExtension := p.SetExtension(transportCCID, binary.BigEndian.AppendUint16(nil, r.transportSeq))
	raw, err := p.Marshal()
	if err := errors.Join(errExtension, err); err != nil {
		return err
	}
	if err := r.transport.WriteRTP(raw); err != nil {
		return err
	}
	report := r.reports[p.SSRC]
	if report == nil {
		report = &rtcp.SenderReport{SSRC: p.SSRC}
		r.reports[p.SSRC] = report
	}
	report.PacketCount++
	report.OctetCount += uint32(len(p.Payload))
	const ntpSecond, ntpEpoch = 1 << 32, 2_208_988_800
	now := time.Now()
	ntp := uint64(now.Unix()+ntpEpoch)*ntpSecond + uint64(now.Nanosecond())*ntpSecond/1e9
	if ntp-report.NTPTime < ntpSecond {
		return nil
	}
	report.NTPTime, report.RTPTime = ntp, uint32(now.Sub(r.began).Seconds()*clockRate)
	if raw, err = report.Marshal(); err != nil {
		return err
	}
	return r.transport.WriteRTCP(raw)
}

const videoClockRate = 90000

// vp8Stream loops a clip, and answers a keyframe request by starting it again.
type vp8Stream struct {
	encoding
	ssrc              uint32
	frames            []encodedFrame
	keyframeRequested atomic.Bool

	next     int // index in frames
	seq      uint16
	tl0Index byte
}

// packetize returns the packets of the stream's frame n (RFC 7741).
func (s *vp8Stream) packetize(n int) (packets []*rtp.Packet) {
	const (
		maxPayload          = 1150
		minKeyframeInterval = 300 * ms // libwebrtc's
	)
	sinceKeyframe := time.Duration(s.next) * time.Second / time.Duration(s.fps)
	if s.next == len(s.frames) || sinceKeyframe >= minKeyframeInterval && s.keyframeRequested.Load() {
		s.next = 0
		s.keyframeRequested.Store(false)
	}
	frame := s.frames[s.next]
	layer := frame.Temporal << 6
	if frame.Temporal == 0 {
		s.tl0Index++
	} else if frame.Temporal == 1 || s.frames[s.next-1].Temporal == 0 {
		layer |= 0x20 // Y: the frame depends on the base layer alone
	}
	s.next++
	count := (len(frame.Data) + maxPayload - 1) / maxPayload
	for k := range count {
		descriptor := []byte{0x80, 0xe0, 0x80 | byte(n>>8), byte(n), s.tl0Index, layer}
		if k == 0 {
			descriptor[0] |= 0x10 // S
		}
		s.seq++
		packets = append(packets, &rtp.Packet{
			Header: rtp.Header{
				PayloadType: vp8PayloadType, SSRC: s.ssrc, SequenceNumber: s.seq, Timestamp: uint32(n * videoClockRate / s.fps), Marker: k == count-1,
			},
			Payload: append(descriptor, frame.Data[k*len(frame.Data)/count:(k+1)*len(frame.Data)/count]...),
		})
	}
	return packets
}
