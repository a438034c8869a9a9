package recordings

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	needLogin = `{"need_login":true}`
	revoke    = `{"revoke_others":true}`
)

var maths = stored.Settings{Name: "maths", Title: "Maths 7b", Owner: "account:ann", CoHosts: []string{"bob"}}

func TestRoles(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(maths)
		lesson, own := "/owned-recordings/"+s.record(room.ID, "bob"), "/owned-recordings/"+s.record("", "bob")
		nobodys := "/owned-recordings/" + s.record("", "")
		s.wantList("1 owner", "ann", "")
		s.wantList("2 owner, 1 co_host", "bob", "")
		s.wantList("1 co_host", "bob", "?room="+room.ID)
		s.wantList("1 co_host", "bob@maths", "")
		s.wantList("1 co_host", room.Key(stored.HostKey), "")
		for _, stranger := range []string{"", "cem", "ann@other"} {
			s.wantList("", stranger, "")
			for _, request := range []string{"GET " + lesson, "PATCH " + own, "DELETE " + lesson, "POST " + own + "/links", "GET " + nobodys, "GET /owned-recordings?room=" + room.ID} {
				s.call(404, stranger, request, "")
			}
		}
		for _, request := range []string{"PATCH " + lesson, "DELETE " + lesson, "POST " + lesson + "/links"} {
			s.call(403, "bob", request, "")
		}
		for _, query := range []string{"?room=", "?rooms=" + room.ID, "?limit=201"} {
			s.call(400, "ann", "GET /owned-recordings"+query, "")
		}
		if r := s.call(200, "bob", "GET "+lesson, ""); r.RoomID != room.ID || r.Room != "maths" || r.Title != "Maths 7b" || r.Seconds != 7200 {
			t.Errorf("got %+v", r)
		}
		if r := s.call(200, "bob", "GET "+own, ""); r.RoomID != "" || r.Room != "team/café" || !r.Started.Equal(time.Now()) {
			t.Errorf("got %+v", r)
		}
		s.call(200, "ann", "PATCH /stored-rooms/"+room.ID, `{"co_hosts":[]}`)
		s.wantList("2 owner", "bob", "")
	})
}

func TestFirstHostKeepsARecording(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		id := s.record("", "cem")
		s.Note(id, "", s.User("ann"))
		synctest.Wait()
		s.wantList("1 owner", "cem", "")
		s.Note(id, s.store(maths).ID, nil)
		s.Note(id, "", s.User("cem"))
		synctest.Wait()
		s.wantList("1 owner", "cem", "")
		s.wantList("", "ann", "")
		s.Note(id, s.store(stored.Settings{Name: "art", Owner: "account:cem", CoHosts: []string{"bob"}}).ID, nil)
		synctest.Wait()
		s.wantList("1 co_host", "bob", "")
	})
}

func TestRecordingsOutliveTheirRoom(t *testing.T) {
	for name, end := range map[string]func(*site, stored.Room){
		"deleted": func(s *site, room stored.Room) { s.call(204, "cem", "DELETE /stored-rooms/"+room.ID, "") },
		"expired": func(s *site, _ stored.Room) {
			time.Sleep(2 * time.Hour)
			s.wantList("1 co_host", "bob", "")
			time.Sleep(48 * time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			atSite(t, func(t *testing.T, s *site) {
				room := s.store(maths)
				id := s.record(room.ID, "")
				_, err := s.rooms.Update(time.Now(), registry.User, room.ID, func(r stored.Room) (stored.Room, error) {
					edit := r.Settings
					edit.Owner, edit.RecordingsNeedLogin, edit.Expires = "account:cem", true, time.Now().Add(time.Hour).Unix()
					return r.Edit(time.Now(), edit), nil
				})
				must(t, err)
				s.wantList("", "ann", "")
				end(s, room)
				s.store(maths)
				s.wantList("1 owner", "cem", "")
				s.wantList("", "ann", "")
				s.wantList("", "bob", "")
				s.wantOpens(sharelink.ErrNeedsLogin, s.unnamedLink(id))
			})
		})
	}
}

func TestPagesCoverAllRoomsAndCostTheirLength(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		rooms := []string{"", s.store(maths).ID, s.store(stored.Settings{Name: "art", Owner: "account:bob"}).ID, s.store(stored.Settings{Name: "x"}).ID}
		for i := range 9 {
			s.record(rooms[i%len(rooms)], "bob")
		}
		next := s.wantList("9 owner, 7 owner, 6 co_host", "bob", "?limit=3")
		if s.described != 3 {
			t.Errorf("the archive was asked for %d", s.described)
		}
		next = s.wantList("5 owner, 3 owner, 2 co_host", "bob", "?limit=3&after="+next)
		if next = s.wantList("1 owner", "bob", "?limit=3&after="+next); next != "" {
			t.Errorf("the last page leads to %s", next)
		}
	})
}

