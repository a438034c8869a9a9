package module

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const avIdentity = "av_moderation"

// Moderation is the state of one media type.
type Moderation struct {
	mediaType string
	Field     room.Field[bool]   // only moderators and approved occupants may send
	Actor     room.Field[string] // nick of whoever switched it last
	Approval  room.Field[string] // by nick: when a moderator approved it, or asked it to unmute
}

func newModeration(mediaType string) Moderation {
	return Moderation{
		mediaType: mediaType,
		Field:     room.Field[bool]{Key: "moderated-" + mediaType, Codec: room.Bool, Restricts: true},
		Actor:     room.Field[string]{Key: "moderator-" + mediaType, Codec: room.String},
		Approval:  room.Field[string]{Key: "approved-" + mediaType + "/", Codec: room.String},
	}
}

// The moderation of each media type.
var (
	AudioModeration  = newModeration("audio")
	VideoModeration  = newModeration("video")
	ScreenModeration = newModeration("desktop")

	moderations = []Moderation{AudioModeration, VideoModeration, ScreenModeration}
)

// AVModeration is Jitsi's av_moderation component.
// isExempt reports whether an occupant may speak without an approval.
func AVModeration(isExempt func(room.Reader, Occupant) bool) Module {
	return Module{
		Fields:  slices.Concat(AudioModeration.rules(), VideoModeration.rules(), ScreenModeration.rules()),
		Address: "avmoderation", Identity: avIdentity,

		Inherited: slices.Concat(AudioModeration.keys(), VideoModeration.keys(), ScreenModeration.keys()),
		Inherit: func(r Room, _ string, change room.Write) (writes []room.Write) {
			for _, m := range moderations {
				if change.Key == m.Field.Key { // as after any switch, but the main room's approvals hold here too
					writes = m.forget(r.State, m.approvedIn(r.MainRules))
				}
			}
			return append(writes, change)
		},

		Handle: func(r Room, req *Request) ([]room.Write, *Refusal) {
			if !req.From.Moderator {
				return nil, ModeratorsOnly()
			}
			if request := req.Stanza.Child("*", avIdentity); request != nil {
				for _, m := range moderations {
					if m.mediaType == request.Attr("mediaType") {
						return m.handle(req.Now, r, req.From, request)
					}
				}
			}
			return nil, BadRequest("want a mediaType of audio, video or desktop")
		},

		Changed: func(r Room, before room.Values, keys []string) (notices []Notice) {
			for _, m := range moderations {
				notices = append(notices, m.changed(r, before, keys)...)
			}
			return notices
		},

		Greet: func(r Room, to Occupant, g Greeting) (messages []*stanza.Element) {
			for _, m := range moderations {
				messages = append(messages, m.greet(r, to, g.Occasion)...)
			}
			return messages
		},

		// Nobody can tell a camera from a screen by its packets. So a source must pass for what its sender calls it, and
		// every video but the first counts as a screen too.
		MaySend: func(r Room, o Occupant, source room.Source) bool {
			switch {
			case source.Name.Kind() == room.Audio:
				return AudioModeration.Allows(r.State, o) || isExempt(r.State, o)
			case source.VideoType == room.Desktop:
				return ScreenModeration.Allows(r.State, o)
			case strings.HasSuffix(string(source.Name), "-v0"):
				return VideoModeration.Allows(r.State, o)
			}
			return VideoModeration.Allows(r.State, o) && ScreenModeration.Allows(r.State, o)
		},
	}
}

// Approval returns a value that changes whenever a moderator approves the sender of a source for its media type, or
// asks it to unmute. It is "" without an approval.
func Approval(state room.Reader, source room.Source) string {
	m := VideoModeration
	if source.Name.Kind() == room.Audio {
		m = AudioModeration
	} else if source.VideoType == room.Desktop {
		m = ScreenModeration
	}
	return m.Approval.Of(string(source.Name.Endpoint())).Get(state)
}

func (m Moderation) rules() []room.Rule {
	return []room.Rule{m.Field.Rule(), m.Actor.Rule(), m.Approval.Rule()}
}

func (m Moderation) keys() []string { return []string{m.Field.Key, m.Actor.Key, m.Approval.Key} }

func (m Moderation) approvedIn(state room.Values) map[string]bool {
	nicks := make(map[string]bool)
	for _, nick := range m.Approval.Subjects(state) {
		nicks[nick] = true
	}
	return nicks
}

// IsOn reports whether the media type is moderated.
func (m Moderation) IsOn(state room.Values) bool    { return m.Field.Get(state) }
func (m Moderation) wasUsed(state room.Values) bool { return m.Actor.Get(state) != "" }

