package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// localSources keeps the SFU and the other nodes informed of what the local participants send.
type localSources struct {
	*core
}

// set replaces p's sources with those that it has signalled. The SFU and the other nodes do not learn of those that
// a room module vetoes.
func (l *localSources) set(now time.Time, p *participant, signalled []room.Source) {
	p.setSources(signalled)
	p.forwarded = l.MUC.AllowedSources(string(p.endpoint), p.sources)
	l.Effects.ApplySFU(now, l.SFU.SetSources(now, p.endpoint, p.forwarded))
	l.publish(now, p)
}

// setVideoType applies the video type that p reports for one of its sources. The bridge channel may be faster than the
// Jingle request that adds the source.
func (l *localSources) setVideoType(now time.Time, p *participant, name room.SourceName, t bridge.VideoType) {
	if name.Endpoint() != p.endpoint || name.Kind() != room.Video {
		return
	}
	at := p.sourceIndex(name)
	if at < 0 {
		if p.earlyTypes == nil {
			p.earlyTypes = make(map[room.SourceName]bridge.VideoType)
		}
		p.earlyTypes[name] = t
		return
	}
	s := p.sources[at]
	applyVideoType(&s, t)
	if s.VideoType != p.sources[at].VideoType || s.Muted != p.sources[at].Muted {
		l.replace(now, p, at, s)
	}
}

// reorder continues as if the sender had listed its encodings in the order that the SFU observed.
func (l *localSources) reorder(now time.Time, e sfu.Reorder) {
	p := l.roster.local[e.Source.Endpoint()]
	if p == nil {
		return
	}
	if at := p.sourceIndex(e.Source); at >= 0 {
		s := p.sources[at]
		s.Encodings = e.Encodings
		l.replace(now, p, at, s)
	}
}

func (l *localSources) replace(now time.Time, p *participant, at int, s room.Source) {
	p.sources = slices.Clone(p.sources) // the replica holds the old slice
	p.sources[at] = s
	l.set(now, p, p.sources)
}

func (p *participant) setSources(signalled []room.Source) {
	p.sources = p.completeSources(signalled)
	for i := range p.sources {
		s := &p.sources[i]
		if t, ok := p.earlyTypes[s.Name]; ok {
			applyVideoType(s, t)
			delete(p.earlyTypes, s.Name)
		}
	}
}

// completeSources adds to signalled sources what Jingle does not carry: the video type from the bridge channel, and
// the order of the encodings.
func (p *participant) completeSources(signalled []room.Source) []room.Source {
	all := slices.Clone(signalled)
	for i := range all {
		s := &all[i]
		at := p.sourceIndex(s.Name)
		if at < 0 {
			continue
		}
		known := p.sources[at]
		s.VideoType = known.VideoType
		s.Muted = known.Muted
		isNew := func(e room.Encoding) bool { return !slices.Contains(known.Encodings, e) }
		if len(s.Encodings) == len(known.Encodings) && !slices.ContainsFunc(s.Encodings, isNew) {
			s.Encodings = known.Encodings
		}
	}
	return all
}

func (p *participant) sourceIndex(name room.SourceName) int {
	return slices.IndexFunc(p.sources, func(s room.Source) bool { return s.Name == name })
}

func applyVideoType(s *room.Source, t bridge.VideoType) {
	s.Muted = t == bridge.None
	switch t {
	case bridge.Camera:
		s.VideoType = room.Camera
	case bridge.Desktop, bridge.DesktopHighFPS:
		s.VideoType = room.Desktop
	case bridge.None:
	}
}
