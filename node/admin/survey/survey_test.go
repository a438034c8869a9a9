package survey

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// fakeNode is a node and its view of the cluster. Its name says how it behaves.
type fakeNode struct {
	http.ServeMux
	name     string
	all      *[]*fakeNode
	service  *Service
	started  uint64
	asked    atomic.Int32
	policy   *binding.Policy
	room     conference.Report
	settings map[string]config.Shown
}

func newCluster(names ...string) []*fakeNode {
	var all []*fakeNode
	for _, name := range names {
		n := &fakeNode{name: name, all: &all}
		n.service = New(Config{
			Cluster: n, Status: n.status, Log: slog.New(slog.DiscardHandler),
			Counts:   func() conference.Counts { return conference.Counts{Rooms: 2} },
			Room:     func(context.Context, string) (conference.Report, error) { return n.room, nil },
			Settings: func() map[string]config.Shown { return n.settings },
			Doctor:   func(context.Context) doctor.Report { return doctor.Report{Checks: []doctor.Check{{Text: name}}} },
		})
		all = append(all, n)
	}
	return all
}

func (n *fakeNode) Policy() *binding.Policy { return n.policy }

func (n *fakeNode) Members() (members []member.Member) {
	for _, other := range *n.all {
		state := map[string]member.State{"dead": member.Dead, "left": member.Left}[other.name]
		meta := member.Meta{Load: 51, Started: other.started}
		members = append(members, member.Member{Name: identity.Name(other.name), Self: other == n, State: state, Meta: meta})
	}
	return members
}

func (n *fakeNode) status() admin.Cluster {
	c := admin.Cluster{Self: n.name, Links: []admin.Link{{To: "peer of " + n.name}}}
	for _, other := range *n.all {
		c.Members = append(c.Members, admin.Member{Name: other.name, State: "alive"})
	}
	return c
}

func (n *fakeNode) Do(m member.Member, r *http.Request) (*http.Response, error) {
	peer := (*n.all)[slices.IndexFunc(*n.all, func(other *fakeNode) bool { return other.name == string(m.Name) })]
	peer.asked.Add(1)
	w := httptest.NewRecorder()
	switch peer.name {
	case "without routes":
		http.NotFound(w, r)
	case "silent":
		<-r.Context().Done()
		return nil, r.Context().Err()
	default:
		peer.ServeHTTP(w, r)
	}
	return w.Result(), r.Context().Err()
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestEveryNodeIsListedWhateverItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, err := newCluster("b", "a", "dead", "left", "silent", "without routes")[0].service.Nodes(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range nodes.Nodes {
			line := fmt.Sprint(n.Member.Name, ": ", n.Member.State, ", ", n.Status, ", ", n.Load)
			if n.Report != nil {
				line += ", " + n.Report.Links[0].To
			}
			got = append(got, line)
		}
		want := []string{
			"a: alive, ok, 0.2, peer of a", "b: alive, ok, 0.2, peer of b", "dead: dead, dead, 0.2", "silent: alive, failed, 0.2",
			"without routes: alive, unsupported, 0.2",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
	})
}

func TestReadersShareASurvey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newCluster("a", "b", "silent")
		read := func(ctx context.Context) {
			if got, err := nodes[0].service.Nodes(ctx); err != nil || got.Nodes[1].Status != rpc.StatusOK {
				t.Errorf("%+v, %v", got, err)
			}
		}
		impatient, cancel := context.WithCancel(t.Context())
		var readers sync.WaitGroup
		readers.Go(func() { read(impatient) })
		synctest.Wait()
		cancel()
		for range 20 {
			readers.Go(func() { read(t.Context()) })
		}
		readers.Wait()
		if asked := nodes[1].asked.Load(); asked != 1 {
			t.Errorf("21 readers asked a peer %d times", asked)
		}
		time.Sleep(freshFor)
		read(t.Context())
		if asked := nodes[1].asked.Load(); asked != 2 {
			t.Errorf("after a later reader, a peer has been asked %d times", asked)
		}
	})
}

