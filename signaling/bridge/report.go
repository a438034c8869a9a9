package bridge

import "time"

// MaxReportInterval bounds every duration of a [Report].
const MaxReportInterval = time.Minute

// maxReportCount bounds the counts of a [Report], so that sums of reports do not overflow.
const maxReportCount = 1 << 28

// Report is what Atoll's page saw since its last report. What a browser does not measure is zero. The page sends an empty
// report whenever its channel opens, and the node answers that one with [Session].
type Report struct {
	Interval time.Duration
	// Lag is how late the page's timers typically ran while it was visible.
	Lag time.Duration
	// CPULimited and BandwidthLimited are the times in which the encoder lowered the quality for that reason.
	CPULimited, BandwidthLimited time.Duration
	// Frozen is the time in which the worst received video stood still.
	Frozen time.Duration

	// Frames counts the video frames received, of which DroppedFrames were not shown although no packet was missing.
	Frames, DroppedFrames, Freezes int
	// Samples counts the audio samples played, of which the browser made up ConcealedSamples.
	Samples, ConcealedSamples int
}

// Session tells Atoll's page the ID by which an operator finds its session.
type Session struct{ ID string }

type reportJSON struct {
	Class            string `json:"colibriClass"`
	Interval         number `json:"interval_ms,omitempty"`
	Lag              number `json:"lag_ms,omitempty"`
	CPULimited       number `json:"cpu_limited_ms,omitempty"`
	BandwidthLimited number `json:"bandwidth_limited_ms,omitempty"`
	Frozen           number `json:"frozen_ms,omitempty"`
	Frames           number `json:"frames,omitempty"`
	DroppedFrames    number `json:"dropped_frames,omitempty"`
	Freezes          number `json:"freezes,omitempty"`
	Samples          number `json:"samples,omitempty"`
	ConcealedSamples number `json:"concealed_samples,omitempty"`
}

// decodeReport clamps what the client claims: nothing is negative, and no part exceeds its whole.
func decodeReport(w *reportJSON) (Message, error) {
	count := func(n number, limit int) int { return min(max(n.int(), 0), limit) }
	duration := func(ms number, limit time.Duration) time.Duration {
		return time.Duration(count(ms, int(limit.Milliseconds()))) * time.Millisecond
	}
	r := Report{
		Interval: duration(w.Interval, MaxReportInterval),
		Frames:   count(w.Frames, maxReportCount), Samples: count(w.Samples, maxReportCount),
	}
	r.Lag = duration(w.Lag, r.Interval)
	r.Frozen = duration(w.Frozen, r.Interval)
	r.CPULimited = duration(w.CPULimited, r.Interval)
	r.BandwidthLimited = duration(w.BandwidthLimited, r.Interval)
	r.DroppedFrames = count(w.DroppedFrames, r.Frames)
	r.Freezes = count(w.Freezes, r.Frames)
	r.ConcealedSamples = count(w.ConcealedSamples, r.Samples)
	return r, nil
}

func (m Report) wire() any {
	ms := func(d time.Duration) number { return number(d.Milliseconds()) }
	return reportJSON{
		Class: "AtollReport", Interval: ms(m.Interval), Lag: ms(m.Lag),
		CPULimited: ms(m.CPULimited), BandwidthLimited: ms(m.BandwidthLimited), Frozen: ms(m.Frozen),
		Frames: number(m.Frames), DroppedFrames: number(m.DroppedFrames), Freezes: number(m.Freezes),
		Samples: number(m.Samples), ConcealedSamples: number(m.ConcealedSamples),
	}
}

func (m Session) wire() any {
	return struct {
		Class string `json:"colibriClass"`
		ID    string `json:"id"`
	}{"AtollSession", m.ID}
}
