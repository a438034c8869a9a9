package recordings

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

func TestOnlyTheOperatorDeletesARequiredRecording(t *testing.T) {
	for name, require := range map[string]func(s *site, id, room string){
		"made under a lifted rule": func(s *site, id, _ string) { s.NoteRequired(id) },
		"its room is under it":     func(s *site, _, _ string) { s.required = "maths" },
		"its room was under it":    func(s *site, _, _ string) { s.required = recordedName },
		"the room is renamed": func(s *site, _, room string) {
			s.required = "maths"
			s.call(200, operator, "PATCH "+room, `{"name":""}`)
		},
		"the room is deleted": func(s *site, _, room string) {
			s.required = "maths"
			s.call(204, "ann", "DELETE "+room, "")
		},
		"the rule is lifted after the upgrade": func(s *site, _, _ string) {
			s.required = recordedName
			must(s.t, s.completeUnbound(s.t.Context(), s))
			s.required = ""
		},
	} {
		t.Run(name, func(t *testing.T) {
			atSite(t, func(t *testing.T, s *site) {
				room := s.store(maths)
				id := s.recordUnbound(room.ID, room.Owner)
				path := " /owned-recordings/" + id
				equal(t, "may_delete before", s.call(200, "ann", "GET"+path, "").MayDelete, true)
				require(s, id, "/stored-rooms/"+room.ID)
				time.Sleep(time.Second)
				r := s.call(200, "ann", "PATCH"+path, `{"title":"x"}`)
				equal(t, "required, may_delete", []bool{r.Required, r.MayDelete}, []bool{true, false})
				s.call(403, "ann", "DELETE"+path, "")
				s.call(204, operator, "DELETE"+path, "")
				equal(t, "labels", s.labels.Len(), 0)
			})
		})
	}
}

func TestNodeWithoutTheNameDeletesNothingThatMayBeRequired(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		request := "DELETE /owned-recordings/" + s.record("", "ann")
		s.isOutside = true
		s.required = recordedName
		s.call(503, "ann", request, "")
		s.required = ""
		s.call(204, "ann", request, "")
	})
}

func TestRenaming(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		request := "PATCH /owned-recordings/" + s.record(s.store(maths).ID, "")
		s.call(403, "bob", request, `{"title":"x"}`)
		for _, title := range []string{`a\nb`, `a\u202eb`, `a\u2028b`, strings.Repeat("x", 201)} {
			s.call(400, "ann", request, `{"need_login":true,"title":"`+title+`"}`)
		}
		r := s.call(200, "ann", request, `{"title":" Fractions "}`)
		equal(t, "title, need_login", []any{r.Title, r.NeedLogin}, []any{"Fractions", false})
		equal(t, "without a title", s.call(200, "ann", request, `{"title":""}`).Title, "Maths 7b")
	})
}

func TestOwnerChoosesALifetimeWithinTheLimit(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		request := "POST /owned-recordings/" + s.record("", "ann") + "/links"
		short := s.call(200, "ann", request, `{"lifetime_seconds":60}`).Token
		long := s.call(200, "ann", request, `{"lifetime_seconds":7200000}`).Token
		for _, seconds := range []string{"0", "-1", "7200001", "9223372036854775807"} {
			refusal := s.call(400, "ann", request, `{"revoke_others":true,"lifetime_seconds":`+seconds+`}`)
			equal(t, "names the limit", strings.Contains(refusal.Error.Message, "7200000"), true)
		}
		s.wantOpens(nil, short)
		time.Sleep(time.Minute)
		s.wantOpens(sharelink.ErrExpired, short)
		s.wantOpens(nil, long)
	})
}
