package access

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// occupancyTimeout bounds the wait for the cluster to report whether a room is occupied.
const occupancyTimeout = 2 * time.Second

// Rooms are the conferences of this node.
type Rooms interface {
	// Refusal returns why this node may not hold a room, or "".
	Refusal(jid string) string
	// Occupied calls answer once with whether anybody is in a room, at any node.
	Occupied(jid string, answer func(bool))
}

// ConferenceHandler serves the HTTP conference request. Its answer is advisory: admission is enforced when the client joins over XMPP.
type ConferenceHandler struct {
	Domain string
	Login  *login.Service
	Rooms  Rooms
}

func (h ConferenceHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, "the body cannot be read", http.StatusBadRequest)
		return
	}
	desk := focus.Desk{Domain: h.Domain}
	status, response := desk.JSON(body, h.Login.Active())
	if reason := h.Rooms.Refusal(desk.RoomOf(body)); status == http.StatusOK && reason != "" {
		http.Error(w, reason, http.StatusMisdirectedRequest)
		return
	}
	if status == http.StatusOK && h.Login.Active() {
		if reason := h.denial(r, desk.RoomOf(body)); reason != "" {
			http.Error(w, reason, http.StatusForbidden)
			return
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(response) // a client that has disconnected needs no response
}

// denial returns why the sender of a request may not join a room now, or "" if it may.
func (h ConferenceHandler) denial(r *http.Request, jid string) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		token = ""
	}
	person, err := h.Login.Identify(r.Context(), strings.TrimSpace(token))
	if err != nil {
		return err.Error()
	}
	room, _, _ := strings.Cut(jid, "@")
	switch rights := h.Login.Rights(person, room); {
	case rights.Open:
		return ""
	case !rights.Enter:
		h.Login.Denied(person, room)
		return rights.Why
	case !h.occupied(r.Context(), jid):
		h.Login.Denied(person, room)
		return "the host is not here yet"
	}
	return ""
}

func (h ConferenceHandler) occupied(ctx context.Context, jid string) bool {
	ctx, cancel := context.WithTimeout(ctx, occupancyTimeout)
	defer cancel()
	answer := make(chan bool, 1)
	h.Rooms.Occupied(jid, func(occupied bool) { answer <- occupied })
	select {
	case occupied := <-answer:
		return occupied
	case <-ctx.Done():
		return false
	}
}
