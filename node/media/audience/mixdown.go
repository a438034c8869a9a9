package audience

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/mix"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	mixDelay       = 200 * time.Millisecond
	maxRepairDelay = 200 * time.Millisecond
	frameDuration  = 20 * time.Millisecond
	reportInterval = time.Second
	// maxLatency bounds the time between capture and arrival that a sender's reports may claim.
	maxLatency = 2500 * time.Millisecond
	// latencySmoothing is the number of packets over which the latency is averaged.
	latencySmoothing = 16
)

var opusFormat, _ = findFormat(roomFormats, sfu.Opus)

// mixdown turns the microphones into one RTP stream. They are placed by their arrival and not by their sender reports,
// by which an encoder's audio may be older than the delay of the mix.
type mixdown struct {
	start      time.Time
	mixer      mix.Mixer
	slots      *[]sfu.Mapping
	inputs     map[uint32]*microphone
	frames     int64
	octets     uint32
	latency    time.Duration // of the microphone that was last on stage
	reportedAt time.Time
	header     packet.Header
}

type microphone struct {
	source   room.SourceName
	voice    *mix.Voice
	reportAt time.Time // when reportTS was captured; zero without a sender report
	reportTS uint32
	latency  time.Duration // from capture to arrival
}

func newMixdown(now time.Time) *mixdown { return &mixdown{start: now} }

func (m *mixdown) setSlots(slots *[]sfu.Mapping) {
	if slots == m.slots {
		return
	}
	former := m.inputs
	m.slots = slots
	m.inputs = make(map[uint32]*microphone, len(*slots))
	for _, s := range *slots {
		if in := former[s.SSRC]; in != nil && in.source == s.Source {
			m.inputs[s.SSRC] = in
			delete(former, s.SSRC)
		} else {
			m.inputs[s.SSRC] = &microphone{source: s.Source, voice: m.mixer.Add()}
			m.inputs[s.SSRC].voice.MaxDelay = maxRepairDelay
		}
	}
	for _, in := range former {
		in.voice.Close(0)
	}
}

func (m *mixdown) push(now time.Time, b []byte) {
	if isRTCP(b) {
		eachRTCP(b, func(p packet.RTCP) {
			if ssrc, _, ts, ok := p.SenderInfo(); ok && m.inputs[ssrc] != nil {
				// the SFU reports the present
				m.inputs[ssrc].reportAt = now
				m.inputs[ssrc].reportTS = ts
			}
		})
		return
	}
	h := &m.header
	if packet.Parse(b, roomExtensions, h) != nil || m.inputs[h.SSRC] == nil {
		return
	}
	in := m.inputs[h.SSRC]
	in.voice.Push(now.Sub(m.start), h, b)
	if in.reportAt.IsZero() || in.voice.IsLate(h.Seq) || h.PaddingOnly() {
		return
	}
	captured := in.reportAt.Add(time.Duration(int32(h.TS-in.reportTS)) * time.Second / opus.Rate)
	if latency := now.Sub(captured); latency.Abs() < maxLatency {
		in.latency += (latency - in.latency) / latencySmoothing
	}
}

// tick emits the packets and sender reports that are due.
func (m *mixdown) tick(now time.Time, onStage room.EndpointID, emit func([]byte)) {
	elapsed := now.Sub(m.start)
	for ; time.Duration(m.frames+1)*frameDuration+mixDelay <= elapsed; m.frames++ {
		payload := m.mixer.Next()
		m.octets += uint32(len(payload))
		h := packet.Header{PayloadType: opusFormat.PayloadType, SSRC: mixSSRC, Seq: uint16(m.frames), TS: ticks(time.Duration(m.frames)*frameDuration, opus.Rate)}
		emit(newPacket(&h, payload))
	}
	if now.Sub(m.reportedAt) < reportInterval {
		return
	}
	m.reportedAt = now
	for _, in := range m.inputs {
		if in.source.Endpoint() == onStage && !in.reportAt.IsZero() {
			m.latency = in.latency + in.voice.Delay()
		}
	}
	emit(packet.AppendSR(nil, mixSSRC, packet.NTP(m.start.Add(elapsed)), ticks(elapsed+m.latency, opus.Rate), uint32(m.frames), m.octets, StreamID))
}

// ticks converts a duration to an RTP clock whose rate is a multiple of 1000.
func ticks(d time.Duration, rate int64) uint32 {
	return uint32(d.Microseconds() * (rate / 1000) / 1000)
}
