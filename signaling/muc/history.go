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

// history holds the last messages that this node has seen.
type history struct {
	cfg     *Config
	roster  *roster
	out     *outbox
	entries []room.Past // oldest first
}

// add stores a groupchat message if it has a readable body or is a reaction.
func (h *history) add(now time.Time, o *occupant, u room.Utterance) {
	if !containsBody(u.Inner) && !bytes.Contains(u.Inner, []byte(nsReactions)) || isSealed(u.Inner) {
		return
	}
	u.Inner = bytes.Clone(u.Inner)
	if name := nickname(o.presence); name != nil { // a later reader may never have seen o
		u.Inner = slices.Concat([]byte(nickStartTag), name, []byte(nickEndTag), u.Inner)
	}
	h.entries = append(h.entries, room.Past{At: room.At(now), Say: u})
	h.trim()
}

func containsBody(inner []byte) bool {
	return bytes.Contains(inner, []byte("<body>")) || bytes.Contains(inner, []byte("<body "))
}

// trim drops the oldest entries. Reactions displace only other reactions.
func (h *history) trim() {
	messages, reactions, size, first := 0, 0, 0, len(h.entries)
	for i := len(h.entries) - 1; i >= 0 && messages < maxHistoryMessages; i-- {
		inner := h.entries[i].Say.Inner
		if !containsBody(inner) {
			reactions++
			if reactions > maxHistoryEntries-maxHistoryMessages || len(inner) > maxReactionBytes {
				h.entries, first = slices.Delete(h.entries, i, i+1), first-1
			}
			continue
		}
		size += len(inner)
		if size > maxHistoryBytes {
			break
		}
		messages, first = messages+1, i
	}
	h.entries = slices.Delete(h.entries, 0, first)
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
func (r *Room) History() []room.Past { return slices.Clone(r.history.entries) }

// MergeHistory merges another node's history. Occupants who joined here before it arrived receive the new entries.
func (r *Room) MergeHistory(_ time.Time, past []room.Past) []Effect {
	r.history.merge(past)
	return r.out.take()
}

func (h *history) merge(past []room.Past) {
	for _, p := range past {
		if max(len(p.Say.ID), len(p.Say.Lang)) > h.cfg.Limits.ID {
			continue
		}
		p.Say.Inner = serialize(parseRemoteMessage(h.cfg, p.Say.Inner))
		if len(p.Say.Inner) == 0 || isSealed(p.Say.Inner) || slices.ContainsFunc(h.entries, func(q room.Past) bool { return sameMessage(p, q) }) {
			continue
		}
		at, _ := slices.BinarySearchFunc(h.entries, p, func(a, b room.Past) int { return cmp.Compare(a.At, b.At) })
		h.entries = slices.Insert(h.entries, at, p)
		for _, o := range h.roster.local {
			if o.wantsHistory && !o.isAway() {
				h.out.emit(h.message(o, p))
			}
		}
	}
	h.trim()
}

// sameMessage reports whether two history entries from different nodes are the same message.
func sameMessage(a, b room.Past) bool {
	return a.Say.From == b.Say.From && a.Say.ID == b.Say.ID && bytes.Equal(a.Say.Inner, b.Say.Inner) &&
		a.At.Clock().Sub(b.At.Clock()).Abs() < duplicateWindow
}

// message returns a history entry as the delayed message that a joiner receives.
func (h *history) message(to *occupant, p room.Past) Deliver {
	v := h.cfg.envelope("message", "groupchat", string(p.Say.From))
	v.To, v.ID, v.Lang = to.jid, p.Say.ID, p.Say.Lang
	delay := stanza.New(nsDelay, "delay", "from", h.cfg.JID, "stamp", p.At.Clock().UTC().Format("2006-01-02T15:04:05.000Z"))
	inner := delay.Append(bytes.Clone(p.Say.Inner))
	if name := nickname(p.Say.Inner); name != nil && bytes.HasPrefix(p.Say.Inner, []byte(nickStartTag)) { // Jitsi's clients read another element
		inner = slices.Concat(inner, []byte(`<display-name xmlns="`+nsName+`" source="guest">`), name, []byte("</display-name>"))
	}
	return Deliver{To: to.jid, Stanza: v.Append(nil, inner)}
}

// replay sends a joiner the history, within the limits that its join requests.
func (h *history) replay(now time.Time, to *occupant, x *stanza.Element) {
	request := cmp.Or(x.Child(nsMUC, "history"), new(stanza.Element))
	limit := func(name string, fallback int) int {
		if n, err := strconv.Atoi(request.Attr(name)); err == nil && n >= 0 {
			return n
		}
		return fallback
	}
	stanzas, chars := min(limit("maxstanzas", maxHistoryEntries), maxHistoryEntries), limit("maxchars", 2*maxHistoryBytes)
	since, _ := time.Parse(time.RFC3339, request.Attr("since")) // zero if absent or malformed
	if n := limit("seconds", -1); n >= 0 && now.Add(-time.Duration(n)*time.Second).After(since) {
		since = now.Add(-time.Duration(n) * time.Second)
	}
	to.wantsHistory = stanzas > 0 && chars > 0
	var effects []Effect
	for _, p := range slices.Backward(h.entries) {
		d := h.message(to, p)
		chars -= len(d.Stanza)
		if len(effects) == stanzas || chars < 0 || p.At.Clock().Before(since) {
			break
		}
		effects = append(effects, d)
	}
	slices.Reverse(effects)
	h.out.emit(effects...)
}

// find returns the index of the last message with an id, of one author unless that is nil, or -1.
func (h *history) find(id string, author *occupant) int {
	for i, p := range slices.Backward(h.entries) {
		if p.Say.ID == id && (author == nil || string(p.Say.From) == author.nick) {
			return i
		}
	}
	return -1
}

// amend makes the history show a later joiner the result of an amendment by o.
func (h *history) amend(o *occupant, a amendment) {
	if a.kind != edit {
		h.entries = slices.DeleteFunc(h.entries, func(p room.Past) bool {
			return p.Say.ID == a.id && (a.kind == moderation || string(p.Say.From) == o.nick)
		})
		return
	}
	i := h.find(a.id, o)
	if i < 0 {
		return
	}
	children := parseRemoteMessage(h.cfg, h.entries[i].Say.Inner)
	if body := slices.IndexFunc(children, func(e *stanza.Element) bool { return e.Is(nsClient, "body") }); body >= 0 {
		children[body] = stanza.New(nsClient, "body").WithText(a.text)
		h.entries[i].Say.Inner = serialize(children)
		h.trim()
	}
}
