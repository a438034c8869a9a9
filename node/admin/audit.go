package admin

import (
	"cmp"
	"context"
	"net/http"
	"os/user"
	"strings"

	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/node/web/listeners"
)

// AuditSearch serves /api/v1/audit.
type AuditSearch struct {
	Rooms roomname.Finder
	// Search asks all nodes.
	Search func(context.Context, history.Query, audit.Filter) ([]audit.Entry, history.Coverage)
}

// AuditEntries is the response of /api/v1/audit.
type AuditEntries struct {
	Entries []audit.Entry     `json:"entries"`          // newest first
	Titles  map[string]string `json:"titles,omitempty"` // of the stored rooms, by JID
	history.Coverage
}

func (a AuditSearch) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	values := r.URL.Query()
	get := func(name string) string { return strings.TrimSpace(values.Get(name)) }
	filter := audit.Filter{Actor: get("actor"), Target: get("target"), Action: get("action"), Outcome: audit.Outcome(get("outcome"))}
	query, err := history.ParseQuery(a.Rooms, values, "actor", "target", "action", "outcome")
	if err = cmp.Or(err, filter.Check()); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var found AuditEntries
	found.Entries, found.Coverage = a.Search(r.Context(), query, filter)
	found.Titles = roomname.Titles(a.Rooms, found.Entries, func(e audit.Entry) string { return e.Room })
	respond(w, r, found, nil)
}

// operatorOf names the sender of a request: the system user at a Unix socket, and otherwise only an address.
func operatorOf(r *http.Request) audit.Party {
	if uid, ok := strings.CutPrefix(r.RemoteAddr, listeners.UserPrefix); ok {
		p := audit.Party{Kind: audit.Operator, ID: "uid=" + uid, Method: "socket"}
		if u, err := user.LookupId(uid); err == nil {
			p.ID = u.Username
		}
		return p
	}
	p := audit.Party{Kind: audit.Operator, Method: "admin"}
	if ip, ok := forwarded.ParseAddr(r.RemoteAddr); ok {
		p.ID = ip.String()
	}
	return p
}
