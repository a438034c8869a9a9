package audience

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

const (
	keyframeInterval          = time.Second
	sustainedKeyframeInterval = 2 * time.Second
	keyframeBurst             = 15
	burstTolerance            = (keyframeBurst - 1) * (sustainedKeyframeInterval - keyframeInterval)
)

// keyframeRequests merges the requests of all stages of an audience.
type keyframeRequests struct {
	request func(source room.SourceName, encoding int)
	limits  map[room.SourceName]*[allocate.MaxLayers]keyframeLimit
}

// subscribed counts the request that the subscription to a new source has made.
func (r *keyframeRequests) subscribed(now time.Time, source room.SourceName) {
	if r.limits[source] != nil {
		return
	}
	r.limits[source] = new([allocate.MaxLayers]keyframeLimit)
	for i := range r.limits[source] {
		r.limits[source][i].last = now
	}
}

// send requests those of the encodings in a bit set that the limits allow, and returns them.
func (r *keyframeRequests) send(now time.Time, source room.SourceName, needed uint32) (sent uint32) {
	if r.limits[source] == nil {
		r.subscribed(time.Time{}, source)
	}
	for i := allocate.MaxLayers - 1; i >= 0; i-- {
		if needed>>i&1 != 0 && r.limits[source][i].allow(now) {
			sent |= 1 << i
			r.request(source, i)
		}
	}
	return sent
}

// arrived counts a keyframe.
func (r *keyframeRequests) arrived(in input) {
	if limits := r.limits[in.source]; limits != nil && in.encoding < len(limits) {
		limits[in.encoding].arrived(in.at)
	}
}

// keep forgets the sources that are in no cast.
func (r *keyframeRequests) keep(casts map[CodecSet]Cast) {
	maps.DeleteFunc(r.limits, func(source room.SourceName, _ *[allocate.MaxLayers]keyframeLimit) bool {
		for _, cast := range casts {
			if isNamed(cast.Current, source) || isNamed(cast.Former, source) {
				return false
			}
		}
		return true
	})
}

// keyframeLimit spaces the keyframe requests of one encoding.
type keyframeLimit struct {
	last    time.Time
	due     time.Time // when the next request would be due at the sustained rate
	charged time.Time
	awaited bool // the last request has not been answered
}

func (l *keyframeLimit) allow(now time.Time) bool {
	if now.Sub(l.last) < keyframeInterval || l.due.Sub(now) > burstTolerance {
		return false
	}
	l.last = now
	l.awaited = true
	l.charge(now)
	return true
}

// arrived charges a keyframe that somebody else has requested, so that the audiences of all nodes share one rate.
func (l *keyframeLimit) arrived(now time.Time) {
	if !l.awaited && now.Sub(l.charged) >= keyframeInterval/2 { // a burst counts once
		l.charge(now)
	}
	l.awaited = false
}

func (l *keyframeLimit) charge(now time.Time) {
	l.charged = now
	debt := min(max(l.due.Sub(now), 0), burstTolerance)
	l.due = now.Add(debt + sustainedKeyframeInterval)
}
