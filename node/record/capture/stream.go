package capture

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	// startPatience is how long a stream is tried that its server has never taken. Further nodes get what is left of it.
	startPatience = 15 * time.Second
	// replaceAfter is how long a node reconnects before another may try, whose way to the server may work. It falls
	// between two attempts, when the former would have proved itself.
	replaceAfter = 22 * time.Second
	// maxInterruption ends a stream.
	maxInterruption = 10 * time.Minute
)

// failureCauses tell the host what to check.
var failureCauses = map[wire.StreamState]string{wire.StreamRefused: recording.CauseRefused, wire.StreamUnreachable: recording.CauseUnreachable}

// delivery is how this node's stream does.
type delivery struct {
	state wire.StreamState
	since time.Time
}

func (d *delivery) note(now time.Time, state wire.StreamState) {
	if state != 0 && state != d.state {
		d.state, d.since = state, now
	}
}

func (d *delivery) hasGivenUp() bool { return d.state >= wire.StreamRefused }

func (d *delivery) isStuck(now time.Time) bool {
	return d.state == wire.StreamInterrupted && now.Sub(d.since) >= replaceAfter
}

func (rs *Recordings) streamOptions(now time.Time, r *modeState) rtmp.Options {
	return rtmp.Options{Proven: r.Proven, StartTimeout: startPatience - interruption(now, r.Session), Log: rs.Log.With("recording", r.ID)}
}

func interruption(now time.Time, r recording.Session) time.Duration {
	if r.Interrupted == 0 {
		return 0
	}
	return now.Sub(time.UnixMilli(r.Interrupted))
}

// withReport returns a recording with what its node has said of the stream.
func withReport(now time.Time, r recording.Session, state wire.StreamState) recording.Session {
	if state == wire.StreamLive {
		r.Proven, r.Interrupted = true, 0
	} else if state != 0 && r.Interrupted == 0 {
		r.Interrupted = now.UnixMilli()
	}
	return r
}
