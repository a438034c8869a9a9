package access

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// occupancyTimeout bounds the wait for the cluster to report whether a room is occupied.
const occupancyTimeout = 2 * time.Second

// Rooms are the conferences of this node.
type Rooms interface {
	// Refusal returns why this node may not hold a room, or "".
	Refusal(jid string) string
	// Preflight calls answer once with why a user may not join a room now, or with "".
	Preflight(person, jid string, answer func(denial string))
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
	desk := focus.RequestHandler{Domain: h.Domain}
	status, response := desk.HandleJSON(body, h.Login.Active())
	if reason := h.Rooms.Refusal(desk.RequestedRoom(body)); status == http.StatusOK && reason != "" {
		http.Error(w, reason, http.StatusMisdirectedRequest)
		return
	}
	if status == http.StatusOK && h.Login.Active() {
		if reason := h.denial(r, desk.RequestedRoom(body)); reason != "" {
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
	person, err := h.Login.Identify(r.Context(), bearer(r))
	if err != nil {
		return err.Error()
	}
	ctx, cancel := context.WithTimeout(r.Context(), occupancyTimeout)
	defer cancel()
	answer := make(chan string, 1)
	h.Rooms.Preflight(person, jid, func(denial string) { answer <- denial })
	select {
	case denial := <-answer:
		return denial
	case <-ctx.Done():
		return module.NoHost().Text
	}
}
