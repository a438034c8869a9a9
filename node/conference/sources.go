package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// setSourcesOf tells the sfu and the other nodes what p sends, given what it has signalled.
func (c *Conference) setSourcesOf(now time.Time, p *participant, signalled []room.Source) {
	p.setSources(signalled)
	c.applySFU(now, c.sfu.SetSources(now, p.endpoint, p.sources))
	c.publish(now, p)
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

// completeSources returns signalled sources with what Jingle does not say of them: the video type from the bridge channel, and the order of
// the encodings.
func (p *participant) completeSources(signalled []room.Source) []room.Source {
	all := slices.Clone(signalled)
	for i := range all {
		s := &all[i]
		at := p.sourceIndex(s.Name)
		if at < 0 {
			continue
		}
		known := p.sources[at]
		s.VideoType, s.Muted = known.VideoType, known.Muted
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

// setVideoType takes what p says that a source of its own shows. The bridge channel may be faster than the Jingle request with the source.
func (c *Conference) setVideoType(now time.Time, p *participant, name room.SourceName, t bridge.VideoType) {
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
	if applyVideoType(&s, t); s.VideoType != p.sources[at].VideoType || s.Muted != p.sources[at].Muted {
		c.replaceSource(now, p, at, s)
	}
}

func applyVideoType(s *room.Source, t bridge.VideoType) {
	switch s.Muted = t == bridge.None; t {
	case bridge.Camera:
		s.VideoType = room.Camera
	case bridge.Desktop, bridge.DesktopHighFPS:
		s.VideoType = room.Desktop
	case bridge.None:
	}
}

// reorder goes on as if a sender had listed its encodings in the order that the sfu found.
func (c *Conference) reorder(now time.Time, e sfu.Reorder) {
	p := c.byEndpoint[e.Source.Endpoint()]
	if p == nil {
		return
	}
	if at := p.sourceIndex(e.Source); at >= 0 {
		s := p.sources[at]
		s.Encodings = e.Encodings
		c.replaceSource(now, p, at, s)
	}
}

func (c *Conference) replaceSource(now time.Time, p *participant, at int, s room.Source) {
	p.sources = slices.Clone(p.sources) // the replica has the old list
	p.sources[at] = s
	c.setSourcesOf(now, p, p.sources)
}
