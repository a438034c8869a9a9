// Package lifetime holds the timers of an answered call, which decide when it is over. It is an engine.
//
// A 200 to an INVITE is retransmitted until its ACK arrives, for at most 32 s (RFC 3261, 13.3.1.4).
//
// A session timer (RFC 4028) runs if the peer asks for one, and the peer refreshes it if it can.
//
// A call that has never received RTP ends after a minute. Later silence proves nothing, because trunks may suppress it,
// so the peer is asked after 30 s whether it still knows the call. During hold it is asked every five minutes. An hour
// without RTP ends any call.
package lifetime

import (
	"strconv"
	"strings"
	"time"
)

const (
	// MinInterval is the shortest session interval.
	MinInterval = 90 * time.Second

	maxInterval     = 24 * time.Hour
	firstRetransmit = 500 * time.Millisecond // T1
	maxRetransmit   = 4 * time.Second        // T2
	ackTimeout      = 64 * firstRetransmit
	refreshRetry    = 2 * time.Second
	firstRTPTimeout = time.Minute
	probeAfter      = 30 * time.Second
	probeOnHold     = 5 * time.Minute
	maxSilence      = time.Hour
)

// Session is the value of a header Session-Expires. The zero value is a session without a timer.
type Session struct {
	Interval time.Duration
	ByClient bool // the sender of the request refreshes
}

// ParseSession reads Session-Expires or Min-SE. If it names no refresher, byClient applies.
func ParseSession(header string, byClient bool) Session {
	fields := strings.Split(strings.ToLower(strings.Join(strings.Fields(header), "")), ";")
	seconds, err := strconv.ParseUint(fields[0], 10, 32)
	if err != nil || seconds == 0 {
		return Session{}
	}
	for _, field := range fields[1:] {
		if role, ok := strings.CutPrefix(field, "refresher="); ok {
			byClient = role == "uac"
		}
	}
	return Session{min(time.Duration(seconds)*time.Second, maxInterval), byClient}
}

func (s Session) String() string {
	text := strconv.Itoa(int(s.Interval / time.Second))
	if s.ByClient {
		return text + ";refresher=uac"
	}
	return text + ";refresher=uas"
}

// Negotiate returns the session for the answer to a request, or false if the request deserves a 422. A client without
// the extension, for which a proxy has asked, can neither refresh nor understand that status.
func Negotiate(header string, clientSupports bool) (Session, bool) {
	s := ParseSession(header, true)
	switch {
	case s.Interval == 0:
		return s, true
	case clientSupports:
		return s, s.Interval >= MinInterval
	}
	return Session{Interval: max(s.Interval, MinInterval)}, true
}

// Action is what a call has to do.
type Action int

// The actions.
const (
	Wait       Action = iota
	Retransmit        // the 200
	Refresh           // the session, and report the outcome
	Probe             // ask whether the peer knows the call
	EndUnacknowledged
	EndExpired
	EndSilent
)

// Timers are those of one call. The zero value is ready.
type Timers struct {
	retransmitAt, ackBy time.Time // zero: no ACK is awaited
	backoff             time.Duration

	refreshAt, expiresAt time.Time // zero: never
	retry                time.Duration

	heard     bool      // RTP has arrived
	held      bool      // none is expected
	quietFrom time.Time // the last RTP, or the last change of held
	probedAt  time.Time
}

// Answered notes that a 200 to an INVITE was sent.
func (t *Timers) Answered(now time.Time) {
	t.backoff = firstRetransmit
	t.retransmitAt = now.Add(firstRetransmit)
	t.ackBy = now.Add(ackTimeout)
	if t.quietFrom.IsZero() {
		t.quietFrom = now
	}
}

// Acknowledged notes the ACK.
func (t *Timers) Acknowledged() {
	t.retransmitAt = time.Time{}
	t.ackBy = time.Time{}
}

// Refreshed restarts the session timer. An interval of zero stops it.
func (t *Timers) Refreshed(now time.Time, interval time.Duration, weRefresh bool) {
	t.refreshAt = time.Time{}
	t.expiresAt = time.Time{}
	t.retry = refreshRetry
	switch {
	case interval == 0:
	case weRefresh:
		t.refreshAt = now.Add(interval / 2)
		t.expiresAt = now.Add(interval)
	default:
		t.expiresAt = now.Add(interval - min(ackTimeout, interval/3))
	}
}

// RefreshFailed schedules another attempt.
func (t *Timers) RefreshFailed(now time.Time) {
	t.refreshAt = now.Add(t.retry)
	t.retry = min(2*t.retry, time.Minute)
}

// Media notes when the last RTP packet arrived, if any has, and whether the peer has agreed to send none.
func (t *Timers) Media(now, lastPacket time.Time, held bool) {
	t.heard = !lastPacket.IsZero()
	if held != t.held {
		t.held = held
		t.quietFrom = now
	}
	if lastPacket.After(t.quietFrom) {
		t.quietFrom = lastPacket
	}
}

// Due returns the next action. While the call awaits a response, it is busy and starts no request.
func (t *Timers) Due(now time.Time, busy bool) Action {
	reached := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	quiet, patience := now.Sub(t.quietFrom), probeAfter
	if t.held {
		patience = probeOnHold
	}
	switch {
	case reached(t.ackBy):
		return EndUnacknowledged
	case reached(t.expiresAt):
		return EndExpired
	case quiet >= maxSilence, quiet >= firstRTPTimeout && !t.heard && !t.held:
		return EndSilent
	case reached(t.retransmitAt):
		t.backoff = min(2*t.backoff, maxRetransmit)
		t.retransmitAt = now.Add(t.backoff)
		return Retransmit
	case busy, !t.ackBy.IsZero():
	case reached(t.refreshAt):
		t.refreshAt = time.Time{}
		return Refresh
	case quiet >= patience && now.Sub(t.probedAt) >= patience && (t.heard || t.held):
		t.probedAt = now
		return Probe
	}
	return Wait
}