func (m Moderation) isApproved(state room.Values, nick string) bool {
	return m.Approval.Of(nick).Get(state) != ""
}

// Allows reports whether an occupant may send the media type.
func (m Moderation) Allows(state room.Values, o Occupant) bool {
	return !m.IsOn(state) || o.Moderator || m.isApproved(state, o.Nick)
}

func (m Moderation) handle(now time.Time, r Room, from Occupant, request *stanza.Element) ([]room.Write, *Refusal) {
	_, approved, approves := strings.Cut(request.Attr("jidToWhitelist"), "/")
	_, rejected, rejects := strings.Cut(request.Attr("jidToBlacklist"), "/")
	switch enable := request.Attr("enable"); {
	case enable == strconv.FormatBool(m.IsOn(r.State)):
		return nil, nil
	case enable == "true", enable == "false":
		return append(m.forget(r.State, nil), m.Actor.Set(from.Nick), m.Field.Set(enable == "true")), nil
	case approves:
		present := make(map[string]bool)
		for _, o := range r.Occupants() {
			present[o.Nick] = true
		}
		if !present[approved] {
			return nil, NotFound("no such occupant")
		}
		maps.Copy(present, m.approvedIn(r.MainRules))
		return append(m.forget(r.State, present), m.Approval.Of(approved).Set(strconv.FormatInt(now.UnixMilli(), 36))), nil
	case rejects:
		return []room.Write{m.Approval.Of(rejected).Set("")}, nil
	}
	return nil, BadRequest("want enable, jidToWhitelist or jidToBlacklist")
}

// forget removes the approvals of all but the given nicks.
func (m Moderation) forget(state room.Values, keep map[string]bool) (writes []room.Write) {
	for _, nick := range m.Approval.Subjects(state) {
		if !keep[nick] {
			writes = append(writes, m.Approval.Of(nick).Set(""))
		}
	}
	return writes
}

func (m Moderation) changed(r Room, before room.Values, keys []string) (notices []Notice) {
	on, switched := m.IsOn(r.State), m.IsOn(r.State) != m.IsOn(before)
	if switched {
		notices = append(notices, NewNotice(nil, m.stateMessage(r)))
	}
	approved, rejected := make(map[string]bool), make(map[string]bool)
	for _, key := range keys {
		switch nick, ok := m.Approval.Subject(key); {
		case !ok:
		case m.isApproved(r.State, nick):
			approved[nick] = true
		case on && !switched:
			rejected[nick] = true
		}
	}
	moderators := func(o Occupant) bool { return o.Moderator }
	if on && (switched || len(approved) > 0) {
		notices = append(notices, NewNotice(moderators, m.listMessage(r, false)))
	}
	if len(rejected) > 0 {
		notices = append(notices, NewNotice(moderators, m.listMessage(r, true)),
			NewNotice(func(o Occupant) bool { return rejected[o.Nick] && !o.Moderator }, m.message(Object{"removed": true})))
	}
	if len(approved) > 0 {
		to := func(o Occupant) bool { return approved[o.Nick] }
		notices = append(notices, NewNotice(to, m.message(Object{"approved": true})))
	}
	return notices
}

func (m Moderation) greet(r Room, to Occupant, occasion Occasion) (messages []*stanza.Element) {
	on := m.IsOn(r.State)
	mayHaveMissed := m.wasUsed(r.State) && occasion == Resumed
	if on && occasion == Entered || mayHaveMissed {
		messages = append(messages, m.stateMessage(r))
	}
	switch {
	case !on:
	case to.Moderator:
		messages = append(messages, m.listMessage(r, false))
	case m.isApproved(r.State, to.Nick):
		messages = append(messages, m.message(Object{"approved": true}))
	case occasion == Resumed:
		messages = append(messages, m.message(Object{"removed": true}))
	}
	return messages
}

func (m Moderation) stateMessage(r Room) *stanza.Element {
	return m.message(Object{"enabled": m.IsOn(r.State), "actor": r.OccupantJID(m.Actor.Get(r.State))})
}

func (m Moderation) listMessage(r Room, removed bool) *stanza.Element {
	lists := make(Object)
	for _, each := range moderations {
		jids := []string{}
		if each.IsOn(r.State) {
			for _, nick := range each.Approval.Subjects(r.State) {
				jids = append(jids, r.OccupantJID(nick))
			}
		}
		lists[each.mediaType] = jids
	}
	content := Object{"whitelists": lists}
	if removed {
		content["removed"] = true
	}
	return m.message(content)
}

func (m Moderation) message(content Object) *stanza.Element {
	content["mediaType"] = m.mediaType
	return JSONMessage(avIdentity, content)
}
