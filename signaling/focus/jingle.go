package focus

import (
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func (p *Participant) handleJingle(now time.Time, jingle *stanza.Element) ([]Effect, *stanzaError) {
	if p.phase == idle || jingle.Attr("sid") != p.sid {
		return nil, unknownSession
	}
	action := jingle.Attr("action")
	switch action {
	case "session-accept":
		return p.handleAccept(now, jingle)
	case "session-terminate":
		return p.handleTerminate(jingle)
	case "session-info":
		return p.handleSessionInfo(jingle)
	}
	if p.phase != active {
		return nil, outOfOrder
	}
	switch action {
	case "source-add", "addsource":
		return p.addSources(jingle)
	case "source-remove", "removesource":
		return p.removeSources(jingle)
	case "transport-info":
		return p.handleTransportInfo(jingle)
	}
	return nil, &stanzaError{kind: "cancel", condition: "feature-not-implemented", text: "unsupported action"}
}

// handleAccept handles the client's answer. An unusable answer ends the session, in which the client would wait forever.
func (p *Participant) handleAccept(now time.Time, jingle *stanza.Element) ([]Effect, *stanzaError) {
	if p.phase != offered {
		return nil, outOfOrder
	}
	accepted, serr := p.parseAccept(jingle)
	if serr != nil {
		ended := Terminated{SID: p.sid, Reason: serr.condition}
		p.reset()
		return []Effect{ended}, serr
	}
	accepted.SCTPDeclined = p.sctp && !acceptsSCTP(jingle)
	p.sctpDeclined = p.sctpDeclined || accepted.SCTPDeclined
	p.phase = active
	p.acceptDeadline = time.Time{}
	p.sources = accepted.Sources
	return append([]Effect{accepted}, p.flush(now, p.signalled, nil)...), nil
}

func (p *Participant) parseAccept(jingle *stanza.Element) (Accepted, *stanzaError) {
	r, ok := parseTransport(jingle)
	if !ok || r.fingerprint == "" {
		return Accepted{}, badRequest("no transport with credentials and the fingerprint of an active party")
	}
	sources, serr := p.parseSources(jingle)
	if serr != nil {
		return Accepted{}, serr
	}
	all, serr := sourceSet(nil).add(sources, p.cfg.Limits)
	if serr != nil {
		return Accepted{}, serr
	}
	return Accepted{
		SID: p.sid, Ufrag: r.ufrag, Pwd: r.pwd, Fingerprint: r.fingerprint, Sources: all, LastN: initialLastN(jingle),
	}, nil
}

func initialLastN(jingle *stanza.Element) int {
	for _, content := range jingle.Children {
		if e := content.Child(nsLastN, "initial-last-n"); e != nil {
			if n, err := strconv.ParseInt(e.Attr("value"), 10, 31); err == nil && n >= 0 {
				return int(n)
			}
		}
	}
	return -1
}

// handleTerminate identifies the session by its sid alone, so an unknown bridge-session id has no effect.
func (p *Participant) handleTerminate(jingle *stanza.Element) ([]Effect, *stanzaError) {
	bridge := jingle.Child(nsFocus, "bridge-session")
	out := Terminated{SID: p.sid, Restart: bridge != nil && bridge.Attr("restart") == "true"}
	if reason := jingle.Child(nsJingle, "reason"); reason != nil && len(reason.Children) > 0 {
		if c := reason.Children[0]; c.Local != "text" && len(c.Local) <= 64 {
			out.Reason = c.Local
		}
	}
	p.reset()
	return []Effect{out}, nil
}

// isCurrentBridgeSession reports whether a bridge-session element has the offered id or none.
func (p *Participant) isCurrentBridgeSession(bridge *stanza.Element) bool {
	id := bridge.Attr("id")
	return id == "" || p.bridgeSession == "" || id == p.bridgeSession
}

func (p *Participant) handleSessionInfo(jingle *stanza.Element) ([]Effect, *stanzaError) {
	bridge := jingle.Child(nsFocus, "bridge-session")
	switch {
	case bridge != nil && !p.isCurrentBridgeSession(bridge):
		return nil, &stanzaError{kind: "cancel", condition: "item-not-found", text: "another bridge session"}
	case bridge != nil && bridge.Attr("ice-restart") == "true":
		switch {
		case p.phase != active:
			return nil, outOfOrder
		case !p.cfg.ICERestart: // the client restarts the session instead
			return nil, &stanzaError{kind: "cancel", condition: "feature-not-implemented", text: "no ICE restart in place"}
		}
		return []Effect{ICERestart{}}, nil
	}
	if state := jingle.Child(nsFocus, "ice-state"); state != nil && state.Text == "failed" {
		return []Effect{ICEFailed{}}, nil
	}
	message := jingle.Child(nsJitmeet, "json-message")
	if message != nil {
		return []Effect{BridgeMessage{message.Text}}, nil
	}
	return nil, nil // XEP-0166 6.8: an empty or unknown one is a ping
}

func (p *Participant) addSources(jingle *stanza.Element) ([]Effect, *stanzaError) {
	added, serr := p.parseSources(jingle)
	if serr != nil || len(added) == 0 {
		return nil, serr
	}
	all, serr := p.sources.add(added, p.cfg.Limits)
	if serr != nil {
		return nil, serr
	}
	p.sources = all
	return []Effect{SourcesAdded{Sources: added, All: all}}, nil
}

func (p *Participant) removeSources(jingle *stanza.Element) ([]Effect, *stanzaError) {
	a, serr := parseAnnouncement(jingle, p.cfg.Limits)
	if serr != nil {
		return nil, serr
	}
	ssrcs, named := map[uint32]bool{}, false
	for _, s := range a.streams {
		ssrcs[s.ssrc] = true
		named = named || s.name != ""
	}
	remaining, removed, changed := p.sources.remove(ssrcs)
	switch {
	case changed:
	case named:
		return nil, &stanzaError{kind: "cancel", condition: "item-not-found", text: "no such source"}
	default:
		return nil, nil
	}
	p.sources = remaining
	return []Effect{SourcesRemoved{Sources: removed, All: remaining}}, nil
}

// handleTransportInfo handles the client's transport after RestartICE. It ignores a transport without the current generation,
// because clients do not trickle candidates to the node.
func (p *Participant) handleTransportInfo(jingle *stanza.Element) ([]Effect, *stanzaError) {
	r, ok := parseTransport(jingle)
	if !ok {
		return nil, badRequest("no transport with credentials")
	}
	if r.generation == 0 || r.generation != uint64(p.generation) {
		return nil, nil
	}
	return []Effect{ICERestarted{Ufrag: r.ufrag, Pwd: r.pwd, Generation: p.generation}}, nil
}

func (p *Participant) parseSources(jingle *stanza.Element) (sourceSet, *stanzaError) {
	a, serr := parseAnnouncement(jingle, p.cfg.Limits)
	if serr != nil {
		return nil, serr
	}
	return a.sources(p.cfg.Endpoint, p.cfg.Limits)
}
