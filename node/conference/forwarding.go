package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// forwarding drives the SFU: it passes on what the local receivers want, and runs the SFU's timers.
type forwarding struct {
	*core
	part.Base
	exchange *exchange.Exchange
	phase    time.Duration // see tickPhase
}

func (f *forwarding) Next(now time.Time) time.Time {
	hasMedia := f.hasTransports || f.exchange.IsReceiving()
	if hasMedia && !f.SFU.IsQuiet(now) {
		return part.NextTick(now.Add(-f.phase)).Add(f.phase)
	}
	return time.Time{}
}

func (f *forwarding) Tick(now time.Time) {
	for _, r := range f.roster.remote {
		r.media.Tick(now)
	}
	f.Effects.ApplySFU(now, f.SFU.Tick(now))
	f.exchange.Shed(now)
}

// subscribeVideo gives the SFU p's video constraints.
func (f *forwarding) subscribeVideo(now time.Time, p *participant) {
	f.Effects.ApplySFU(now, f.SFU.SetConstraints(now, p.endpoint, p.preferences.Constraints()))
}

// prepareVideo takes video constraints that precede p's bridge channel. They apply when it opens, because a
// keyframe that precedes the source map is lost.
func (p *participant) prepareVideo(e focus.BridgeMessage) {
	decoded, _ := bridge.Decode([]byte(e.JSON)) // nil if it is malformed
	m, ok := decoded.(bridge.ReceiverVideoConstraints)
	if !ok || p.channel != nil { // what the channel says is newer
		return
	}
	p.preferences.Merge(m)
	p.videoPrepared = true
}

// subscribeAudio gives the SFU p's audio subscription, if p has sent one.
func (f *forwarding) subscribeAudio(now time.Time, p *participant) {
	if audio, ok := p.preferences.Audio(); ok {
		f.Effects.ApplySFU(now, f.SFU.SetAudioSubscription(now, p.endpoint, audio))
	}
}

// resendState sends the current forwarding state on p's new bridge channel. A client that reconnects keeps its state,
// but may have missed messages.
func (f *forwarding) resendState(now time.Time, p *participant) {
	f.Effects.ApplySFU(now, slices.DeleteFunc(f.SFU.Describe(p.endpoint), func(e sfu.Effect) bool {
		d, isDominant := e.(sfu.Dominant)
		if isDominant { // only p needs it
			p.channel.Send(bridge.DominantSpeakerEndpointChangeEvent{Dominant: d.Endpoint, Previous: d.Previous})
		}
		return isDominant
	}))
}

// sourceUpdates collects the source changes of one batch of effects for each participant in plain signalling mode.
type sourceUpdates map[room.EndpointID]sourceUpdate

type sourceUpdate struct{ added, removed []focus.SignalledSource }

func (all sourceUpdates) add(to room.EndpointID, s focus.SignalledSource) {
	u := all[to]
	u.added = append(u.added, s)
	all[to] = u
}

// remove also cancels an earlier add of the SSRC, because removals are signalled first.
func (all sourceUpdates) remove(to room.EndpointID, s focus.SignalledSource) {
	u := all[to]
	u.added = slices.DeleteFunc(u.added, func(a focus.SignalledSource) bool { return a.SSRC == s.SSRC })
	u.removed = append(u.removed, s)
	all[to] = u
}

func signalled(s room.Source, ssrc, rtx uint32) focus.SignalledSource {
	return focus.SignalledSource{Owner: s.Name.Endpoint(), Source: s.Name, VideoType: s.VideoType, MSID: s.MSID, SSRC: ssrc, RTX: rtx}
}
