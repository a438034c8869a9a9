package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	minPLIInterval      = 200 * time.Millisecond // between two PLIs for one encoding
	pliRetryInterval    = 500 * time.Millisecond // an unanswered PLI is repeated while a receiver waits
	receiverPLIInterval = time.Second            // a receiver's requests are honored this often per SSRC

	// libwebrtc ignores a PLI within 300 ms of the last one that it took for any encoding of the source. The rest of
	// senderPLIInterval allows for jitter.
	senderPLIInterval = 320 * time.Millisecond
	encodeDelay       = 80 * time.Millisecond // from a PLI's arrival at the sender to the start of its keyframe
)

// sendRepairRequests sends the NACKs and keyframe requests that are due.
func (u *uplink) sendRepairRequests(now time.Time) {
	rtt := u.p.rttOrDefault()
	for _, s := range u.sources {
		if s.kind == room.Audio {
			for _, enc := range s.encodings {
				u.sendAudioNACK(enc, now)
			}
			continue
		}
		s.updateLayerSet(now)
		hasReceivers := !s.table.Load().empty() || s.replaysKeyframes() && !u.p.isRemote()
		for _, enc := range s.encodings {
			if !hasReceivers || !s.caches(enc) || enc.isShed() {
				enc.missing.Reset()
				enc.keyframePending, enc.repeatPLIAt = false, 0
				continue
			}
			if enc.missing.HasMissing() {
				u.sendNACK(enc, rtt, now)
			}
			if enc.repeatPLIAt != 0 && enc.repeatPLIAt <= instantOf(now) {
				u.writePLI(enc, now)
			}
			if enc.keyframePending {
				u.requestKeyframe(enc, now, now)
			}
		}
	}
}

// requestKeyframe asks the sender for a keyframe of enc, which a receiver has needed since the given time. For a static
// screen, the sender's node asks the encodings that would answer instead, because only that node knows them.
func (u *uplink) requestKeyframe(enc *encodingState, since, now time.Time) {
	static := enc.source.staticEncodings(now)
	switch {
	case static != 0 && !u.p.isRemote():
		for _, sent := range enc.source.encodings {
			if static.has(sent.index) && u.sendPLI(sent, since, now) {
				enc.keyframePending = false
			}
		}
	case static != 0 || enc.active(now):
		u.sendPLI(enc, since, now)
	}
}

// requestKeyframe requests a keyframe of enc for a receiver that has needed one since the given time. Set remember if
// the receiver will not ask again; the request then stays pending until the rate limit allows it.
func (enc *encodingState) requestKeyframe(since, now time.Time, remember bool) {
	u := &enc.source.owner.up
	u.mu.Lock()
	defer u.mu.Unlock()
	enc.keyframePending = enc.keyframePending || remember
	u.requestKeyframe(enc, since, now)
	u.scheduleRepair(enc, now)
}

// scheduleRepair asks for a tick if enc has something to request. That ends when its packets do.
func (u *uplink) scheduleRepair(enc *encodingState, now time.Time) {
	if enc.missing.HasMissing() || enc.keyframePending && enc.active(now) {
		u.ingest.scheduleRepair()
	}
}

// switchKeyframeDelay is how long a receiver that has video waits before it requests the keyframe for a layer switch,
// since one may already be in flight.
const switchKeyframeDelay = 40 * time.Millisecond

// keyframeNeed names the encoding that a slot needs a keyframe of, and since when.
type keyframeNeed struct {
	encoding *encodingState
	since    time.Time
}

// neededKeyframe reports whether s needs a keyframe, and of which encoding. The encoding is nil during
// switchKeyframeDelay.
func (s *slot) neededKeyframe(now time.Time) (keyframeNeed, bool) {
	current, targetLayer := int(s.currentLayer.Load()), s.targetLayer()
	if targetLayer != int(s.lastTarget) {
		s.lastTarget = int8(targetLayer)
		if current != none {
			s.waitingSince = instantOf(now)
		}
	}
	if still := targetLayer == none; s.needsSharpKeyframe(still) || still && (current == none || s.needsKeyframe) {
		targetLayer = s.staticScreenLayer()
	}
	if targetLayer == none || targetLayer == current && !s.needsKeyframe {
		return keyframeNeed{}, false
	}
	n := keyframeNeed{s.source.encodingOf(targetLayer), s.waitingSince.time()}
	if current != none && !s.needsKeyframe && s.waitingSince.age(now) < switchKeyframeDelay {
		n.encoding = nil
	}
	return n, true
}

// awaitKeyframe records that in cannot be forwarded until a keyframe arrives.
func (d *downlink) awaitKeyframe(s *slot, in *inbound) {
	current := int(s.currentLayer.Load())
	if !in.late && !s.needsKeyframe && (current == none || current == int(in.origin.layer) || in.layers&svcPacket != 0) {
		s.needsKeyframe = true
		d.p.downlinkIdle.wake()
	}
}
