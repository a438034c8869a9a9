package conference

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/preview"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxPreviewCredential bounds the host key, the seat token and the check value of a query.
const maxPreviewCredential = 1024

// SetPreviews makes the router answer who is in a meeting. It must be called before the first stanza.
func (r *Router) SetPreviews(service *preview.Service) { r.previews = service }

// handlePreview reports whether st asks who is in a meeting. Whom this node's own rules keep out causes no lookup.
func (r *Router) handlePreview(s Session, st *stanza.Element) bool {
	e := st.Child(preview.Namespace, "glance")
	isGet := st.Local == "iq" && st.Attr("type") == "get"
	if e == nil || r.previews == nil || !isGet {
		return false
	}
	jid, err := r.requests.ResolveRoom(e.Attr("room"))
	q := preview.Query{Room: jid, Person: r.personOf(s, e.Attr("session-id")), HostKey: e.Attr("host-key"), Seat: e.Attr("seat"), Check: e.Attr("check")}
	if _, place := (mapper.Mapper{Domain: r.requests.Domain}).Main(jid); err != nil || place != "" || max(len(q.HostKey), len(q.Seat), len(q.Check)) > maxPreviewCredential {
		refuse(s, st, "modify", "bad-request")
		return true
	}
	if r.rooms.cfg.recheck(q.Person) != nil {
		q.Person = ""
	}
	rights := r.rooms.cfg.rightsOf(q.Person, jid)
	q.MayHost = !rights.Follower
	result := stanza.Result(st)
	reply := func(a preview.Answer) { s.Send(result.With(a.Element()).Bytes()) }
	switch {
	case !rights.Enter, r.rooms.cfg.isRetired(time.Now(), jid):
		reply(preview.Answer{})
	case !r.previews.Ask(s.Network(), q, reply):
		refuse(s, st, "wait", "resource-constraint")
	}
	return true
}

// personOf returns who a client would be after a conference request with a session token.
func (r *Router) personOf(s Session, token string) string {
	login := r.rooms.cfg.Login
	if login == nil || !login.Active() || token == "" {
		return s.Person()
	}
	if name, own := login.SessionToken(s.Person()); name != "" && own == "" { // it has a JWT
		return s.Person()
	}
	if person, ok := login.VerifySessionToken(token); ok {
		return person
	}
	return ""
}

// Preview is [preview.Finder].Local. It opens no room.
func (r *Rooms) Preview(ctx context.Context, q preview.Query) (preview.Answer, bool) {
	found := make(chan preview.Answer, 1)
	err := r.call(ctx, q.Room, func(c *Conference, now time.Time) error {
		if c.IsBreakout || !c.gate.IsOpen() {
			return part.ErrNoRoom
		}
		var a preview.Answer
		a.Count, a.Names = c.MUC.Admission().Glance(c.access.rightsToPreview(q), c.tickets.seatOf(now, q.Seat), q.Check, preview.MaxNames)
		found <- a
		return nil
	})
	if err != nil {
		return preview.Answer{}, false
	}
	return <-found, true
}

func (a *access) rightsToPreview(q preview.Query) muc.Rights {
	granted, s := a.cfg.rightsOf(q.Person, a.JID), a.stored
	if s.IsMissing() {
		return muc.Rights{}
	}
	granted = s.Restrict(granted, q.Person, &part.HostKey{Text: q.HostKey})
	granted.Host = granted.Host && q.MayHost
	return granted
}
