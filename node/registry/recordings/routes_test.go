package recordings

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestOperatorReachesEveryRecordingAndAGuestNone(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(stored.Settings{Name: "maths"})
		orphan := s.record(room.ID, "bob")
		s.record("", "bob")
		s.record("", "")
		s.record("a room that this node has not heard of", "")
		s.call(204, operator, "DELETE /stored-rooms/"+room.ID, "")
		s.call(404, "", "GET /owned-recordings/"+orphan, "")
		equal(t, "lookups for a guest", s.described, 0)
		s.wantList("4 owner, 2 owner, 1 owner", operator, "")
		s.wantList("2 owner", "bob", "")
		s.call(200, operator, "POST /recordings/"+s.unnamedLink(orphan)+"/session", "")
		for suffix, status := range map[string]int{"/unknown": 404, "?room=" + room.ID: 404, "?room=%zz": 400, "?a=1&b=2": 400} {
			s.call(status, operator, "GET /owned-recordings"+suffix, "")
		}
	})
}

func TestPassLastsFourHoursLongerThanItsRecording(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(maths)
		id, key := s.record(room.ID, ""), room.Key(stored.HostKey)
		expires := time.Now().Add(6 * time.Hour)
		pass := s.passOf("ann", id)
		pass.Holder = "" // random
		equal(t, "pass", pass, sharelink.Grant{ID: id, Expires: expires, IsPass: true})
		must(t, s.records.Put(id, ownership{Login: loginAlways}))
		equal(t, "where no link will do", s.passOf(key, id), sharelink.Grant{ID: id, Expires: expires, IsPass: true, HostKey: 1})
		s.call(401, key, "POST /recordings/"+s.unnamedLink(id)+"/session", "")
	})
}

func TestSiteWithoutLoginCanKeepAndDropTheNeed(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		s.loginOff = true
		path := "/owned-recordings/" + s.record(s.store(stored.Settings{Name: "maths", RecordingsNeedLogin: true}).ID, "")
		for _, want := range []bool{true, false, false} {
			equal(t, "need_login", s.call(200, operator, "PATCH "+path, fmt.Sprintf(`{"need_login":%t}`, want)).NeedLogin, want)
		}
	})
}

func TestFailedDeletionTellsItsCauseOnlyToTheOperator(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		request := "DELETE /owned-recordings/" + s.record("", "ann")
		unfinished := fmt.Errorf("%w: /srv is read-only", archive.ErrUnfinished)
		for _, c := range []struct {
			bearer string
			err    error
			status int
			want   string
		}{
			{operator, unfinished, 503, unfinished.Error()},
			{"ann", unfinished, 503, archive.ErrUnfinished.Error()},
			{"ann", archive.ErrForeign, 400, archive.ErrForeign.Error()},
			{operator, io.EOF, 503, "the node cannot do this now; try again"},
		} {
			s.erase = func() (archive.Deletion, error) { return archive.Deletion{}, c.err }
			equal(t, "message", fmt.Sprint(s.call(c.status, c.bearer, request, "").Error), c.want)
		}
	})
}

func TestDeletionSucceedsUnlessOnlyAnAbsentNodeMayHaveTheFiles(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		s.record("", "ann")
		for _, deletion := range []archive.Deletion{{}, {Found: true, Absent: make([]archive.Absentee, 1)}} {
			id := s.record("", "ann")
			s.erase = func() (archive.Deletion, error) { return deletion, nil }
			s.call(204, "ann", "DELETE /owned-recordings/"+id, "")
			s.call(404, "ann", "POST /recordings/"+s.unnamedLink(id)+"/session", "")
			s.wantList("1 owner", operator, "")
		}
	})
}

func TestRecordingDeletedDuringAChangeIsNotFound(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		id := s.record("", "ann")
		s.duringLookup = func() { s.Forget(id) }
		s.call(404, "ann", "PATCH /owned-recordings/"+id, needLogin)
	})
}

func TestChangesAreRateLimited(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		path := "/owned-recordings/" + s.record("", "ann")
		for range 100 {
			s.call(400, "ann", "PATCH "+path, revoke)
			s.call(400, "ann", "POST "+path+"/links", needLogin)
		}
		s.call(429, "ann", "DELETE "+path, "")
		s.call(200, "ann", "GET "+path, "")
	})
}
