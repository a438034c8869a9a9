package focus

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	maxRequestBody = 16 << 10

	statusOK, statusBadRequest = 200, 400 // HTTP status codes
)

// RequestHandler answers conference requests for one XMPP domain.
type RequestHandler struct{ Domain string }

// JID is the bare JID of the focus. Clients trust the room occupants whose real JID begins with it.
func (h RequestHandler) JID() string { return "focus@auth." + h.Domain }

// ResolveRoom returns the canonical bare JID of a room name, or an error if the room is not in the domain.
func (h RequestHandler) ResolveRoom(s string) (string, error) {
	room, ok, err := mapper.Mapper{Domain: h.Domain}.Find(s)
	switch {
	case err != nil:
		return "", fmt.Errorf("room %w", err)
	case !ok, room.JID.Resourcepart() != "":
		return "", fmt.Errorf("room %.40q: want name@conference.%s", s, h.Domain)
	}
	return room.JID.String(), nil
}

// HandleIQ answers an IQ to focus.<domain>. It returns nil if the stanza needs no response.
func (h RequestHandler) HandleIQ(iq *stanza.Element) *stanza.Element {
	if kind := iq.Attr("type"); iq.Local != "iq" || kind != "get" && kind != "set" {
		return nil
	}
	if answer := handleCommonIQ(iq); answer != nil {
		return answer
	}
	request, ok := h.ParseRequest(iq)
	if !ok {
		return stanza.ErrorReply(iq, "cancel", "service-unavailable", "")
	}
	if request.Room == "" {
		return stanza.ErrorReply(iq, "modify", "bad-request", request.RoomError)
	}
	return h.Ready(iq, request.Room, nil)
}

// Request is a client's request to create or join a conference.
type Request struct {
	Room      string // canonical bare JID; "" if the name is invalid
	RoomError string // why the name is invalid
	// Session is the token of an earlier login, or "".
	Session string
}

// ParseRequest reads the conference request in an IQ. ok is false when there is none.
func (h RequestHandler) ParseRequest(iq *stanza.Element) (r Request, ok bool) {
	request := iq.Child(nsFocus, "conference")
	if request == nil || iq.Local != "iq" || iq.Attr("type") != "set" {
		return r, false
	}
	room, err := h.ResolveRoom(request.Attr("room"))
	if err != nil {
		r.RoomError = err.Error()
	}
	r.Room = room
	r.Session = request.Attr("session-id")
	return r, true
}

// IsLogout reports whether the IQ is a logout request.
func (h RequestHandler) IsLogout(iq *stanza.Element) bool {
	return iq.Local == "iq" && iq.Attr("type") == "set" && iq.Child(nsFocus, "logout") != nil
}

// LogoutSession returns the session token in a logout request, or "".
func (h RequestHandler) LogoutSession(iq *stanza.Element) string {
	return iq.Child(nsFocus, "logout").Attr("session-id")
}

// Login is the login state that a client gets if authentication is enabled.
type Login struct {
	Identity string // "" for a guest
	Session  string // new session token; "" if it is unchanged
	// MustWait means that the client may not join yet and should retry with its session token.
	MustWait bool
}

// Ready tells a client that it may join. l is nil if authentication is disabled.
func (h RequestHandler) Ready(iq *stanza.Element, room string, l *Login) *stanza.Element {
	property := func(name, value string) *stanza.Element {
		return stanza.New(nsFocus, "property", "name", name, "value", value)
	}
	ready := stanza.New(nsFocus, "conference", "ready", strconv.FormatBool(l == nil || !l.MustWait), "focusjid", h.JID(), "room", room)
	if l != nil {
		ready.Set("identity", l.Identity)
		ready.Set("session-id", l.Session)
	}
	return stanza.Result(iq, ready.
		With(property("authentication", strconv.FormatBool(l != nil)), property("externalAuth", "false"), property("sipGatewayEnabled", "false")))
}

// InvalidSession rejects a session token. The client then retries without it.
func (h RequestHandler) InvalidSession(iq *stanza.Element) *stanza.Element {
	return stanza.ErrorReply(iq, "modify", "not-acceptable", "log in again", stanza.New(nsFocus, "session-invalid"))
}

// NotAuthorized tells a client to log in, or to wait for a host.
func (h RequestHandler) NotAuthorized(iq *stanza.Element, why string, code errcode.Code) *stanza.Element {
	return stanza.ErrorReply(iq, "auth", "not-authorized", why, code.Element())
}

// Misdirected tells a client that this node may not host the room. It uses a reservation error, the only error whose
// text Jitsi's clients pass on.
func (h RequestHandler) Misdirected(iq *stanza.Element, why string) *stanza.Element {
	return stanza.ErrorReply(iq, "cancel", "not-allowed", why, stanza.New(nsFocus, "reservation-error", "error-code", "421"))
}

// HandleJSON answers a POST to /conference-request/v1. login is whether authentication is enabled.
func (h RequestHandler) HandleJSON(body []byte, login bool) (status int, answer []byte) {
	room, err := h.parse(body)
	if err != nil {
		b, _ := json.Marshal(map[string]string{"error": err.Error()})
		return statusBadRequest, b
	}
	// sipGatewayEnabled and visitors-supported are omitted: the client only tests their presence, so even "false" would enable them.
	b, _ := json.Marshal(map[string]any{
		"ready":      true,
		"focusJid":   h.JID(),
		"room":       room,
		"properties": map[string]string{"authentication": strconv.FormatBool(login), "externalAuth": "false"},
	})
	return statusOK, b
}

// RequestedRoom returns the room in a body for HandleJSON, or "".
func (h RequestHandler) RequestedRoom(body []byte) string {
	room, _ := h.parse(body)
	return room
}

func (h RequestHandler) parse(body []byte) (string, error) {
	if len(body) > maxRequestBody {
		return "", fmt.Errorf("conference request: more than %d bytes", maxRequestBody)
	}
	var request struct{ Room string }
	if err := json.Unmarshal(body, &request); err != nil {
		return "", errors.New("conference request: not a JSON object with a room")
	}
	return h.ResolveRoom(request.Room)
}

// handleCommonIQ answers the queries that every entity supports: ping (XEP-0199) and disco#info (XEP-0030).
func handleCommonIQ(iq *stanza.Element) *stanza.Element {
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
