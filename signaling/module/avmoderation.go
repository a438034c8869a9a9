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

// moderation is the state of one media type.
type moderation struct {
	mediaType string
	Field     room.Field[bool]   // only moderators and approved occupants may send
	actor     room.Field[string] // nick of whoever switched it last
	approval  room.Field[string] // by nick: when a moderator approved it, or asked it to unmute
}

func newModeration(mediaType string) moderation {
	return moderation{
		mediaType: mediaType,
		Field:     room.Field[bool]{Key: "moderated-" + mediaType, Codec: room.Bool, Restricts: true},
		actor:     room.Field[string]{Key: "moderator-" + mediaType, Codec: room.String},
		approval:  room.Field[string]{Key: "approved-" + mediaType + "/", Codec: room.String},
	}
}

var (
	audioModeration, videoModeration, screenModeration = newModeration("audio"), newModeration("video"), newModeration("desktop")

	moderations = []moderation{audioModeration, videoModeration, screenModeration}
)

// avModeration is Jitsi's av_moderation component.
// isExempt reports whether an occupant may speak without an approval.
func avModeration(isExempt func(room.Reader, Occupant) bool) Module {
	return Module{
		Fields:  slices.Concat(audioModeration.rules(), videoModeration.rules(), screenModeration.rules()),
		Address: "avmoderation", Identity: avIdentity,

		Inherited: slices.Concat(audioModeration.keys(), videoModeration.keys(), screenModeration.keys()),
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
				return nil, moderatorsOnly()
			}
			if request := req.Stanza.Child("*", avIdentity); request != nil {
				for _, m := range moderations {
					if m.mediaType == request.Attr("mediaType") {
						return m.handle(req.Now, r, req.From, request)
					}
				}
			}
			return nil, badRequest("want a mediaType of audio, video or desktop")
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
				return audioModeration.Allows(r.State, o) || isExempt(r.State, o)
			case source.VideoType == room.Desktop:
				return screenModeration.Allows(r.State, o)
			case strings.HasSuffix(string(source.Name), "-v0"):
				return videoModeration.Allows(r.State, o)
			}
			return videoModeration.Allows(r.State, o) && screenModeration.Allows(r.State, o)
		},
	}
}

// Approval returns a value that changes whenever a moderator approves the sender of a source for its media type, or
// asks it to unmute. It is "" without an approval.
func Approval(state room.Reader, source room.Source) string {
	m := videoModeration
	if source.Name.Kind() == room.Audio {
		m = audioModeration
	} else if source.VideoType == room.Desktop {
		m = screenModeration
	}
	return m.approval.Of(string(source.Name.Endpoint())).Get(state)
}

func (m moderation) rules() []room.Rule {
	return []room.Rule{m.Field.Rule(), m.actor.Rule(), m.approval.Rule()}
}

func (m moderation) keys() []string { return []string{m.Field.Key, m.actor.Key, m.approval.Key} }

func (m moderation) approvedIn(state room.Values) map[string]bool {
	nicks := make(map[string]bool)
	for _, nick := range m.approval.Subjects(state) {
		nicks[nick] = true
	}
	return nicks
}

func (m moderation) IsOn(state room.Values) bool    { return m.Field.Get(state) }
func (m moderation) wasUsed(state room.Values) bool { return m.actor.Get(state) != "" }

func (m moderation) isApproved(state room.Values, nick string) bool {
	return m.approval.Of(nick).Get(state) != ""
}

func (m moderation) Allows(state room.Values, o Occupant) bool {
	return !m.IsOn(state) || o.Moderator || m.isApproved(state, o.Nick)
}

