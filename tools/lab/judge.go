package lab

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// Report is the media that a page played during a measurement.
type Report struct {
	Videos []Video   `json:"videos"` // one per <video>
	Audios []Audio   `json:"sounds"` // one per <audio> or <video> with an audio track
	Stats  []Streams `json:"stats"`  // of all peer connections, at the start and every second
}

// Streams is a snapshot of WebRTC statistics.
type Streams struct {
	Inbound  []Inbound  `json:"inbound"`
	Outbound []Outbound `json:"outbound"`
}

// Concealed returns the share of the worst audio stream that the browser concealed since an earlier moment. With fewer than want
// streams that played anything, it is 1.
func (s Streams) Concealed(since Streams, want int) (worst float64) {
	for _, now := range s.Inbound {
		at := slices.IndexFunc(since.Inbound, func(i Inbound) bool { return i.SSRC == now.SSRC })
		if now.Kind != "audio" || at < 0 || now.Samples <= since.Inbound[at].Samples {
			continue
		}
		was := since.Inbound[at]
		worst = max(worst, float64(now.Concealed-was.Concealed)/float64(now.Samples-was.Samples))
		want--
	}
	if want > 0 {
		return 1
	}
	return worst
}

// Video is what one <video> element showed.
type Video struct {
	Endpoint string     `json:"endpoint"` // data-endpoint, or data-screen, of the nearest element around it
	Label    string     `json:"label"`    // the text of that element
	Screen   bool       `json:"screen"`   // the element has data-screen: it shows a shared screen
	Remote   bool       `json:"remote"`   // shows what a peer connection receives
	Track    string     `json:"track"`
	Width    int        `json:"width"`
	Height   int        `json:"height"`
	Paused   bool       `json:"paused"`
	Samples  [][2]int64 `json:"samples"` // per sampled frame, about 12 per second for remote video: the strip (-1 if unreadable) and the wall clock in ms
	Mean     [3]uint8   `json:"colour"`  // of the flat area in the last sample

	// Decoded holds the frames decoded in each second. Received is the frame rate that arrived, whether decoded or not.
	// Last holds the final statistics.
	Decoded  []float64 `json:"-"`
	Received float64   `json:"-"`
	Last     Inbound   `json:"-"`
}

// Audio is the audio of one media element.
type Audio struct {
	Endpoint string         `json:"endpoint"`
	Label    string         `json:"label"`
	Remote   bool           `json:"remote"`
	Track    string         `json:"track"`
	Playing  bool           `json:"playing"` // neither paused nor muted
	Spectra  [][][2]float64 `json:"reads"`   // four per second: spectral peaks in Hz and dB, strongest first
}

// Inbound holds the inbound-rtp statistics of a stream. Counters that a browser lacks are 0.
type Inbound struct {
	Kind            string  `json:"kind"`
	Codec           string  `json:"codec"` // VP8, opus, ...
	SSRC            uint32  `json:"ssrc"`
	Track           string  `json:"trackIdentifier"`
	Timestamp       float64 `json:"timestamp"` // ms
	PacketsReceived int     `json:"packetsReceived"`
	PacketsLost     int     `json:"packetsLost"`
	BytesReceived   int     `json:"bytesReceived"`
	RTXBytes        int     `json:"retransmittedBytesReceived"` // included in BytesReceived
	FramesReceived  int     `json:"framesReceived"`
	FramesDecoded   int     `json:"framesDecoded"`
	KeyFrames       int     `json:"keyFramesDecoded"`
	Dropped         int     `json:"framesDropped"`
	Freezes         int     `json:"freezeCount"`
	FreezeSeconds   float64 `json:"totalFreezesDuration"`
	PLIs            int     `json:"pliCount"`
	NACKs           int     `json:"nackCount"`
	BufferSeconds   float64 `json:"jitterBufferDelay"` // summed over BufferCount
	BufferCount     int     `json:"jitterBufferEmittedCount"`
	Concealed       int     `json:"concealedSamples"`
	Samples         int     `json:"totalSamplesReceived"`
	Width           int     `json:"frameWidth"`
	Height          int     `json:"frameHeight"`
}

// Outbound is an RTP stream that a connection sends.
type Outbound struct {
	Kind          string  `json:"kind"`
	Codec         string  `json:"codec"`
	SSRC          uint32  `json:"ssrc"`
	Timestamp     float64 `json:"timestamp"` // ms
	Active        bool    `json:"active"`
	PacketsSent   int     `json:"packetsSent"`
	BytesSent     int     `json:"bytesSent"`
	FramesEncoded int     `json:"framesEncoded"`
	KeyFrames     int     `json:"keyFramesEncoded"`
	PLIs          int     `json:"pliCount"`
	NACKs         int     `json:"nackCount"`
	Retransmitted int     `json:"retransmittedPacketsSent"`
	Width         int     `json:"frameWidth"`
	Height        int     `json:"frameHeight"`
	Target        float64 `json:"targetBitrate"`            // encoder target in bit/s
	Estimate      float64 `json:"availableOutgoingBitrate"` // send-side bandwidth estimate in bit/s
	Limitation    string  `json:"qualityLimitationReason"`  // none, cpu, bandwidth, other
	Scalability   string  `json:"scalabilityMode"`
}

