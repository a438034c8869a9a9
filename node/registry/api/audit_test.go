package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/atoll-mesh/atoll/node/audit"
)

func TestChangesAreAuditedWithTheValuesThatGiveAccess(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", `POST ~ {"name":"a"}`, success)
		at := "~/" + room.ID
		s.do("ann", "PATCH "+at+` {"name":"a"}`, success)
		s.do("bob", "DELETE "+at, NotFound)
		s.do("ann", "PATCH "+at+` {"name":"b","title":"T","access":"open","co_hosts":["bob","eve"]}`, success)
		s.do("ann", "PATCH "+at+` {"controls":{"restrict_chat":true},"recordings_need_login":true,"expires":"2001-01-01T00:00:00Z"}`, success)
		s.do("ann", "POST "+at+`/revoke {"keys":["stream","viewer"]}`, success)
		key := s.do(operator, "PATCH "+at+` {"owner":""}`, success).Keys.Host
		s.do(key, "DELETE "+at, success)
		var got []string
		for _, e := range s.trail {
			s.want("target", e.Target, audit.Party{Kind: audit.StoredRoom, ID: room.ID})
			got = append(got, fmt.Sprintf("%s %s %s: %s", e.Actor.Label(), e.Action, e.Room, e.Detail))
		}
		equal(s.t, "trail", got, []string{
			"account:ann room.create a: owner [account:ann]; access lobby",
			"account:ann room.change b: name; title; access open; co_hosts [bob eve]",
			"account:ann room.change b: controls; recordings_need_login; expires",
			"account:ann room.revoke b: viewer, stream",
			"operator room.change b: owner []",
			"operator room.revoke b: host, viewer, stream",
			"host-key:" + room.ID + " room.delete b: ",
		})
	})
}

func TestActorKeepsWhatTheListenerKnows(t *testing.T) {
	atSite(t, true, func(s *site) {
		var got []audit.Party
		s.server.Handle("GET /actor", func(_ http.ResponseWriter, r *http.Request, _ Caller) error {
			got = append(got, audit.ActorOf(r.Context()))
			return nil
		})
		root := audit.Party{Kind: audit.Operator, ID: "root"}
		for _, known := range []audit.Party{root, {Kind: audit.Guest, Address: s.client}} {
			r := httptest.NewRequestWithContext(audit.WithActor(s.t.Context(), known), http.MethodGet, "/actor", nil)
			r.Header.Set("Authorization", "Bearer "+operator)
			s.server.ServeHTTP(httptest.NewRecorder(), r)
		}
		equal(s.t, "actors", got, []audit.Party{root, {Kind: audit.Operator, Method: "api-key", Address: s.client}})
	})
}
