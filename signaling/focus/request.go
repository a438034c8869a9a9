package focus

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	maxRequestBody = 16 << 10

	statusOK, statusBadRequest = 200, 400 // of HTTP
)

// RequestHandler answers conference requests for one XMPP domain.
type RequestHandler struct{ Domain string }

// JID is the bare JID of the focus. Clients trust the room occupants whose real JID begins with it.
func (d RequestHandler) JID() string { return "focus@auth." + d.Domain }

// ResolveRoom returns the bare JID by which nodes know a room that a client named, or an error when it is none of the domain's.
func (d RequestHandler) ResolveRoom(s string) (string, error) {
	room, ok, err := mapper.Mapper{Domain: d.Domain}.Find(s)
	switch {
	case err != nil:
		return "", fmt.Errorf("room %w", err)
	case !ok, room.JID.Resourcepart() != "":
		return "", fmt.Errorf("room %.40q: want name@conference.%s", s, d.Domain)
	}
	return room.JID.String(), nil
}

// HandleIQ answers an IQ to focus.<domain>. It returns nil when nothing is to be answered.
func (d RequestHandler) HandleIQ(iq *stanza.Element) *stanza.Element {
	if kind := iq.Attr("type"); iq.Local != "iq" || kind != "get" && kind != "set" {
		return nil
	}
	if answer := courtesy(iq); answer != nil {
		return answer
	}
	request, ok := d.ParseRequest(iq)
	if !ok {
		return stanza.ErrorReply(iq, "cancel", "service-unavailable", "")
	}
	if request.Room == "" {
		return stanza.ErrorReply(iq, "modify", "bad-request", request.RoomError)
	}
	return d.Ready(iq, request.Room, nil)
}

// Request is a client's wish to begin a conference, or to come into one.
type Request struct {
	Room      string // bare JID by which nodes know it, "" when there is none by that name
	RoomError string // with the name
	// Session proves that the client has logged in before, "" when it has not.
	Session string
}

// ParseRequest reads the conference request in an IQ. ok is false when there is none.
func (d RequestHandler) ParseRequest(iq *stanza.Element) (r Request, ok bool) {
	request := iq.Child(nsFocus, "conference")
	if request == nil || iq.Local != "iq" || iq.Attr("type") != "set" {
		return r, false
	}
	room, err := d.ResolveRoom(request.Attr("room"))
	if err != nil {
		r.RoomError = err.Error()
	}
	r.Room, r.Session = room, request.Attr("session-id")
	return r, true
}

// IsLogout reports whether a client asks the focus to forget its log-in.
func (d RequestHandler) IsLogout(iq *stanza.Element) bool {
	return iq.Local == "iq" && iq.Attr("type") == "set" && iq.Child(nsFocus, "logout") != nil
}

// Login is what a client is told of its log-in where people log in.
type Login struct {
	Identity string // who it is, "" for a guest
	Session  string // what proves it from now on, "" when that is nothing new
	// Early: it may not join yet, and is to ask again by its session.
	MustWait bool
}

// Ready tells a client that it may join. With l nil nobody logs in.
func (d RequestHandler) Ready(iq *stanza.Element, room string, l *Login) *stanza.Element {
	property := func(name, value string) *stanza.Element {
		return stanza.New(nsFocus, "property", "name", name, "value", value)
	}
	ready := stanza.New(nsFocus, "conference", "ready", strconv.FormatBool(l == nil || !l.MustWait), "focusjid", d.JID(), "room", room)
	if l != nil {
		ready.Set("identity", l.Identity)
		ready.Set("session-id", l.Session)
	}
	return stanza.Result(iq, ready.
		With(property("authentication", strconv.FormatBool(l != nil)), property("externalAuth", "false"), property("sipGatewayEnabled", "false")))
}

// InvalidSession refuses a session that does not prove a log-in: the client then asks without it.
func (d RequestHandler) InvalidSession(iq *stanza.Element) *stanza.Element {
	return stanza.ErrorReply(iq, "modify", "not-acceptable", "log in again", stanza.New(nsFocus, "session-invalid"))
}

// NotAuthorized tells a client to log in, or to wait for a host.
func (d RequestHandler) NotAuthorized(iq *stanza.Element, why string) *stanza.Element {
	return stanza.ErrorReply(iq, "auth", "not-authorized", why)
}

// Misdirected tells a client that this node may not hold the room. A reservation error is the one refusal whose text Jitsi's clients pass on.
func (d RequestHandler) Misdirected(iq *stanza.Element, why string) *stanza.Element {
	return stanza.ErrorReply(iq, "cancel", "not-allowed", why, stanza.New(nsFocus, "reservation-error", "error-code", "421"))
}

// HandleJSON answers the body of a POST to /conference-request/v1 with an HTTP status and a body.
// login says that people log in.
func (d RequestHandler) HandleJSON(body []byte, login bool) (status int, answer []byte) {
	room, err := d.parse(body)
	if err != nil {
		b, _ := json.Marshal(map[string]string{"error": err.Error()})
		return statusBadRequest, b
	}
	// Properties that are not "true" are left out where the client only looks whether they are there: sipGatewayEnabled and
	// visitors-supported would be on for any string.
	b, _ := json.Marshal(map[string]any{
		"ready":      true,
		"focusJid":   d.JID(),
		"room":       room,
		"properties": map[string]string{"authentication": strconv.FormatBool(login), "externalAuth": "false"},
	})
	return statusOK, b
}

// RequestedRoom returns the room that such a body asks for, "" for none.
func (d RequestHandler) RequestedRoom(body []byte) string {
	room, _ := d.parse(body)
	return room
}

func (d RequestHandler) parse(body []byte) (string, error) {
	if len(body) > maxRequestBody {
		return "", fmt.Errorf("conference request: more than %d bytes", maxRequestBody)
	}
	var request struct{ Room string }
	if err := json.Unmarshal(body, &request); err != nil {
		return "", errors.New("conference request: not a JSON object with a room")
	}
	return d.ResolveRoom(request.Room)
}

// courtesy answers what any entity is asked: ping (XEP-0199) and disco#info (XEP-0030).
func courtesy(iq *stanza.Element) *stanza.Element {
	if iq.Attr("type") != "get" {
		return nil
	}
	if iq.Child(nsPing, "ping") != nil {
		return stanza.Result(iq)
	}
	if query := iq.Child(nsDisco, "query"); query != nil {
		return stanza.Result(iq, stanza.New(nsDisco, "query", "node", query.Attr("node")).With(
			stanza.New(nsDisco, "identity", "category", "component", "type", "generic", "name", "focus"),
			stanza.New(nsDisco, "feature", "var", nsDisco),
			stanza.New(nsDisco, "feature", "var", nsPing),
			stanza.New(nsDisco, "feature", "var", nsJingle)))
	}
	return nil
}
