package focus

import (
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Limits bounds what one participant may announce. A zero field selects the default.
type Limits struct {
	Sources   int // per media kind; default 4
	Encodings int // per source; default 4
	SSRCs     int // in total; default 40
	Groups    int // per request; default 40
}

func (l Limits) withDefaults() Limits {
	for field, value := range map[*int]int{&l.Sources: 4, &l.Encodings: 4, &l.SSRCs: 40, &l.Groups: 40} {
		if *field == 0 {
			*field = value
		}
	}
	return l
}

const (
	maxMSID       = 256
	semanticsFID  = "FID"
	semanticsSIM  = "SIM"
	maxSSRCDigits = 10
	contentSource = "source"
)

// stream is one SSRC of an announcement.
type stream struct {
	ssrc                  uint32
	kind                  room.Kind
	name, videoType, msid string
}

// group is an ssrc-group.
type group struct {
	semantics string
	ssrcs     []uint32
}

// announcement holds the SSRCs and groups in the contents of a jingle element.
type announcement struct {
	streams []stream
	groups  []group
}

// parseAnnouncement matches sources and groups by local name only, because clients differ in the namespace that these inherit.
func parseAnnouncement(jingle *stanza.Element, l Limits) (announcement, *stanzaError) {
	var a announcement
	for _, content := range jingle.Children {
		d := content.Child(nsRTP, "description")
		if !content.Is(nsJingle, "content") || d == nil {
			continue
		}
		var kind room.Kind
		switch d.Attr("media") {
		case "audio":
			kind = room.Audio
		case "video":
			kind = room.Video
		case "application": // the data content has no sources
			if content.Attr("name") == dataContentName {
				continue
			}
			fallthrough
		default:
			return a, badRequest("media %.24q", d.Attr("media"))
		}
		for _, e := range d.Children {
			var serr *stanzaError
			switch e.Local {
			case contentSource:
				serr = a.addStream(e, kind, l)
			case "ssrc-group":
				serr = a.addGroup(e, l)
			}
			if serr != nil {
				return a, serr
			}
		}
	}
	a.propagateNames()
	return a, nil
}

func (a *announcement) addStream(e *stanza.Element, kind room.Kind, l Limits) *stanzaError {
	s := stream{kind: kind, name: e.Attr("name"), videoType: e.Attr("videoType")}
	var ok bool
	if s.ssrc, ok = parseSSRC(e.Attr("ssrc")); !ok {
		return badRequest("ssrc %.24q", e.Attr("ssrc"))
	}
	if len(a.streams) == l.SSRCs {
		return tooMany("SSRCs", l.SSRCs)
	}
	if a.stream(s.ssrc) != nil {
		return badRequest("ssrc %d comes twice", s.ssrc)
	}
	for _, p := range e.Children {
		if p.Local == "parameter" && p.Attr("name") == "msid" {
			s.msid = p.Attr("value")
		}
	}
	if len(s.msid) > maxMSID {
		return badRequest("msid of %d bytes", len(s.msid))
	}
	a.streams = append(a.streams, s)
	return nil
}

func (a *announcement) addGroup(e *stanza.Element, l Limits) *stanzaError {
	if len(a.groups) == l.Groups {
		return tooMany("groups", l.Groups)
	}
	g := group{semantics: e.Attr("semantics")}
	for _, member := range e.Children {
		if member.Local != contentSource {
			continue
		}
		ssrc, ok := parseSSRC(member.Attr("ssrc"))
		if !ok {
			return badRequest("ssrc %.24q in a group", member.Attr("ssrc"))
		}
		if slices.Contains(g.ssrcs, ssrc) {
			return badRequest("ssrc %d comes twice in a group", ssrc)
		}
		g.ssrcs = append(g.ssrcs, ssrc)
	}
	if len(g.ssrcs) > 0 {
		a.groups = append(a.groups, g)
	}
	return nil
}

func (a *announcement) stream(ssrc uint32) *stream {
	for i := range a.streams {
		if a.streams[i].ssrc == ssrc {
			return &a.streams[i]
		}
	}
	return nil
}

// propagateNames gives each unnamed stream the name of another stream in its group.
func (a *announcement) propagateNames() {
	for _, g := range a.groups {
		i := slices.IndexFunc(g.ssrcs, func(ssrc uint32) bool { s := a.stream(ssrc); return s != nil && s.name != "" })
		if i < 0 {
			continue
		}
		for _, ssrc := range g.ssrcs {
			if s := a.stream(ssrc); s != nil && s.name == "" {
				s.name = a.stream(g.ssrcs[i]).name
			}
		}
	}
}

func parseSSRC(s string) (uint32, bool) {
	if len(s) > maxSSRCDigits {
		return 0, false
	}
	n, err := strconv.ParseUint(s, 10, 32)
	return uint32(n), err == nil && n != 0
}

// sources returns one source per name, in the order of their first streams.
func (a *announcement) sources(owner room.EndpointID, l Limits) ([]room.Source, *stanzaError) {
	rtx, secondary, sim, serr := a.roles()
	if serr != nil {
		return nil, serr
	}
	var all []room.Source
	for _, s := range a.streams {
		if s.name == "" || slices.ContainsFunc(all, func(r room.Source) bool { return string(r.Name) == s.name }) {
			continue
		}
		name, serr := checkSourceName(s, owner)
		if serr != nil {
			return nil, serr
		}
		source := room.Source{Name: name, MSID: strings.Clone(s.msid), VideoType: videoType(s)}
		primaries, serr := a.primaries(s.name, secondary, sim[s.name])
		if serr != nil {
			return nil, serr
		}
		if len(primaries) > l.Encodings {
			return nil, tooMany("encodings of one source", l.Encodings)
		}
		for _, ssrc := range primaries {
			source.Encodings = append(source.Encodings, room.Encoding{SSRC: ssrc, RTX: rtx[ssrc]})
		}
		all = append(all, source)
	}
	return all, nil
}

// checkSourceName checks that the stream's source name matches its sender and its media kind.
func checkSourceName(s stream, owner room.EndpointID) (room.SourceName, *stanzaError) {
	name, err := room.ParseSourceName(s.name)
	switch {
	case err != nil:
		return "", badRequest("%v", err)
	case name.Endpoint() != owner:
		return "", forbidden("source %s belongs to another endpoint", name)
	case name.Kind() != s.kind:
		return "", badRequest("source %s is announced as %v", name, s.kind)
	}
	return room.SourceName(strings.Clone(string(name))), nil
}

// videoType defaults to camera, which clients sometimes omit.
func videoType(s stream) room.VideoType {
	switch {
	case s.kind == room.Audio:
		return ""
	case strings.HasPrefix(s.videoType, string(room.Desktop)):
		return room.Desktop
	}
	return room.Camera
}

// roles returns the RTX SSRC of each stream, the secondary streams of all groups, and the SIM group of each name.
func (a *announcement) roles() (rtx map[uint32]uint32, secondary map[uint32]bool, sim map[string][]uint32, serr *stanzaError) {
	rtx, secondary, sim = map[uint32]uint32{}, map[uint32]bool{}, map[string][]uint32{}
	for _, g := range a.groups {
		first := a.stream(g.ssrcs[0])
		for _, ssrc := range g.ssrcs {
			s := a.stream(ssrc)
			if s == nil {
				return nil, nil, nil, badRequest("a %.8s group refers to ssrc %d, which is not announced", g.semantics, ssrc)
			}
			if s.name != first.name || s.kind != first.kind {
				return nil, nil, nil, badRequest("a %.8s group has streams of different sources", g.semantics)
			}
		}
		switch g.semantics {
		case semanticsFID:
			if len(g.ssrcs) != 2 {
				return nil, nil, nil, badRequest("a FID group of %d streams", len(g.ssrcs))
			}
			if rtx[g.ssrcs[0]] != 0 || secondary[g.ssrcs[1]] {
				return nil, nil, nil, badRequest("ssrc %d is in two FID groups", g.ssrcs[0])
			}
			rtx[g.ssrcs[0]] = g.ssrcs[1]
			secondary[g.ssrcs[1]] = true
		case semanticsSIM:
			if first.name != "" && sim[first.name] != nil {
				return nil, nil, nil, badRequest("source %.24q has two SIM groups", first.name)
			}
			sim[first.name] = g.ssrcs
		default:
			for _, ssrc := range g.ssrcs[1:] {
				secondary[ssrc] = true
			}
		}
	}
	for first := range rtx {
		if secondary[first] {
			return nil, nil, nil, badRequest("ssrc %d is both a stream and retransmissions", first)
		}
	}
	return rtx, secondary, sim, nil
}

// primaries returns a source's streams that are neither RTX nor otherwise secondary, in SIM group order if there is one.
func (a *announcement) primaries(name string, secondary map[uint32]bool, sim []uint32) ([]uint32, *stanzaError) {
	var all []uint32
	for _, s := range a.streams {
		if s.name == name && !secondary[s.ssrc] {
			all = append(all, s.ssrc)
		}
	}
	for _, ssrc := range sim {
		if !slices.Contains(all, ssrc) {
			return nil, badRequest("ssrc %d of a SIM group is no stream of its own", ssrc)
		}
	}
	switch {
	case len(all) == 0:
		return nil, badRequest("source %.24q has no stream", name)
	case sim == nil && len(all) > 1, sim != nil && len(all) != len(sim):
		return nil, badRequest("source %.24q has several streams that no SIM group ties together", name)
	case sim != nil:
		return sim, nil
	}
	return all, nil
}
