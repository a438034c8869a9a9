package recordings

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestChangesAndLinksAreAudited(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		id := s.record(s.store(maths).ID, "")
		path := "/owned-recordings/" + id
		s.call(200, "ann", "PATCH "+path, "")
		s.call(403, "bob", "PATCH "+path, needLogin)
		s.call(403, "bob", "POST "+path+"/links", revoke)
		equal(t, "need_login", s.call(200, "ann", "PATCH "+path, needLogin).NeedLogin, true)
		first := archive.Link{Token: s.call(200, "ann", "POST "+path+"/links", "").Token}
		second := archive.Link{Token: s.call(200, "ann", "POST "+path+"/links", revoke).Token}
		pass := archive.Link{Token: s.call(200, "cem", "POST /recordings/"+second.Token+"/session", "").Token}
		s.call(200, "ann", "PATCH "+path, `{"need_login":false}`)
		target := audit.Party{Kind: audit.Recording, ID: id}
		entry := func(user string, action audit.Action, detail string) audit.Entry {
			return audit.Entry{Actor: audit.Person(s.User(user)), Action: action, Target: target, Room: "maths", Detail: detail}
		}
		label := func(l archive.Link) string {
			g, _ := s.Verify(time.Now(), l.Token)
			return "link:" + sharelink.Digest(g, l.Token)
		}
		withdrawal := func(e audit.Entry) audit.Entry {
			e.Withdraws = true
			return e
		}
		equal(t, "trail", s.trail, []audit.Entry{
			withdrawal(entry("ann", audit.ChangeRecording, "need_login true")),
			entry("ann", audit.LinkRecording, label(first)),
			withdrawal(entry("ann", audit.LinkRecording, label(second)+", all others revoked")),
			entry("cem", audit.LinkRecording, pass.Label()+", for a login"),
			entry("ann", audit.ChangeRecording, "need_login false"),
		})
	})
}

func TestPassNamesItsHolder(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(stored.Settings{Name: "maths", Owner: "account:former", CoHosts: []string{"bob", "ann", "eve"}})
		lesson, own := s.record(room.ID, ""), s.record("", "cem")
		s.call(200, operator, "PATCH /stored-rooms/"+room.ID, `{"owner":"account:ann"}`)
		room, _ = s.rooms.Get(room.ID)
		for want, pass := range map[string]sharelink.Grant{
			"account:ann":         s.passOf("ann", lesson),
			"account:cem":         s.passOf("cem", own),
			"account:bob":         s.passOf("bob", lesson),
			"account:eve":         s.passOf("eve", lesson),
			"operator":            s.passOf(operator, own),
			"host-key:" + room.ID: s.passOf(room.Key(stored.HostKey), lesson),
		} {
			holder, found := s.HolderOf(pass)
			equal(t, "holder", []any{holder.Label(), holder.Method, found}, []any{want, "pass", true})
		}
		_, found := s.HolderOf(sharelink.Grant{ID: lesson, Holder: sharelink.Operator})
		equal(t, "found for a link", found, false)
	})
}
