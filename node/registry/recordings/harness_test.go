package recordings

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const operator = "0123456789abcdef0123456789abcdef"

const recordedName = "[team]caf%c3%a9"

var signingKey = sharelink.Key("key")

// site is one node's registry and API. It plays the archive, in which every recording is two hours long, and the login, whose tokens are names or
// name@room, and ~name for a display name alone.
type site struct {
	*Owners
	registrytest.People
	t      *testing.T
	server *api.Server
	table  *table.Table
	dir    string

	rules     map[string]muc.Rights // by a user's ID, for all rooms
	loggedOut string                // a key
	required  string                // the room of record-required
	isOutside bool                  // of the regions of all rooms
	loginOff  bool
	origins   Origins
	states    map[string]archive.State // if not ready
	described int
	recorded  int

	duringLookup func()
	erase        func() (archive.Deletion, error) // replaces Erase
	trail        []audit.Entry
}

func atSite(t *testing.T, test func(t *testing.T, s *site)) { atSiteWith(t, "", test) }

// atSiteWith begins with a file of the table.
func atSiteWith(t *testing.T, file string, test func(t *testing.T, s *site)) {
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		folder, err := data.Open(t.TempDir())
		must(t, err)
		defer func() { _ = folder.Close() }()
		if file != "" {
			must(t, folder.Write(table.File, []byte(file)))
		}
		records, err := table.Open(table.Config{Folder: folder, Log: log})
		must(t, err)
		defer records.Close()
		rooms := registry.Open(registry.Config{Table: records, IsAlone: func() bool { return file == "" }, Log: log})
		s := &site{Owners: Open(records, rooms, log), t: t, origins: OpenOrigins(records, rooms), states: map[string]archive.State{}}
		s.table, s.dir = records, folder.Path()
		settings := config.StoredRooms{Keys: config.APIKeys{sha256.Sum256([]byte(operator))}}
		rooms.SetPeople(&s.People)
		s.rules = map[string]muc.Rights{}
		s.SetPolicy(Policy{Login: s, MustRecord: s.mustRecord})
		isUnruled := func(*rights.Person) bool { return len(s.rules) == 0 }
		s.server = api.New(api.Config{
			Registry: rooms, Login: s, Settings: func() config.StoredRooms { return settings }, Log: log,
			DialIn: func() web.DialIn { return web.DialIn{} },
		})
		Routes{Owners: s.Owners, Archive: s, EntersEverywhere: isUnruled, Trail: s}.AddTo(s.server)

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { s.Run(ctx) })
		running.Go(func() { rooms.Run(ctx, func() {}) })
		test(t, s)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (s *site) Record(entries ...audit.Entry) { s.trail = append(s.trail, entries...) }

func (s *site) Active() bool { return !s.loginOff }

func (s *site) Identify(_ context.Context, token string) (string, error) { return token, nil }

func (s *site) User(person string) *rights.Person {
	if s.loginOff || person == "" {
		return nil
	}
	if name, ok := strings.CutPrefix(person, "~"); ok {
		return &rights.Person{Method: "account", Name: name}
	}
	name, room, isLimited := strings.Cut(person, "@")
	p := &rights.Person{Method: "account", ID: name}
	if isLimited {
		p.Scope = &rights.Scope{Room: room}
	}
	return p
}

func (*site) Realms() []string { return []string{"account:", "token:"} }

func (*site) WatchPeople(func()) {}

func (s *site) RightsOf(user *rights.Person, room string) muc.Rights {
	if user == nil {
		return muc.Rights{Enter: true}
	}
	if left, ok := s.rules[user.ID]; ok {
		return left
	}
	return muc.Rights{Enter: user.Scope == nil || user.Scope.Room == room}
}

func (s *site) CheckMark(key, _ string) error {
	if key == s.loggedOut {
		return errors.New("logged out")
	}
	return nil
}

// replace gives an account's name to a newcomer.
func (s *site) replace(name string) {
	s.Leave(time.Now(), "account:"+name)
	s.Remember(s.User(name))
}

func (s *site) mustRecord(name string) bool {
	return s.required != "" && cmp.Or(name, s.required) == s.required
}

// reopen returns owners that are not running.
func (s *site) reopen() *Owners {
	o := Open(s.table, s.rooms, s.log)
	o.SetPolicy(s.policy)
	return o
}

