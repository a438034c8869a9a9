package congestion

import "time"

// Report is what the receiver saw during some time.
type Report struct {
	Duration time.Duration
	Packets  int           // sent for the first time
	Lost     int           // of these; negative when packets that counted as lost arrived after all
	Bytes    int           // that arrived, with repair and headers
	MinDelay time.Duration // one-way, plus the unknown offset between the two clocks
}

func (r *Report) add(other Report) {
	if other.Packets > 0 && (r.Packets == 0 || other.MinDelay < r.MinDelay) {
		r.MinDelay = other.MinDelay
	}
	r.Duration += other.Duration
	r.Packets += other.Packets
	r.Lost += other.Lost
	r.Bytes += other.Bytes
}

func (r *Report) bitrate() float64 { return 8 * float64(r.Bytes) / r.Duration.Seconds() }

func (r *Report) loss() float64 { return float64(r.Lost) / float64(r.Packets) }