func (m moderation) handle(now time.Time, r Room, from Occupant, request *stanza.Element) ([]room.Write, *Refusal) {
	_, approved, approves := strings.Cut(request.Attr("jidToWhitelist"), "/")
	_, rejected, rejects := strings.Cut(request.Attr("jidToBlacklist"), "/")
	switch enable := request.Attr("enable"); {
	case enable == strconv.FormatBool(m.IsOn(r.State)):
		return nil, nil
	case enable == "true", enable == "false":
		return append(m.forget(r.State, nil), m.actor.Set(from.Nick), m.Field.Set(enable == "true")), nil
	case approves:
		present := make(map[string]bool)
		for _, o := range r.Occupants() {
			present[o.Nick] = true
		}
		if !present[approved] {
			return nil, notFound("no such occupant")
		}
		maps.Copy(present, m.approvedIn(r.MainRules))
		return append(m.forget(r.State, present), m.approval.Of(approved).Set(strconv.FormatInt(now.UnixMilli(), 36))), nil
	case rejects:
		return []room.Write{m.approval.Of(rejected).Set("")}, nil
	}
	return nil, badRequest("want enable, jidToWhitelist or jidToBlacklist")
}

// forget removes the approvals of all but the given nicks.
func (m moderation) forget(state room.Values, keep map[string]bool) (writes []room.Write) {
	for _, nick := range m.approval.Subjects(state) {
		if !keep[nick] {
			writes = append(writes, m.approval.Of(nick).Set(""))
		}
	}
	return writes
}

func (m moderation) changed(r Room, before room.Values, keys []string) (notices []Notice) {
	on, switched := m.IsOn(r.State), m.IsOn(r.State) != m.IsOn(before)
	if switched {
		notices = append(notices, notice(nil, m.stateMessage(r)))
	}
	approved, rejected := make(map[string]bool), make(map[string]bool)
	for _, key := range keys {
		switch nick, ok := m.approval.Subject(key); {
		case !ok:
		case m.isApproved(r.State, nick):
			approved[nick] = true
		case on && !switched:
			rejected[nick] = true
		}
	}
	moderators := func(o Occupant) bool { return o.Moderator }
	if on && (switched || len(approved) > 0) {
		notices = append(notices, notice(moderators, m.listMessage(r, false)))
	}
	if len(rejected) > 0 {
		notices = append(notices, notice(moderators, m.listMessage(r, true)),
			notice(func(o Occupant) bool { return rejected[o.Nick] && !o.Moderator }, m.message(object{"removed": true})))
	}
	if len(approved) > 0 {
		notices = append(notices, notice(func(o Occupant) bool { return approved[o.Nick] }, m.message(object{"approved": true})))
	}
	return notices
}

func (m moderation) greet(r Room, to Occupant, occasion Occasion) (messages []*stanza.Element) {
	on := m.IsOn(r.State)
	if on && occasion == Entered || m.wasUsed(r.State) && occasion == Resumed {
		messages = append(messages, m.stateMessage(r))
	}
	switch {
	case !on:
	case to.Moderator:
		messages = append(messages, m.listMessage(r, false))
	case m.isApproved(r.State, to.Nick):
		messages = append(messages, m.message(object{"approved": true}))
	case occasion == Resumed:
		messages = append(messages, m.message(object{"removed": true}))
	}
	return messages
}

func (m moderation) stateMessage(r Room) *stanza.Element {
	return m.message(object{"enabled": m.IsOn(r.State), "actor": r.OccupantJID(m.actor.Get(r.State))})
}

func (m moderation) listMessage(r Room, removed bool) *stanza.Element {
	lists := make(object)
	for _, each := range moderations {
		jids := []string{}
		if each.IsOn(r.State) {
			for _, nick := range each.approval.Subjects(r.State) {
				jids = append(jids, r.OccupantJID(nick))
			}
		}
		lists[each.mediaType] = jids
	}
	content := object{"whitelists": lists}
	if removed {
		content["removed"] = true
	}
	return m.message(content)
}

func (m moderation) message(content object) *stanza.Element {
	content["mediaType"] = m.mediaType
	return jsonMessage(avIdentity, content)
}
