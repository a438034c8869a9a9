package focus

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// HandleIQ handles an IQ from the participant to the focus. An IQ from another JID is ignored.
func (p *Participant) HandleIQ(now time.Time, iq *stanza.Element) []Effect {
	if iq.Local != "iq" || iq.Attr("from") != p.cfg.JID {
		return nil
	}
	switch iq.Attr("type") {
	case "result", "error":
		return p.handleResponse(now, iq)
	case "get", "set":
	default:
		return nil
	}
	if answer := handleCommonIQ(iq); answer != nil {
		return []Effect{Send{answer.Bytes()}}
	}
	effects, serr := p.handleRequest(now, iq)
	answer := stanza.Result(iq)
	if serr != nil {
		answer = serr.reply(iq)
	}
	return append([]Effect{Send{answer.Bytes()}}, effects...)
}

func (p *Participant) handleRequest(now time.Time, iq *stanza.Element) ([]Effect, *stanzaError) {
	if len(iq.Children) != 1 {
		return nil, badRequest("want one child element")
	}
	child := iq.Children[0]
	if iq.Attr("type") == "set" {
		switch {
		case child.Is(nsJingle, "jingle"):
			return p.handleJingle(now, child)
		case child.Local == "mute":
			return p.handleMute(child)
		}
	}
	return nil, &stanzaError{kind: "cancel", condition: "service-unavailable"}
}

func (p *Participant) handleResponse(now time.Time, iq *stanza.Element) []Effect {
	r, ok := p.pending.take(iq.Attr("id"))
	if !ok {
		return nil
	}
	if r.name == requestDisco {
		return p.handleDiscoResponse(now, iq)
	}
	if iq.Attr("type") == "result" || r.sid != p.sid || p.phase == idle {
		return nil
	}
	if r.name == "session-initiate" && p.phase == offered {
		p.reset()
	}
	return []Effect{Rejected{Request: r.name, Condition: condition(iq)}}
}

func (p *Participant) handleDiscoResponse(now time.Time, iq *stanza.Element) []Effect {
	query := iq.Child(nsDisco, "query")
	if iq.Attr("type") == "error" || query == nil {
		if p.featuresKnown {
			return nil
		}
		return p.setFeatures(now, defaultFeatures())
	}
	all := parseFeatures(query)
	if p.caps.verify(query) {
		p.cfg.Caps.put(p.caps.Ver, all)
	}
	return p.setFeatures(now, all)
}

func condition(iq *stanza.Element) string {
	if e := iq.Child("*", "error"); e != nil {
		for _, c := range e.Children {
			if c.Space == stanza.Errors && c.Local != "text" && len(c.Local) <= 64 {
				return c.Local
			}
		}
	}
	return "undefined-condition"
}
