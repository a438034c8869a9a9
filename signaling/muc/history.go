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

// What is remembered of the chat, for who comes later (XEP-0045 7.2.14), as Prosody does: so many messages with a body.
const (
	maxHistoryMessages = 20
	maxHistoryBytes    = 128 << 10
	// duplicateWindow is how far apart two nodes may have heard the same.
	duplicateWindow = time.Minute
	// The name of the speaker stands first in what is remembered, as XEP-0172 has it.
	nickStartTag, nickEndTag = `<nick xmlns="` + nsNick + `">`, "</nick>"
)

// addToHistory keeps what an occupant said to all.
func (r *Room) addToHistory(now time.Time, o *occupant, u room.Utterance) {
	if !bytes.Contains(u.Inner, []byte("<body>")) && !bytes.Contains(u.Inner, []byte("<body ")) {
		return
	}
	u.Inner = bytes.Clone(u.Inner)
	if name := nickname(o.presence); name != nil { // who reads it may never have seen o
		u.Inner = slices.Concat([]byte(nickStartTag), name, []byte(nickEndTag), u.Inner)
	}
	r.history = append(r.history, room.Past{At: room.At(now), Say: u})
	r.trimHistory()
}

func (r *Room) trimHistory() {
	size, from := 0, len(r.history)
	for from > 0 && len(r.history)-from < maxHistoryMessages {
		if size += len(r.history[from-1].Say.Inner); size > maxHistoryBytes {
			break
		}
		from--
	}
	r.history = slices.Delete(r.history, 0, from)
}

// nickname returns the text of the first element of XEP-0172, as it is written, nil when there is none.
func nickname(inner []byte) []byte {
	_, text, found := bytes.Cut(inner, []byte(nickStartTag))
	text, _, ends := bytes.Cut(text, []byte(nickEndTag))
	if !found || !ends || bytes.ContainsRune(text, '<') {
		return nil
	}
	return text
}

// History returns what was said last, for a node that has just opened the room.
func (r *Room) History() []room.Past { return slices.Clone(r.history) }

// Remember takes what another node remembers. Who joined here before it came is told what is new.
func (r *Room) Remember(_ time.Time, past []room.Past) []Effect {
	var effects []Effect
	for _, p := range past {
		v := r.envelope("message", string(p.Say.From))
		if max(len(p.Say.ID), len(p.Say.Lang)) > r.cfg.Limits.ID {
			continue
		}
		if p.Say.Inner = r.sanitizeRemoteMessage(v, p.Say.Inner); len(p.Say.Inner) == 0 || slices.ContainsFunc(r.history, func(q room.Past) bool { return sameMessage(p, q) }) {
			continue
		}
		at, _ := slices.BinarySearchFunc(r.history, p, func(a, b room.Past) int { return cmp.Compare(a.At, b.At) })
		r.history = slices.Insert(r.history, at, p)
		for _, o := range r.roster.local {
			if o.wantsHistory {
				effects = append(effects, r.historyMessage(o, p))
			}
		}
	}
	r.trimHistory()
	return effects
}

// sameMessage tells whether two nodes heard one message.
func sameMessage(a, b room.Past) bool {
	return a.Say.From == b.Say.From && a.Say.ID == b.Say.ID && bytes.Equal(a.Say.Inner, b.Say.Inner) &&
		a.At.Clock().Sub(b.At.Clock()).Abs() < duplicateWindow
}

// historyMessage returns what was said as who comes later gets it.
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

// historyFor returns what was said last, as far as the one who joins wants to know it.
func (r *Room) historyFor(now time.Time, to *occupant, x *stanza.Element) []Effect {
	stanzas, chars, since := maxHistoryMessages, maxHistoryBytes*2, time.Time{}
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
		if chars -= len(d.Stanza); len(effects) == stanzas || chars < 0 || p.At.Clock().Before(since) {
			break
		}
		effects = append(effects, d)
	}
	slices.Reverse(effects)
	return effects
}
