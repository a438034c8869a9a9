package capture

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	// connectTimeout bounds the attempts until the RTMP server first accepts the stream.
	// Further nodes get what is left of it.
	connectTimeout = 15 * time.Second
	// replaceAfter is how long a node reconnects before another may try, whose way to the server may work. It falls
	// between two attempts, when the former would have proved itself.
	replaceAfter = 22 * time.Second
	// maxInterruption ends a stream.
	maxInterruption = 10 * time.Minute
)

// failureCauses tell the host what to check.
var failureCauses = map[wire.StreamState]string{wire.StreamRefused: recording.CauseRefused, wire.StreamUnreachable: recording.CauseUnreachable}

// streamStatus is the state of this node's RTMP connection, and when it last changed.
type streamStatus struct {
	state wire.StreamState
	since time.Time
}

func (s *streamStatus) note(now time.Time, state wire.StreamState) {
	if state != 0 && state != s.state {
		s.state = state
		s.since = now
	}
}

func (s *streamStatus) hasGivenUp() bool { return s.state >= wire.StreamRefused }

func (s *streamStatus) isStuck(now time.Time) bool {
	return s.state == wire.StreamInterrupted && now.Sub(s.since) >= replaceAfter
}

func (rs *Recordings) streamOptions(now time.Time, r *modeState) rtmp.Options {
	return rtmp.Options{Proven: r.Proven, StartTimeout: connectTimeout - interruption(now, r.Session), Log: rs.Log.With("recording", r.ID)}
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
		r.Proven = true
		r.Interrupted = 0
	} else if state != 0 && r.Interrupted == 0 {
		r.Interrupted = now.UnixMilli()
	}
	return r
}