func TestLinksThatNeedALogin(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		id := s.record(s.store(maths).ID, "")
		path, shared := "/owned-recordings/"+id, s.unnamedLink(id)
		unlock := "POST /recordings/" + shared + "/session"
		s.wantOpens(nil, shared)
		own := s.call(200, "ann", "PATCH "+path, needLogin).Token
		s.wantOpens(sharelink.ErrNeedsLogin, shared)
		s.call(401, "", unlock, "")
		s.call(403, "cem@other", unlock, "")
		s.call(403, "cem", "POST /recordings/"+shared+"x/session", "")
		viewers := s.call(200, "cem", unlock, "").Token
		time.Sleep(PassLifetime + 2*time.Hour - time.Second)
		s.wantOpens(nil, own, viewers)
		extended := s.call(200, "cem", "POST /recordings/"+viewers+"/session", "").Token
		time.Sleep(time.Second)
		s.wantOpens(sharelink.ErrExpired, own, viewers, extended)

		s.loginOff = true
		s.wantOpens(sharelink.ErrNeedsLogin, shared)
		s.call(401, "cem", unlock, "")
		s.loginOff = false

		viewers = s.call(200, "cem", unlock, "").Token
		s.call(200, "ann", "PATCH "+path, `{"need_login":false}`)
		renewed := s.call(200, "ann", "POST "+path+"/links", revoke).Token
		s.wantOpens(sharelink.ErrRevoked, shared, viewers)
		s.call(403, "cem", unlock, "")
		s.wantOpens(nil, renewed, s.call(200, "ann", "POST "+path+"/links", "").Token, s.call(200, "ann", "GET "+path, "").Token)
	})
}

func TestRoomCoversRecordingsWithoutARecord(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		before := s.record("", "")
		time.Sleep(time.Second)
		s.store(stored.Settings{Name: "maths", RecordingsNeedLogin: true})
		s.wantOpens(nil, s.unnamedLink(before))
		s.wantOpens(sharelink.ErrNeedsLogin, s.unnamedLink(s.record("", "")))
	})
}

func TestPassEndsWithItsHostKey(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		s.loginOff = true
		room := s.store(stored.Settings{Name: "maths"})
		key, path := room.Key(stored.HostKey), "/owned-recordings/"+s.record(room.ID, "")
		s.wantList("1 owner", key, "")
		s.call(400, key, "PATCH "+path, needLogin)
		pass := s.call(200, key, "GET "+path, "").Token
		s.wantOpens(nil, pass)
		s.call(200, key, "POST /stored-rooms/"+room.ID+"/revoke", `{"keys":["host"]}`)
		s.wantOpens(sharelink.ErrRevoked, pass)
		s.call(401, key, "GET "+path, "")
	})
}

func TestIncompleteTableOpensNothing(t *testing.T) {
	atSiteWith(t, strings.Repeat("corrupt", 100), func(_ *testing.T, s *site) {
		id := s.record("", "")
		shared := s.unnamedLink(id)
		s.wantOpens(registry.ErrIncomplete, shared)
		for _, request := range []string{"GET /owned-recordings", "GET /owned-recordings/" + id, "POST /recordings/" + shared + "/session"} {
			s.call(503, "ann", request, "")
		}
	})
}

func TestOriginsWaitForACompleteTable(t *testing.T) {
	for file, want := range map[string]int{"": 2, "corrupt": 0} {
		atSiteWith(t, file, func(t *testing.T, s *site) {
			s.origins.Add("a.example", "0123456789ab@a.example", "a.example")
			if all := s.origins.All(); len(all) != want {
				t.Errorf("with the file %q: %q", file, all)
			}
		})
	}
}

func TestDeletion(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		id, elsewhere := s.record("", "ann"), s.record("", "ann")
		shared := s.unnamedLink(id)
		s.states[elsewhere] = archive.Deleted
		for state, status := range map[archive.State]int{archive.Recording: 400, archive.Unavailable: 503, archive.Deleting: 503} {
			s.states[id] = state
			s.call(status, "ann", "DELETE /owned-recordings/"+id, "")
			s.wantList("1 owner", "ann", "")
		}
		delete(s.states, id)
		s.call(204, "ann", "DELETE /owned-recordings/"+id, "")
		s.Note(id, s.store(maths).ID, nil)
		synctest.Wait()
		s.wantList("", "ann", "")
		s.wantOpens(sharelink.ErrDeleted, shared)
		equal(t, "records", s.records.Len(), 0)
	})
}

func TestFirstRoomElseFirstHostWinsWheneverNotesAreWritten(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		o := s.reopen() // not running
		for id, between := range map[string]func(){"together": func() {}, "apart": func() { o.writePending() }} {
			for _, room := range []string{"", "2", "1", ""} {
				o.Note(id+" stored", room, s.User("ann"))
				between()
			}
			for _, host := range []string{"", "ann", "bob"} {
				o.Note(id, "", s.User(host))
				between()
			}
			o.writePending()
			ofRoom, _ := o.get(id + " stored")
			ofHost, _ := o.get(id)
			equal(t, id, []any{ofRoom.Room, ofHost.User, len(o.pending.values)}, []any{"2", "account:ann", 0})
		}
	})
}

