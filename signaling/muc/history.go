package muc

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// The history holds the last messages with a body, and the last reactions since the first of them. All of it fits
	// into one frame between nodes.
	maxHistoryMessages = 500
	maxHistoryBytes    = 512 << 10
	maxReactions       = 44
	maxReactionBytes   = 1 << 10
	// A joiner gets its recent part (XEP-0045 7.2.14), which is as long as Prosody's history.
	maxRecentMessages = 20
	maxRecentBytes    = 128 << 10
	// duplicateWindow is how far apart two nodes' timestamps of the same message may be.
	duplicateWindow = time.Minute
	// A history entry begins with the sender's nickname (XEP-0172), and then has its mark.
	nickStartTag, nickEndTag = `<nick xmlns="` + nsNick + `">`, "</nick>"
)

// history holds the last messages that this node has seen. paging.go gives clients more than the recent ones.
type history struct {
	cfg     *Config
	roster  *roster
	out     *outbox
	entries []historyEntry // by time, of which no two have the same
}

type historyEntry struct {
	room.Past
	kind entryKind
}

type entryKind uint8

const (
	entryMessage entryKind = iota
	entryReaction
	// entrySealed stands for an encrypted message, without its content. No joiner gets it, but it can be pinned.
	entrySealed
)

func (e historyEntry) size() int { return len(e.Say.ID) + len(e.Say.Lang) + len(e.Say.Inner) }

func kindOf(inner []byte) entryKind {
	switch {
	case isSealed(inner):
		return entrySealed
	case containsBody(inner):
		return entryMessage
	}
	return entryReaction
}

// add stores a groupchat message if it has a body or is a reaction.
func (h *history) add(now time.Time, o *occupant, mark module.Mark, u room.Utterance) {
	if !containsBody(u.Inner) && !bytes.Contains(u.Inner, []byte(nsReactions)) {
		return
	}
	e := historyEntry{room.Past{At: room.At(now), Say: u}, kindOf(u.Inner)}
	if n := len(h.entries); n > 0 {
		e.At = max(e.At, h.entries[n-1].At+1)
	}
	var sender []byte // a later reader may never have seen o
	if name := nickname(o.presence); name != nil {
		sender = slices.Concat([]byte(nickStartTag), name, []byte(nickEndTag))
	}
	if e.kind != entryReaction {
		sender = mark.Element().Append(sender)
	}
	if e.kind == entrySealed {
		u.Inner = stanza.New(module.NSEncryption, "encrypted").Bytes()
	}
	e.Say.Inner = slices.Concat(sender, u.Inner)
	h.entries = append(h.entries, e)
	h.trim()
}

func containsBody(inner []byte) bool {
	return bytes.Contains(inner, []byte("<body>")) || bytes.Contains(inner, []byte("<body "))
}

// trim drops the oldest entries. Reactions displace only other reactions.
func (h *history) trim() {
	reactions := 0
	for i := len(h.entries) - 1; i >= 0; i-- {
		if e := &h.entries[i]; e.kind == entryReaction {
			reactions++
			if reactions > maxReactions || len(e.Say.Inner) > maxReactionBytes {
				h.entries = slices.Delete(h.entries, i, i+1)
			}
		}
	}
	h.entries = slices.Delete(h.entries, 0, h.first(maxHistoryMessages, maxHistoryBytes))
}

// first returns the index from which the entries hold at most so many messages, of so many bytes.
func (h *history) first(messages, size int) int {
	first := len(h.entries)
	for i := first - 1; i >= 0 && messages > 0; i-- {
		if e := &h.entries[i]; e.kind != entryReaction {
			size -= e.size()
			if size < 0 {
				break
			}
			messages, first = messages-1, i
		}
	}
	return first
}

// recent returns the entries that a joiner gets.
func (h *history) recent() []room.Past {
	var all []room.Past
	for _, e := range h.entries[h.first(maxRecentMessages, maxRecentBytes):] {
		if e.kind != entrySealed {
			all = append(all, e.Past)
		}
	}
	return all
}

// search returns the index of the first entry from a time on, and whether it has that very time.
func (h *history) search(at room.Time) (int, bool) {
	return slices.BinarySearchFunc(h.entries, at, func(e historyEntry, at room.Time) int { return cmp.Compare(e.At, at) })
}

