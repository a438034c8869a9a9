package module

import (
	"fmt"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NotAcceptable refuses a request whose content is wrong.
func NotAcceptable(text string) *Refusal {
	return &Refusal{Type: "modify", Condition: "not-acceptable", Text: text}
}

// BadRequest refuses a malformed request.
func BadRequest(text string) *Refusal {
	return &Refusal{Type: "modify", Condition: "bad-request", Text: text}
}

// NotFound refuses a request for something that does not exist.
func NotFound(text string) *Refusal {
	return &Refusal{Type: "cancel", Condition: "item-not-found", Text: text}
}

// NotAllowed refuses a request that the room's state or rules exclude.
func NotAllowed(text string) *Refusal {
	return &Refusal{Type: "cancel", Condition: "not-allowed", Text: text}
}

// ModeratorsOnly refuses a request that needs the moderator's role.
func ModeratorsOnly() *Refusal {
	return &Refusal{Type: "auth", Condition: "forbidden", Text: "only moderators may do that"}
}

// OverLimit refuses a request that exceeds a limit.
func OverLimit(format string, args ...any) *Refusal {
	return &Refusal{Type: "wait", Condition: "resource-constraint", Text: fmt.Sprintf(format, args...)}
}

// NoHost is the refusal for somebody who must wait until another has opened the meeting.
func NoHost() *Refusal {
	detail := stanza.New(NSJitmeet, "room-does-not-exist")
	return &Refusal{"cancel", "not-allowed", "the host is not here yet", detail, errcode.NoHost}
}

// Because sets the refusal's code.
func (r *Refusal) Because(code errcode.Code) *Refusal {
	r.Code = code
	return r
}

// Reply returns the error that answers a stanza.
func (r *Refusal) Reply(st *stanza.Element) *stanza.Element {
	return stanza.ErrorReply(st, r.Type, r.Condition, r.Text, r.Detail, r.Code.Element())
}

// RemovalCode returns the code of a reason for which a module removes occupants or ends the meeting. Such a reason travels
// between nodes as its sentence.
func RemovalCode(reason string) errcode.Code {
	if reason == endedReason {
		return errcode.MeetingEnded
	}
	for _, r := range []*Refusal{mustStayClear(), checkRefusal("a", "", true), checkRefusal("", "a", true), checkRefusal("a", "b", true)} {
		if r.Text == reason {
			return r.Code
		}
	}
	return errcode.Code{}
}