// attachStats computes each video's frame rates from the statistics.
func (r *Report) attachStats() {
	for k := range r.Videos {
		v := &r.Videos[k]
		var last, before Inbound
		received, ms := 0, 0.
		for n, second := range r.Stats {
			at := slices.IndexFunc(second.Inbound, func(i Inbound) bool { return i.Kind == "video" && i.Track == v.Track })
			if at < 0 {
				last, before = Inbound{}, Inbound{}
				continue
			}
			now := second.Inbound[at]
			v.Last = now
			if before.Timestamp > 0 && now.SSRC == before.SSRC && now.FramesReceived >= before.FramesReceived { // otherwise the counters have restarted
				received += now.FramesReceived - before.FramesReceived
				ms += now.Timestamp - before.Timestamp
			}
			before = now
			// Skip intervals below half a second, as the last may be: they are too noisy.
			if span := now.Timestamp - last.Timestamp; n > 0 && last.Timestamp > 0 && span > 500 {
				v.Decoded = append(v.Decoded, float64(now.FramesDecoded-last.FramesDecoded)*1000/span)
			} else if last.Timestamp > 0 {
				continue
			}
			last = now
		}
		if ms > 0 {
			v.Received = float64(received) * 1000 / ms
		}
	}
}

// SentFPS returns the highest encoded frame rate of any stream. Streams younger than a second are ignored.
func (r Report) SentFPS() (fps float64) {
	first := map[uint32]Outbound{}
	for k, second := range r.Stats {
		for _, o := range second.Outbound {
			if _, ok := first[o.SSRC]; !ok {
				first[o.SSRC] = o
			}
			ms, frames := o.Timestamp-first[o.SSRC].Timestamp, o.FramesEncoded-first[o.SSRC].FramesEncoded
			if k == len(r.Stats)-1 && o.Kind == "video" && ms > 900 {
				fps = max(fps, float64(frames)*1000/ms/o.spatialLayers())
			}
		}
	}
	return fps
}

// spatialLayers returns how many frames Chromium counts per captured frame: one per spatial layer of a mode like
// L3T3_KEY (WebRTC SVC 5).
func (o Outbound) spatialLayers() float64 {
	if len(o.Scalability) > 1 && o.Scalability[0] == 'L' && '1' <= o.Scalability[1] && o.Scalability[1] <= '9' {
		return float64(o.Scalability[1] - '0')
	}
	return 1
}

// Remote returns the received videos.
func (r Report) Remote() (videos []Video) {
	for _, v := range r.Videos {
		if v.Remote {
			videos = append(videos, v)
		}
	}
	return videos
}

// Identity returns the participant that most sampled frames encode, and their share of all samples. Without frames the share is 0.
func (v Video) Identity() (participant uint8, share float64) {
	votes := map[uint8]int{}
	for _, s := range v.Samples {
		if s[0] >= 0 {
			p, _ := picture.Participant(uint16(s[0]))
			votes[p]++
		}
	}
	for p, n := range votes {
		if s := float64(n) / float64(len(v.Samples)); s > share || s == share && p < participant {
			participant, share = p, s
		}
	}
	return participant, share
}

// Colour returns the candidate whose colour the video has.
func (v Video) Colour(candidates ...uint8) (participant uint8, ok bool) {
	return picture.Nearest(picture.RGB{R: v.Mean[0], G: v.Mean[1], B: v.Mean[2]}, candidates...)
}

// Latency returns the median glass-to-glass latency, or false if fewer than 30 strips were read. It needs video with [Media].Clock.
func (v Video) Latency() (latency time.Duration, ok bool) {
	var ages []time.Duration
	for _, s := range v.Samples {
		if s[0] >= 0 {
			ages = append(ages, picture.Age(uint16(s[0]), s[1]))
		}
	}
	if len(ages) < 30 {
		return 0, false
	}
	return median(ages), true
}

// Gap returns the longest freeze between from and to. Its resolution is the sampling interval of about 100 ms.
func (v Video) Gap(from, to time.Time) time.Duration {
	last, gap := from.UnixMilli(), int64(0)
	for _, s := range v.Samples {
		if at := s[1]; at > last && at < to.UnixMilli() {
			gap, last = max(gap, at-last), at
		}
	}
	return time.Duration(max(gap, to.UnixMilli()-last)) * time.Millisecond
}

// FPS returns the median of the decoded frames per second, or 0.
func (v Video) FPS() float64 { return median(v.Decoded) }

// Hears reports whether the audio has a participant's tone: in most spectra, within 15 Hz and within 20 dB of the strongest peak.
func (s Audio) Hears(participant uint8) bool {
	heard := 0
	for _, peaks := range s.Spectra {
		if slices.ContainsFunc(peaks, func(p [2]float64) bool {
			return math.Abs(p[0]-picture.Tone(participant)) < 15 && p[1] > peaks[0][1]-20
		}) {
			heard++
		}
	}
	return 2*heard > len(s.Spectra)
}

func median[V cmp.Ordered](values []V) V {
	if len(values) == 0 {
		var none V
		return none
	}
	sorted := slices.Sorted(slices.Values(values))
	return sorted[len(sorted)/2]
}
