package liveness

import (
	"net/netip"
	"time"
)

const (
	sparseInterval = 200 * time.Millisecond
	maxMediaGap    = 30 * time.Millisecond // above the 20 ms of audio and the 25 ms of loss repair's feedback
	gapResolution  = 5 * time.Millisecond  // aligns the checks for gaps, so that wake-ups do not grow with the peers
	maxSparseLoss  = 0.002                 // one lost heartbeat exceeds it for about 3 s
	mediaLossHold  = time.Second

	// A heartbeat that leaves with media wakes neither node. These bounds let it fall into step with a sender's audio.
	minPiggybackInterval = 18 * time.Millisecond
	maxPiggybackInterval = 25 * time.Millisecond
)

// AllowSparse sets whether media may replace heartbeats.
func (w *Detector) AllowSparse(now time.Time, allow bool) {
	w.allowSparse = allow
	w.expedite(now)
}

// OnMedia records that media has arrived from the peer.
func (w *Detector) OnMedia(at time.Time) {
	if at.After(w.lastActivity) {
		w.longestSilence = max(w.longestSilence, at.Sub(w.lastActivity))
		w.lastActivity = at
	}
}

// OnMediaFrom is OnMedia for a packet that is authentic and no replay, so that its source counts like a heartbeat's.
func (w *Detector) OnMediaFrom(now time.Time, from netip.AddrPort) {
	w.OnMedia(now)
	if w.isSparse() {
		w.updatePath(now, from)
	}
}

// OnMediaSent moves the next heartbeat after a packet that the peer passes to OnMediaFrom. Tick must follow.
func (w *Detector) OnMediaSent(at time.Time) {
	w.mediaSentAt = at
	w.followMedia(at)
}

// followMedia lets recent media replace the next heartbeat, or take it along.
func (w *Detector) followMedia(now time.Time) {
	at := w.mediaSentAt
	switch {
	case w.isSparse():
		next := at.Add(maxMediaGap)
		if limit := w.sentAt.Add(sparseInterval); next.After(limit) {
			next = limit
		}
		w.next = later(w.next, w.nextTick(next.Add(-gapResolution), gapResolution))
	case w.interval != fastInterval || !w.isSteady(now) || now.Sub(at) > maxMediaGap:
	case at.Sub(w.sentAt) >= minPiggybackInterval:
		w.next = at
	default:
		w.next = w.sentAt.Add(maxPiggybackInterval)
	}
}

// OnMediaLost records that the peer has missed media.
func (w *Detector) OnMediaLost(now time.Time) { w.lossyUntil = now.Add(mediaLossHold) }

// OnMediaRefused records that this node no longer reads the peer's media. Heartbeats take a round trip to replace it.
func (w *Detector) OnMediaRefused() {
	if w.isSparse() {
		w.graceUntil = later(w.graceUntil, w.lastActivity.Add(w.rtt.smoothed+maxMediaGap+w.timeout()))
	}
}

func (w *Detector) isSparse() bool { return w.sentFlags&w.peerFlags&Sparse != 0 }

// isSteady reports whether the path has so little loss and jitter that heartbeats need not be regular.
func (w *Detector) isSteady(now time.Time) bool {
	alive := w.receiving && w.peerReceiving
	lossy := w.loss.rate > maxSparseLoss || now.Before(w.lossyUntil)
	return alive && !lossy && w.intervals.timeout() == minFastTimeout
}

// fastGap returns the gap before a heartbeat, less what the peer has left out on purpose. Loss and jitter still count,
// because the media that hides them may end at any time.
func (w *Detector) fastGap(now time.Time, b *Heartbeat) time.Duration {
	gap := now.Sub(w.lastHeartbeat)
	if w.peerFlags&Sparse == 0 {
		return gap
	}
	sendGap := time.Duration(b.Sent-w.lastSent) * time.Microsecond
	omitted := max(sendGap-time.Duration(b.Sequence-w.highest)*fastInterval, 0)
	return max(gap-omitted, w.longestSilence)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