func (s *site) List(ctx context.Context) (archive.Listing, error) {
	return archive.Listing{Recordings: slices.Collect(maps.Values(s.Describe(ctx, s.records.Keys()...)))}, nil
}

func (s *site) Describe(_ context.Context, ids ...string) map[string]archive.Entry {
	if s.duringLookup != nil {
		s.duringLookup()
	}
	s.described += len(ids)
	entries := make(map[string]archive.Entry)
	for _, id := range ids {
		entries[id] = archive.Entry{ID: id, JID: recordedName + "@conference.example.org", State: cmp.Or(s.states[id], archive.Ready), Duration: 2 * time.Hour}
		if s.isOutside {
			entries[id] = archive.Entry{ID: id, State: archive.Ready}
		}
	}
	return entries
}

func (s *site) Erase(_ context.Context, id string) (archive.Deletion, error) {
	if s.erase != nil {
		return s.erase()
	}
	switch s.states[id] {
	case archive.Recording:
		return archive.Deletion{}, archive.ErrRecording
	case archive.Deleting:
		return archive.Deletion{Found: true}, archive.ErrUnfinished
	case archive.Unavailable:
		return archive.Deletion{Absent: make([]archive.Absentee, 1)}, nil
	}
	return archive.Deletion{Found: true}, nil
}

func (*site) Lifetimes() sharelink.Lifetimes {
	return sharelink.Lifetimes{Default: 1000 * time.Hour, Max: 2000 * time.Hour}
}

func (s *site) Link(id, holder string, expires time.Time) archive.Link {
	return s.Sign(sharelink.Grant{ID: id, Holder: holder, Expires: expires, Generation: s.Generation(id)})
}

// unnamedLink returns a token without a maker.
func (s *site) unnamedLink(id string) string {
	return s.Link(id, "", time.Now().Add(s.Lifetimes().Default)).Token
}

func (s *site) Sign(g sharelink.Grant) archive.Link { return archive.Link{Token: signingKey.Sign(g)} }

func (s *site) Verify(now time.Time, token string) (sharelink.Grant, error) {
	return signingKey.Verify(now, token)
}

func (s *site) store(settings stored.Settings) stored.Room {
	s.t.Helper()
	settings.Access = stored.Open
	room, err := s.rooms.Create(time.Now(), settings, "", registry.Limits{Total: 100, PerOwner: 100})
	must(s.t, err)
	return room
}

// record returns the ID of a new recording, which ends in its number.
func (s *site) record(roomID, host string) string {
	s.recorded++
	id := fmt.Sprintf("%s-%012d", time.Now().UTC().Format("20060102T150405Z"), s.recorded)
	s.Note(id, roomID, s.User(host))
	synctest.Wait()
	return id
}

type answer struct {
	Recording
	List
	api.ErrorBody
}

// call sends a request such as "GET /x" with a path below /api/v1, and checks the status.
func (s *site) call(status int, bearer, request, body string) (a answer) {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, "/api/v1"+path, strings.NewReader(body)), httptest.NewRecorder()
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	if s.server.ServeHTTP(w, r); w.Code != status {
		s.t.Errorf("%s by %q: %d %s, want %d", request, bearer, w.Code, w.Body, status)
	}
	_ = json.Unmarshal(w.Body.Bytes(), &a)
	return a
}

// wantList checks the numbers and roles in a list, and returns the start of its next page.
func (s *site) wantList(want, bearer, query string) (next string) {
	s.t.Helper()
	var got []string
	list := s.call(200, bearer, "GET /owned-recordings"+query, "")
	for _, r := range list.Recordings {
		got = append(got, strings.TrimLeft(r.ID[17:], "0")+" "+r.Role)
	}
	if got := strings.Join(got, ", "); got != want {
		s.t.Errorf("%q lists %q, want %q", bearer, got, want)
	}
	return list.Next
}

// passOf returns what a caller's own token for a recording grants.
func (s *site) passOf(bearer, id string) sharelink.Grant {
	s.t.Helper()
	g, err := s.Verify(time.Now(), s.call(200, bearer, "GET /owned-recordings/"+id, "").Token)
	must(s.t, err)
	return g
}

func (s *site) wantOpens(want error, tokens ...string) {
	s.t.Helper()
	for _, token := range tokens {
		g, err := s.Verify(time.Now(), token)
		if err == nil {
			err = s.Check(g, "maths")
		}
		if !errors.Is(err, want) {
			s.t.Errorf("%s: got %v, want %v", token, err, want)
		}
	}
}