// parseEntry returns the children of an entry without those that clients may not send, apart from the mark and the
// stanza id. It returns nil when they cannot be parsed.
func parseEntry(inner []byte) []*stanza.Element {
	st, err := stanza.Parse(stanza.Envelope{Name: "message"}.Append(nil, inner), relayedLimits)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(st.Children, func(c *stanza.Element) bool {
		byNode := len(c.Children) == 0 && (c.Is(module.NSChat, "identity") || c.Is(nsStanzaID, "stanza-id"))
		return !byNode && !mayRelay(c)
	})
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

// History returns the whole history, for a node that has just opened the room.
func (r *Room) History() []room.Past {
	all := make([]room.Past, len(r.history.entries))
	for i, e := range r.history.entries {
		all[i] = e.Past
	}
	return all
}

// MergeHistory merges another node's history. Occupants who joined here before it arrived receive the new ones among the
// recent entries, and those who have asked for pages are told to ask again.
func (r *Room) MergeHistory(_ time.Time, past []room.Past) []Effect {
	r.history.merge(past)
	return r.out.take()
}

func (h *history) merge(past []room.Past) {
	known, added := slices.Clone(h.entries), map[room.Time]bool{}
	for _, p := range past {
		if max(len(p.Say.ID), len(p.Say.Lang)) > h.cfg.Limits.ID {
			continue
		}
		p.Say.Inner = serialize(parseEntry(p.Say.Inner))
		if len(p.Say.Inner) == 0 || slices.ContainsFunc(known, func(e historyEntry) bool { return sameMessage(p, e.Past) }) {
			continue
		}
		i, taken := h.search(p.At)
		for taken {
			p.At++
			i, taken = h.search(p.At)
		}
		h.entries = slices.Insert(h.entries, i, historyEntry{p, kindOf(p.Say.Inner)})
		added[p.At] = true
	}
	if len(added) == 0 {
		return
	}
	h.trim()
	news := slices.DeleteFunc(h.recent(), func(p room.Past) bool { return !added[p.At] })
	for _, o := range h.roster.local {
		if o.wantsHistory && !o.isAway() {
			for _, p := range news {
				h.out.emit(h.message(o, p))
			}
		}
		if o.hasPages && !o.isAway() {
			h.out.send(o, h.cfg.envelope("message", "", ""), module.HistoryChanged().Bytes())
		}
	}
}

// sameMessage reports whether two history entries from different nodes are the same message. With an id their content may
// differ, because one node may have missed an edit, or a change of the sender's name or role.
func sameMessage(a, b room.Past) bool {
	return a.Say.From == b.Say.From && a.Say.ID == b.Say.ID && (a.Say.ID != "" || bytes.Equal(a.Say.Inner, b.Say.Inner)) &&
		a.At.Clock().Sub(b.At.Clock()).Abs() < duplicateWindow
}

// message returns a history entry as the delayed message that a joiner receives.
func (h *history) message(to *occupant, p room.Past) Deliver {
	v := h.cfg.envelope("message", "groupchat", string(p.Say.From))
	v.To = to.jid
	v.ID = p.Say.ID
	v.Lang = p.Say.Lang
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
	stanzas, chars := limit("maxstanzas", maxRecentMessages+maxReactions), limit("maxchars", 2*maxRecentBytes)
	since, _ := time.Parse(time.RFC3339, request.Attr("since")) // zero if absent or malformed
	if n := limit("seconds", -1); n >= 0 && now.Add(-time.Duration(n)*time.Second).After(since) {
		since = now.Add(-time.Duration(n) * time.Second)
	}
	to.wantsHistory = stanzas > 0 && chars > 0
	var effects []Effect
	for _, p := range slices.Backward(h.recent()) {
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
		h.entries = slices.DeleteFunc(h.entries, func(p historyEntry) bool {
			return p.Say.ID == a.id && (a.kind == moderation || string(p.Say.From) == o.nick)
		})
		return
	}
	i := h.find(a.id, o)
	if i < 0 {
		return
	}
	children := parseEntry(h.entries[i].Say.Inner)
	if body := slices.IndexFunc(children, func(e *stanza.Element) bool { return e.Is(nsClient, "body") }); body >= 0 {
		children[body] = stanza.New(nsClient, "body").WithText(a.text)
		h.entries[i].Say.Inner = serialize(children)
		h.trim()
	}
}
