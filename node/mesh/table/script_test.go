package table

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// script is one table whose peers reply as the test says. Peers with the same first letter are interchangeable.
type script struct {
	*Table
	http.ServeMux
	t     *testing.T
	disk  *memoryDisk
	words *Kind[string]

	mu       sync.Mutex // guards the fields below
	members  []member.Member
	replies  map[string]reply // by letter and route
	events   []string         // requests and warnings
	since    time.Time
	unclosed int // bodies
}

// reply is by default that of a healthy peer with the same records.
type reply struct {
	delay  time.Duration
	status int
	body   string
}

func scripted(t *testing.T, peers string, test func(*testing.T, *script)) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{t: t, disk: newMemoryDisk(nil), replies: map[string]reply{}, since: time.Now()}
		for name := range strings.FieldsSeq(peers) {
			s.members = append(s.members, member.Member{Name: identity.Name(name), State: member.Alive, Meta: member.Meta{RPC: true}})
		}
		var err error
		s.Table, err = openOn(Config{Cluster: s, Log: slog.New(slog.NewTextHandler(s, nil))}, s.disk)
		must(t, err)
		s.words = Define(s.Table, Spec[string]{Name: "word"})
		t.Cleanup(func() { want(t, "unclosed bodies", s.unclosed, 0) })
		test(t, s)
	})
}

func (s *script) run() {
	var running sync.WaitGroup
	running.Go(func() { s.Run(s.t.Context()) })
	s.t.Cleanup(running.Wait)
}

// runSynced starts after the first syncs.
func (s *script) runSynced() {
	s.run()
	synctest.Wait()
	s.locked(func() { s.events = nil })
}

func (s *script) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *script) set(route string, r reply) { s.locked(func() { s.replies[route] = r }) }

func (s *script) note(event string) {
	s.locked(func() {
		s.events = append(s.events, fmt.Sprint(time.Since(s.since).Truncate(time.Millisecond), " ", event))
	})
}

func (s *script) Write(line []byte) (int, error) {
	s.note("warning")
	return len(line), nil
}

func (s *script) Members() (all []member.Member) {
	s.locked(func() { all = slices.Clone(s.members) })
	return all
}

func (s *script) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	route := string(peer.Name[:1]) + " " + path.Base(req.URL.Path)
	s.note(route)
	var r reply
	s.locked(func() { r = s.replies[route] })
	select {
	case <-time.After(r.delay):
	case <-req.Context().Done():
		return nil, context.Cause(req.Context())
	}
	s.locked(func() { s.unclosed++ })
	body := scriptBody{strings.NewReader(cmp.Or(r.body, `{"summaries": [{"equal": true}]}`)), s}
	return &http.Response{StatusCode: cmp.Or(r.status, http.StatusOK), Body: body}, nil
}

type scriptBody struct {
	io.Reader
	script *script
}

func (b scriptBody) Close() error {
	b.script.locked(func() { b.script.unclosed-- })
	return nil
}

// expect lets time pass, and compares the events since its last call, in any order.
func (s *script) expect(d time.Duration, events ...string) {
	s.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.Sort(s.events)
	slices.Sort(events)
	want(s.t, "events", strings.Join(s.events, ", "), strings.Join(events, ", "))
	s.events, s.since = nil, time.Now()
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
