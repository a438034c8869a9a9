package muc

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The discussion history for later joiners (XEP-0045 7.2.14) holds the last messages with a body, as in Prosody, and
// the reactions since the first of them.
const (
	maxHistoryMessages = 20
	maxHistoryEntries  = 64 // with reactions
	maxReactionBytes   = 1 << 10
	maxHistoryBytes    = 128 << 10
	// duplicateWindow is how far apart two nodes' timestamps of the same message may be.
	duplicateWindow = time.Minute
	// A history entry begins with the sender's nickname (XEP-0172).
	nickStartTag, nickEndTag = `<nick xmlns="` + nsNick + `">`, "</nick>"
)

// addToHistory stores a groupchat message if it has a readable body or is a reaction.
func (r *Room) addToHistory(now time.Time, o *occupant, u room.Utterance) {
	if !containsBody(u.Inner) && !bytes.Contains(u.Inner, []byte(nsReactions)) || isSealed(u.Inner) {
		return
	}
	u.Inner = bytes.Clone(u.Inner)
	if name := nickname(o.presence); name != nil { // a later reader may never have seen o
		u.Inner = slices.Concat([]byte(nickStartTag), name, []byte(nickEndTag), u.Inner)
	}
	r.history = append(r.history, room.Past{At: room.At(now), Say: u})
	r.trimHistory()
}

func containsBody(inner []byte) bool {
	return bytes.Contains(inner, []byte("<body>")) || bytes.Contains(inner, []byte("<body "))
}

// trimHistory drops the oldest entries. Reactions displace only other reactions.
func (r *Room) trimHistory() {
	messages, reactions, size, first := 0, 0, 0, len(r.history)
	for i := len(r.history) - 1; i >= 0 && messages < maxHistoryMessages; i-- {
		inner := r.history[i].Say.Inner
		if !containsBody(inner) {
			reactions++
			if reactions > maxHistoryEntries-maxHistoryMessages || len(inner) > maxReactionBytes {
				r.history, first = slices.Delete(r.history, i, i+1), first-1
			}
			continue
		}
		size += len(inner)
		if size > maxHistoryBytes {
			break
		}
		messages, first = messages+1, i
	}
	r.history = slices.Delete(r.history, 0, first)
}

// nickname returns the raw text of the first XEP-0172 nick element, or nil when there is none.
func nickname(inner []byte) []byte {
	_, text, found := bytes.Cut(inner, []byte(nickStartTag))
	text, _, ends := bytes.Cut(text, []byte(nickEndTag))
	if !found || !ends || bytes.ContainsRune(text, '<') {
		return nil
	}
	return text
}

// History returns the discussion history, for a node that has just opened the room.
func (r *Room) History() []room.Past { return slices.Clone(r.history) }

// MergeHistory merges another node's history. Occupants who joined here before it arrived receive the new entries.
func (r *Room) MergeHistory(_ time.Time, past []room.Past) []Effect {
	var effects []Effect
	for _, p := range past {
		v := r.envelope("message", string(p.Say.From))
		if max(len(p.Say.ID), len(p.Say.Lang)) > r.cfg.Limits.ID {
			continue
		}
		p.Say.Inner = serialize(r.parseRemoteMessage(v, p.Say.Inner))
		if len(p.Say.Inner) == 0 || isSealed(p.Say.Inner) || slices.ContainsFunc(r.history, func(q room.Past) bool { return sameMessage(p, q) }) {
			continue
		}
		at, _ := slices.BinarySearchFunc(r.history, p, func(a, b room.Past) int { return cmp.Compare(a.At, b.At) })
		r.history = slices.Insert(r.history, at, p)
		for _, o := range r.roster.local {
			if o.wantsHistory && !o.isAway() {
				effects = append(effects, r.historyMessage(o, p))
			}
		}
	}
	r.trimHistory()
	return effects
}

// sameMessage reports whether two history entries from different nodes are the same message.
func sameMessage(a, b room.Past) bool {
	return a.Say.From == b.Say.From && a.Say.ID == b.Say.ID && bytes.Equal(a.Say.Inner, b.Say.Inner) &&
		a.At.Clock().Sub(b.At.Clock()).Abs() < duplicateWindow
}

// historyMessage returns a history entry as the delayed message that a joiner receives.
func (r *Room) historyMessage(to *occupant, p room.Past) Deliver {
	v := r.envelope("message", string(p.Say.From))
	v.To, v.Type, v.ID, v.Lang = to.jid, "groupchat", p.Say.ID, p.Say.Lang
	delay := stanza.New(nsDelay, "delay", "from", r.cfg.JID, "stamp", p.At.Clock().UTC().Format("2006-01-02T15:04:05.000Z"))
	inner := delay.Append(bytes.Clone(p.Say.Inner))
	if name := nickname(p.Say.Inner); name != nil && bytes.HasPrefix(p.Say.Inner, []byte(nickStartTag)) { // Jitsi's clients read another element
		inner = slices.Concat(inner, []byte(`<display-name xmlns="`+nsName+`" source="guest">`), name, []byte("</display-name>"))
	}
	return deliver(v, inner)
}

// historyFor returns the history messages for a joiner, within the limits that its join requests.
func (r *Room) historyFor(now time.Time, to *occupant, x *stanza.Element) []Effect {
	stanzas, chars, since := maxHistoryEntries, maxHistoryBytes*2, time.Time{}
	if request := x.Child(nsMUC, "history"); request != nil {
		if n, err := strconv.Atoi(request.Attr("maxstanzas")); err == nil && n >= 0 {
			stanzas = min(n, stanzas)
		}
		if n, err := strconv.Atoi(request.Attr("maxchars")); err == nil && n >= 0 {
			chars = n
		}
		if at, err := time.Parse(time.RFC3339, request.Attr("since")); err == nil {
			since = at
		}
		if n, err := strconv.Atoi(request.Attr("seconds")); err == nil && n >= 0 && now.Add(-time.Duration(n)*time.Second).After(since) {
			since = now.Add(-time.Duration(n) * time.Second)
		}
	}
	to.wantsHistory = stanzas > 0 && chars > 0
	var effects []Effect
	for _, p := range slices.Backward(r.history) {
		d := r.historyMessage(to, p)
		chars -= len(d.Stanza)
		if len(effects) == stanzas || chars < 0 || p.At.Clock().Before(since) {
			break
		}
		effects = append(effects, d)
	}
	slices.Reverse(effects)
	return effects
}
