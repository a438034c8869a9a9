package node

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/doctor/diagnosis"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// startRegions runs a linked node in each of the regions. The room "board" and the tenant "clinic" are bound to eu.
func startRegions(ctx context.Context, t *testing.T, names ...string) (nodes []*Node) {
	t.Helper()
	flags := []string{"--secret", identity.NewSecret().Reveal(), "--turn", "127.0.0.1:0", "--regions", `{"rooms":[{"name":"board,clinic/*","region":"eu"}]}`}
	for _, region := range names {
		n, _ := startNode(t, append(flags, "--region", region)...)
		nodes, flags = append(nodes, n), append(flags, "--join", n.mesh.Addr().String())
	}
	eventually(ctx, t, "the nodes to be linked", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool {
			return len(n.cluster.HandoverTargets()) < len(nodes)-1 || len(n.placement.Homing().Nodes()) < len(nodes)
		})
	})
	return nodes
}

func joinRoom(ctx context.Context, t *testing.T, url, room string) (*participant.Participant, error) {
	p, err := participant.Join(ctx, participant.Config{URL: url, Domain: "localhost", Room: room, Name: room, SignallingOnly: true})
	if err == nil {
		t.Cleanup(p.Abort)
	}
	return p, err
}

func TestClientsAreDirectedToTheBoundRegion(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	nodes := startRegions(ctx, t, "eu", "us")
	eu, us := nodes[0], nodes[1]
	for _, c := range []struct {
		at                 *Node
		request, via, want string
	}{
		{us, "GET /Bo%61rd/", "", `src="../config.js?room=board"`},
		{us, "GET /clinic/%22%3E%3Cb%3E", "", `src="./config.js?room=b"`},
		{us, "GET /open", "", `src="./config.js"`},
		{us, "GET /config.js?room=Board", "", eu.url()},
		{us, "GET /Clinic/config.js?room=a", "", "ws://" + eu.cfg.HTTP.String() + "/Clinic/xmpp-websocket"},
		{us, "GET /config.js?room=open", "", "ws://localhost/xmpp-websocket"},
		{eu, "GET /config.js?room=board", "", "ws://localhost/xmpp-websocket"},
		{us, "POST /conference-request/v1", "", "421 this room is held only on servers in eu"},
		{eu, "POST /conference-request/v1", "", `"ready":true`},
		{eu, "GET /clinic/xmpp-websocket?room=a", "1.1 atoll-" + string(us.name), "421 "},
		{eu, "GET /xmpp-websocket", "1.1 atoll-" + string(us.name), "421 "},
		{eu, "GET /xmpp-websocket?room=open", "1.1 atoll-" + string(us.name), "200 "},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		r, w := httptest.NewRequestWithContext(ctx, method, "http://localhost"+path, strings.NewReader(`{"room":"board@conference.localhost"}`)), httptest.NewRecorder()
		r.Header = http.Header{"Via": {c.via}}
		c.at.public.ServeHTTP(w, r)
		if got := fmt.Sprintf("%d %s", w.Code, w.Body); !strings.Contains(got, c.want) {
			t.Errorf("%s at %s: got %s, want %s", c.request, c.at.cfg.Region, got, c.want)
		}
	}
	if _, err := joinRoom(ctx, t, us.url(), "board"); err == nil || !strings.Contains(err.Error(), "not-allowed") {
		t.Errorf("join outside: %v", err)
	}
	offers := func(n, of *Node) bool {
		return slices.ContainsFunc(n.offers.Services("client"), func(s domain.Service) bool { return s.Port == int(of.relay.Ports().Plain) })
	}
	eventually(ctx, t, "control: a TURN server of another region", func() bool { return offers(us, eu) && eu.mesh.RTT(us.name) > 0 })
	if offers(eu, us) || !offers(eu, eu) {
		t.Errorf("TURN servers of eu: %v, of us: %v", eu.offers.Services("client"), us.offers.Services("client"))
	}
	if f := diagnosis.Regions(us.cluster.Policy(), us.cluster.Members()); fmt.Sprint(f.Rules) != "[{board [eu]} {clinic/* [eu]}]" || f.Nodes[0].Digest != f.Digest || f.Nodes[1].Digest != f.Digest {
		t.Errorf("the doctor's facts: %+v", f)
	}

	us.Drain(ctx)
	byDomain := strings.Replace(us.url(), "127.0.0.1", "localhost", 1)
	for room, proxied := range map[string]bool{"board": false, "open": true} {
		if _, err := joinRoom(ctx, t, byDomain+"?room="+room, room); (err == nil) != proxied {
			t.Errorf("%s through a draining node outside: %v", room, err)
		}
	}
}

func TestDrainRespectsRegionBindings(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	nodes := startRegions(ctx, t, "eu", "eu", "us")
	first, last, us := nodes[0], nodes[1], nodes[2]
	bound, err := joinRoom(ctx, t, first.url(), "board")
	if err != nil {
		t.Fatal(err)
	}
	eventually(ctx, t, "a standby inside the region", func() bool { return last.resume.Stats().Records == 1 })
	bound.Stream().Cut()
	if err := us.resume.Fetch(ctx, resumeToken(t, first, bound.JID())); err == nil {
		t.Fatal("the session was resumed outside the region")
	}
	if drained := first.Drain(ctx); drained.Left != 0 {
		t.Fatalf("drained %+v", drained)
	}
	if err := bound.Stream().Resume(ctx, last.url()); err != nil {
		t.Fatal(err)
	}

	control, err := joinRoom(ctx, t, last.url(), "open")
	if err != nil {
		t.Fatal(err)
	}
	deadline, expire := context.WithCancel(ctx)
	defer expire()
	left := make(chan int, 1)
	go func() { left <- last.Drain(deadline).Left }()
	eventually(ctx, t, "the unbound room to move", func() bool { return len(us.rooms.RoomsOf(control.JID())) == 1 })
	time.Sleep(1500 * time.Millisecond) // standbys are chosen once a second
	bound.Chat("still here")
	if err := bound.Await(ctx, "chat at the last allowed node", hasChat("still here")); err != nil {
		t.Error(err)
	}
	expire()
	if n, outside := <-left, us.rooms.Counts(); n != 1 || outside.Rooms != 1 {
		t.Errorf("%d left at the last allowed node; outside: %+v", n, outside)
	}
	eventually(ctx, t, "no record outside", func() bool { return us.resume.Stats().Records == 0 })
}

func resumeToken(t *testing.T, n *Node, jid string) string {
	t.Helper()
	s, ok := n.streams.Session(jid).Snapshot()
	if !ok {
		t.Fatal("the session cannot be resumed")
	}
	return s.ResumeToken
}

func TestNewRuleEndsTheMeetingOutside(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	nodes := startRegions(ctx, t, "eu", "us")
	solo, _ := startNode(t, "--mesh", "off", "--region", "us")
	var all []*participant.Participant
	for _, n := range append(nodes, solo) {
		p, err := joinRoom(ctx, t, n.url(), "open")
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	eventually(ctx, t, "two and the focus", func() bool { return len(all[0].State().Occupants) == 3 })
	for _, n := range []*Node{nodes[0], solo} {
		if _, err := n.settings.Apply(settings.Request{Settings: "regions: {rooms: {name: open, region: eu}}"}); err != nil {
			t.Fatal(err)
		}
	}
	eventually(ctx, t, "the rooms outside to end", func() bool { return nodes[1].rooms.Counts().Rooms+solo.rooms.Counts().Rooms == 0 })
	eventually(ctx, t, "the occupant outside to leave", func() bool { return len(all[0].State().Occupants) == 2 })
}