func TestMeetingIsPutTogether(t *testing.T) {
	nodes := newCluster("a", "b", "c", "without routes")
	people := func(own int) []conference.ParticipantReport {
		all := []conference.ParticipantReport{{Endpoint: "1", Name: "Ann", Node: "a"}, {Endpoint: "2", Node: "b"}, {Endpoint: "3", Node: "without routes"}}
		all[own].Media, all[own].Suspended = true, own == 1
		return all
	}
	camera := sfu.SourceReport{Name: "00000001-v0", Height: 720, Layers: []int{0}}
	nodes[0].room = conference.Report{Nodes: []string{"a", "b"}, Sequencer: "a", Participants: people(0), Sources: []conference.SourceReport{
		{SourceReport: camera, Node: "a"}, {SourceReport: sfu.SourceReport{Name: "00000002-v0"}, Node: "b"},
	}}
	nodes[1].room = conference.Report{Nodes: []string{"b", "a"}, Sequencer: "a", Participants: people(1), Sources: []conference.SourceReport{
		{SourceReport: camera, Node: "a", Path: []string{"a", "c", "b"}},
	}}
	got, err := nodes[2].service.Meeting(t.Context(), "demo")
	want := admin.Meeting{
		Name: "demo", Sequencer: "a",
		Participants: []admin.Attendee{{ID: "1", Name: "Ann", Node: "a", State: "media"}, {ID: "2", Node: "b", State: "suspended"}, {ID: "3", Node: "without routes"}},
		Streams: []admin.Stream{{Name: "00000001-v0", Kind: "video", Node: "a", Routes: []admin.Route{
			{Path: []string{"a"}, Height: 720, Layers: []int{0}}, {Path: []string{"a", "c", "b"}, Height: 720, Layers: []int{0}},
		}}},
		Nodes: []admin.NodeAnswer{{Name: "a", Status: "ok"}, {Name: "b", Status: "ok"}, {Name: "c", Status: "ok"}, {Name: "without routes", Status: "unsupported"}},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestBoundRoomStaysInItsRegion(t *testing.T) {
	nodes := newCluster("inside", "outside") // which has not learned the rule yet
	nodes[0].policy = binding.NewRegistry("inside", "eu", binding.Rules{{Pattern: binding.Pattern("", "board"), Regions: []string{"eu"}}}).Policy()
	nodes[0].room = conference.Report{Nodes: []string{"inside"}, Participants: []conference.ParticipantReport{{Endpoint: "1"}}}
	if got, err := nodes[0].service.Meeting(t.Context(), "board"); err != nil || len(got.Participants) != 1 || nodes[1].asked.Load() != 0 {
		t.Errorf("inside: %+v, %v, after %d questions to the outside", got, err, nodes[1].asked.Load())
	}
	if got, _ := nodes[1].service.Meeting(t.Context(), "board"); len(got.Participants) != 0 || got.Nodes[0].Status != rpc.StatusFailed {
		t.Errorf("outside: %+v", got)
	}
}

func TestOnlyDifferencesAreListed(t *testing.T) {
	nodes := newCluster("a", "b", "c", "without routes")
	for _, n := range nodes {
		n.settings = map[string]config.Shown{"log": {Value: "info", Scope: "node"}, "api-keys": {Value: config.Hidden, Scope: "cluster"}}
	}
	nodes[0].settings["api-keys"] = config.Shown{Value: config.Hidden, Scope: "cluster", Own: true}
	nodes[1].settings["lobby"] = config.Shown{Value: "all", Scope: "access", Own: true}
	want := []admin.Difference{
		{Key: "api-keys", Scope: "cluster", Variants: []admin.Variant{{Value: config.Hidden, Nodes: []string{"b", "c"}}, {Value: config.Hidden, Own: true, Nodes: []string{"a"}}}},
		{Key: "lobby", Scope: "access", Variants: []admin.Variant{{Nodes: []string{"a", "c"}}, {Value: "all", Own: true, Nodes: []string{"b"}}}},
	}
	if diff := cmp.Diff(want, nodes[0].service.Differences(t.Context()).Settings); diff != "" {
		t.Error(diff)
	}
}

func TestDoctorOfAnyNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCluster("a", "b", "dead", "silent", "without routes")[0].service
		for node, want := range map[string]int{"a": 0, "b": 0, "": 404, "dead": 503, "silent": 503, "without routes": 501} {
			report, err := s.Doctor(t.Context(), node)
			if refusal, _ := errors.AsType[admin.Refusal](err); refusal.Status != want || want == 0 && report.Checks[0].Text != node {
				t.Errorf("node %q: %+v, %v", node, report, err)
			}
		}
	})
}

func TestQuestionsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, ctx := newCluster("a", "silent", "silent")[0], t.Context()
		n.service.cfg.Room = func(ctx context.Context, _ string) (conference.Report, error) {
			<-ctx.Done()
			return conference.Report{}, ctx.Err()
		}
		fromPeer := httptest.NewRequest(http.MethodPost, "/v1/survey/room", strings.NewReader(`"demo"`))
		got := map[string]float64{}
		for name, ask := range map[string]func(){
			"nodes":       func() { _, _ = n.service.Nodes(ctx) },
			"meeting":     func() { _, _ = n.service.Meeting(ctx, "demo") },
			"settings":    func() { n.service.Differences(ctx) },
			"doctor":      func() { _, _ = n.service.Doctor(ctx, "silent") },
			"from a peer": func() { n.ServeHTTP(httptest.NewRecorder(), fromPeer) },
		} {
			start := time.Now()
			ask()
			got[name] = time.Since(start).Seconds()
		}
		equal(t, "seconds", got, map[string]float64{"nodes": 3, "meeting": 3, "settings": 3, "doctor": 15, "from a peer": 3})
	})
}

func TestSurveyIsFreshForTwoSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newCluster("left", "dead", "just joined")
		nodes[0].started = 1500
		s := nodes[0].service
		s.cfg.Status = func() admin.Cluster {
			return admin.Cluster{
				Self: "left", Members: []admin.Member{{Name: "left"}, {Name: "dead"}}, SettingsVersion: "v",
				Here: admin.LocalStatus{Participants: 5, WithoutMedia: 1},
			}
		}
		report := &admin.NodeReport{Rooms: 2, Participants: 5, WithoutMedia: 1, SettingsVersion: "v", Links: []admin.Link{}}
		want := []admin.Node{
			{Member: admin.Member{Name: "dead", State: "dead"}, Load: 0.2, Status: "dead"},
			{Member: admin.Member{Name: "left", State: "left"}, Load: 0.2, Status: "ok", Started: time.UnixMilli(1500), Report: report},
		}
		for _, pause := range []time.Duration{0, 2*time.Second - 1, 1} {
			time.Sleep(pause)
			got, _ := s.Nodes(t.Context())
			equal(t, "survey", got, admin.ClusterNodes{Self: "left", Time: time.Now().Truncate(2 * time.Second), Nodes: want})
		}
	})
}

func TestCancellationEndsAWaitButNoSurvey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCluster("a", "silent")[0].service
		ctx, cancel := context.WithCancel(t.Context())
		var first sync.WaitGroup
		defer first.Wait()
		first.Go(func() { _, _ = s.Nodes(ctx) })
		synctest.Wait()
		cancel()
		second, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		if _, err := s.Nodes(second); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want %v", err, context.DeadlineExceeded)
		}
	})
}

func TestNodeOutsideARoomsRegionsNamesThem(t *testing.T) {
	n := newCluster("outside")[0]
	n.policy = binding.NewRegistry("outside", "us", binding.Rules{{Pattern: binding.Pattern("", "board"), Regions: []string{"ch", "eu"}}}).Policy()
	_, err := n.service.Meeting(t.Context(), "board")
	equal[error](t, "error", err, admin.Refusal{Status: 421, Text: "the room is bound to other regions; ask a node in ch or eu"})
}

func TestMeetingKeepsWhatOnlyOneNodeKnows(t *testing.T) {
	nodes := newCluster("a", "b", "c")
	screen := []conference.SourceReport{{SourceReport: sfu.SourceReport{Name: "00000001-v1", VideoType: "desktop"}, Node: "b", Path: []string{"b", "a"}}}
	nodes[0].room = conference.Report{Nodes: []string{"a"}, Sources: screen}
	nodes[1].room = conference.Report{
		Nodes: []string{"b"}, Sources: screen, Encrypted: true, Participants: []conference.ParticipantReport{{Endpoint: "1", Node: "b", Moderator: true}},
	}
	nodes[2].service.cfg.Room = func(context.Context, string) (conference.Report, error) { return nodes[0].room, errors.New("busy") }
	got, _ := nodes[0].service.Meeting(t.Context(), "demo")
	equal(t, "meeting", got, admin.Meeting{
		Name: "demo", Encrypted: true, Participants: []admin.Attendee{{ID: "1", Node: "b", Moderator: true, State: "signalling"}},
		Streams: []admin.Stream{{Name: "00000001-v1", Kind: "video", VideoType: "desktop", Node: "b", Routes: []admin.Route{
			{Path: []string{"b"}, Layers: []int{}}, {Path: []string{"b", "a"}, Layers: []int{}},
		}}},
		Nodes: []admin.NodeAnswer{{Name: "a", Status: "ok"}, {Name: "b", Status: "ok"}, {Name: "c", Status: "failed"}},
	})
}

func TestUnequalValuesAndCommonOverridesAreListed(t *testing.T) {
	nodes := newCluster("a", "b", "dead")
	for _, n := range nodes {
		n.settings = map[string]config.Shown{"lobby": {Value: "all", Own: true}, "region": {Value: n.name}}
	}
	equal(t, "differences", nodes[0].service.Differences(t.Context()), admin.Differences{
		Settings: []admin.Difference{
			{Key: "lobby", Variants: []admin.Variant{{Value: "all", Own: true, Nodes: []string{"a", "b"}}}},
			{Key: "region", Variants: []admin.Variant{{Value: "a", Nodes: []string{"a"}}, {Value: "b", Nodes: []string{"b"}}}},
		},
		Nodes: []admin.NodeAnswer{{Name: "a", Status: "ok"}, {Name: "b", Status: "ok"}, {Name: "dead", Status: "dead"}},
	})
}
