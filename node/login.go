package node

import (
	"context"
	"io"
	"net/http"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// LoginKey returns the key that a cluster signs session tokens with.
func LoginKey(secret identity.Secret) []byte { return secret.Derive("login pass") }

// SetLogin says who may come in from now on, and what those may do who are in. Settings that do not work change nothing.
func (n *Node) SetLogin(settings config.Login) error {
	path := n.login.Accounts()
	if err := n.login.Set(settings); err != nil {
		return err
	}
	for _, warning := range settings.Warnings {
		n.log.Warn("configuration", "warning", "login: "+warning)
	}
	if settings.Accounts != path {
		n.accounts.Reload()
	}
	if n.mesh != nil {
		if err := n.mesh.SetLogin(n.login.Active()); err != nil {
			n.log.Warn("tell the other nodes whether people log in", "error", err)
		}
	}
	n.rooms.RefreshRights()
	n.showFace()
	return nil
}

// loginOffer is what pages are told of how people log in.
func (n *Node) loginOffer() *web.Login {
	if !n.login.Active() {
		return nil
	}
	offer := &web.Login{Passwords: n.login.Passwords()}
	for _, p := range n.login.Providers() {
		offer.OpenID = append(offer.OpenID, web.OpenID{Name: p.Name, URL: openid.Root + p.Path})
	}
	return offer
}

// conferenceRequest answers clients that ask for a conference by HTTP. What counts is the join by XMPP: this is for them to know before.
func (n *Node) conferenceRequest(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, "the body cannot be read", http.StatusBadRequest)
		return
	}
	desk := focus.Desk{Domain: n.cfg.Domain}
	status, answer := desk.JSON(body, n.login.Active())
	if why := n.rooms.Refusal(desk.RoomOf(body)); status == http.StatusOK && why != "" {
		http.Error(w, why, http.StatusMisdirectedRequest)
		return
	}
	if status == http.StatusOK && n.login.Active() {
		if why := n.closed(r, desk.RoomOf(body)); why != "" {
			http.Error(w, why, http.StatusForbidden)
			return
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(answer) // a client that went away needs no answer
}

// closed says why somebody may not join a room now, "" when it may.
func (n *Node) closed(r *http.Request, room string) string {
	scheme, bearer, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		bearer = ""
	}
	person, err := n.login.Identify(r.Context(), strings.TrimSpace(bearer))
	if err != nil {
		return err.Error()
	}
	local, _, _ := strings.Cut(room, "@")
	rights := n.login.Rights(person, local)
	if rights.Open {
		return ""
	}
	if !rights.Enter {
		n.login.Denied(person, local)
		return rights.Why
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestGrace)
	defer cancel()
	here := make(chan bool, 1)
	n.rooms.Occupied(room, func(yes bool) { here <- yes })
	select {
	case yes := <-here:
		if yes {
			return ""
		}
	case <-ctx.Done():
	}
	n.login.Denied(person, local)
	return "the host is not here yet"
}