func TestPendingNotesAreBounded(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		o, ann := s.reopen(), s.User("ann") // not running
		for i := range 16385 {
			o.Note(strconv.Itoa(i), "", ann)
		}
		o.Note("0", "room", ann)
		equal(t, "notes, and the first one's room", []any{len(o.pending.values), o.pending.values["0"].Room}, []any{16384, "room"})
		equal(t, "the loss is reported", o.Unsaved() != nil, true)
	})
}

func TestHeirIsNotedAtTheStartAndAtTheRoomsEnd(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		for _, edit := range []string{`{"owner":"account:cem"}`, `{"recordings_need_login":true}`} {
			room := s.store(maths)
			r, _ := s.get(s.record(room.ID, "bob"))
			equal(t, "first heir", r.Heir, heirOf(room))
			s.call(200, operator, "PATCH /stored-rooms/"+room.ID, edit)
			room, _ = s.rooms.Get(room.ID)
			r, _ = s.get(r.ID)
			equal(t, "heir for a concurrent deletion", r.Heir, heirOf(room))
			s.call(204, operator, "DELETE /stored-rooms/"+room.ID, "")
			r, _ = s.get(r.ID)
			equal(t, "last heir", r.Heir, heirOf(room))
		}
	})
}

func TestRoomDoesNotCoverRecordingsOfOtherOwners(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		s.store(stored.Settings{Name: "maths", RecordingsNeedLogin: true})
		s.wantOpens(nil, s.unnamedLink(s.record("", "cem")))
	})
}

func TestRecordingWithoutAnOwnerLeavesNoRecord(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		s.Forget(s.record("", ""))
		equal(t, "records", s.records.Len(), 0)
	})
}

func TestNothingIsConfirmedBeforeItIsSaved(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room, ownerless := s.store(maths), s.store(stored.Settings{Name: "art"})
		at := " /owned-recordings/" + s.record("", "ann")
		file := filepath.Join(s.dir, table.File)
		must(t, errors.Join(os.Rename(file, file+".away"), os.Mkdir(file, 0o700)))
		requests := []struct {
			bearer, request, body string
			finally               int
		}{
			{"ann", "POST" + at + "/links", revoke, 404},
			{"ann", "PATCH" + at, `{"need_login":true}`, 404},
			{"ann", "DELETE" + at, "", 404},
			{"ann", "PATCH /stored-rooms/" + room.ID, `{"access":"login"}`, 404},
			{"ann", "DELETE /stored-rooms/" + room.ID, "", 404},
			{ownerless.Key(stored.HostKey), "POST /stored-rooms/" + ownerless.ID + "/revoke", `{"keys":["host"]}`, 401},
		}
		var first answer
		for _, r := range requests {
			first = s.call(503, r.bearer, r.request, r.body)
			again := s.call(503, r.bearer, r.request, r.body)
			equal(t, r.request, []api.Code{first.Error.Code, again.Error.Code}, []api.Code{api.Unconfirmed, api.Unconfirmed})
		}
		s.record(ownerless.ID, "")
		s.rooms.NoteUse(ownerless.ID, stored.Generations{}, nil)
		s.call(503, operator, "DELETE /stored-rooms/"+ownerless.ID, "")
		synctest.Wait()
		equal(t, "reported", s.Unsaved() != nil && s.rooms.Unsaved() != nil, true)

		must(t, errors.Join(os.Remove(file), os.Rename(file+".away", file)))
		time.Sleep(time.Minute)
		must(t, errors.Join(s.Unsaved(), s.rooms.Unsaved()))
		for _, r := range requests {
			s.call(r.finally, r.bearer, r.request, r.body)
		}
		s.wantList("2 owner", first.Changed.Keys.Host, "")
	})
}

func TestLinkDoesNotOutliveItsRecord(t *testing.T) {
	var link sharelink.Grant
	atSite(t, func(_ *testing.T, s *site) {
		link.ID = s.record("", "ann")
		link.Generation = s.Generation(link.ID)
	})
	atSite(t, func(t *testing.T, s *site) {
		equal(t, "undecided", errors.Is(s.Check(link, ""), registry.ErrIncomplete), true)
		time.Sleep(91 * 24 * time.Hour)
		equal(t, "deleted", errors.Is(s.Check(link, ""), sharelink.ErrDeleted), true)
	})
}

func TestRefusedWritesWarnOnceAMinute(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		var log strings.Builder
		s.log = slog.New(slog.NewTextHandler(&log, nil))
		request := "POST /owned-recordings/" + s.record("", "ann") + "/links"
		s.table.Close()
		s.call(503, "ann", request, revoke)
		var warnings []int
		for _, pause := range []time.Duration{0, time.Minute - 1, 1} {
			time.Sleep(pause)
			s.record("", "ann")
			warnings = append(warnings, strings.Count(log.String(), "WARN"))
		}
		equal(t, "warnings", warnings, []int{1, 1, 2})
	})
}

func TestNotesAreWrittenBeforeRunReturns(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		o := s.reopen()
		ctx, cancel := context.WithCancel(t.Context())
		o.records.Watch(func() { // during the first write
			o.Note("second", "", s.User("ann"))
			cancel()
		})
		o.Note("first", "", s.User("ann"))
		o.Run(ctx)
		equal(t, "records", o.records.Keys(), []string{"first", "second"})
	})
}
