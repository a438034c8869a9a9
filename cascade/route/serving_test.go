package route

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// origins knows sources 0 to 3, each at the node of its number, and sources 5 to 9 at node 0.
func origins(s room.SourceName) (identity.Name, bool) {
	switch i := int(s[7] - '0'); {
	case i < 4:
		return node(i), true
	case i > 4:
		return node(0), true
	}
	return "", false
}

// direct admits the origins to which node 0 has a link: 1 and 2.
func direct(_ time.Time, f wire.Subscribe) bool { return f.Path[0] == node(1) || f.Path[0] == node(2) }

// singleRequest is a Subscribe for one height.
func singleRequest(sub uint32, of, height int, nodes ...int) wire.Subscribe {
	f := subscribe(sub, of, h(height), nodes...).Frame.(wire.Subscribe)
	f.Heights = nil
	return f
}

// singleDemand is the demand that results from such requests.
func singleDemand(n, of, height int, sub uint32, lower ...int) Demand {
	return Demand{Node: node(n), Source: source(of), Heights: append(h(height), lower...), Sub: sub}
}

// A node serves its own sources, and relays those that it receives directly from their origin.
func TestServingRefuses(t *testing.T) {
	standby := singleRequest(2, 0, 180, 0, 1)
	standby.Standby = true
	for name, c := range map[string]struct {
		from    int
		f       wire.Subscribe
		code    uint8
		invalid bool
	}{
		"own":                     {1, singleRequest(2, 0, 180, 0, 1), wire.CodeOK, false},
		"as a relay":              {1, singleRequest(2, 2, 180, 2, 0, 1), wire.CodeOK, false},
		"on standby":              {1, standby, wire.CodeOK, false},
		"unknown":                 {1, singleRequest(2, 4, 180, 0, 1), wire.CodeUnknownSource, false},
		"of another":              {1, singleRequest(2, 2, 180, 0, 1), wire.CodeUnknownSource, false},
		"of another origin":       {1, singleRequest(2, 2, 180, 3, 0, 1), wire.CodeUnknownSource, false},
		"own, with us as a relay": {1, singleRequest(2, 0, 180, 2, 0, 1), wire.CodeUnknownSource, false},
		"no link to the origin":   {1, singleRequest(2, 3, 180, 3, 0, 1), wire.CodeNoRoute, false},
		"for another":             {1, singleRequest(2, 0, 180, 0, 2), wire.CodeNoRoute, true},
		"by another":              {1, singleRequest(2, 2, 180, 2, 1), wire.CodeNoRoute, true},
		"by another relay":        {1, singleRequest(2, 0, 180, 0, 2, 1), wire.CodeNoRoute, true},
		"by two relays":           {1, singleRequest(2, 2, 180, 2, 3, 0, 1), wire.CodeNoRoute, true},
		"back to the origin":      {1, singleRequest(2, 1, 180, 1, 0, 1), wire.CodeNoRoute, true},
		"twice over us":           {1, singleRequest(2, 0, 180, 0, 0, 1), wire.CodeNoRoute, true},
		"to ourselves":            {0, singleRequest(2, 2, 180, 2, 0, 0), wire.CodeNoRoute, true},
		"only the subscriber":     {1, wire.Subscribe{Room: "r", Sub: 2, Source: source(0), Height: 180, Path: path(1)}, wire.CodeNoRoute, true},
		"no path":                 {1, wire.Subscribe{Room: "r", Sub: 2, Source: source(0), Height: 180}, wire.CodeNoRoute, true},
		"ID in use":               {1, singleRequest(1, 0, 180, 0, 1), wire.CodeNoRoute, true},
		"ID of another peer":      {2, singleRequest(1, 0, 180, 0, 2), wire.CodeOK, false},
		"negative height":         {1, singleRequest(2, 0, -1, 0, 1), wire.CodeNoRoute, true},
		"zero height":             {1, singleRequest(2, 0, 0, 0, 1), wire.CodeOK, false},
	} {
		s := NewServing(node(0), "r")
		s.Subscribe(start, node(1), singleRequest(1, 9, 180, 0, 1), origins, direct)
		answer, demands, err := s.Subscribe(start, node(c.from), c.f, origins, direct)
		if answer != (wire.Subscribed{Room: "r", Sub: c.f.Sub, Code: c.code}) || (err != nil) != c.invalid {
			t.Errorf("%s: %+v, %v", name, answer, err)
		}
		var want []Demand
		if c.code == wire.CodeOK && c.f.Height > 0 && !c.f.Standby {
			want = []Demand{{node(c.from), c.f.Source, h(c.f.Height), c.f.Sub}}
		}
		if diff := cmp.Diff(want, demands); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// A peer's subscriptions to one source merge into one demand, with all their heights and the newest ID.
func TestServing(t *testing.T) {
	s := NewServing(node(0), "r")
	check := func(what string, got []Demand, want ...Demand) {
		t.Helper()
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: want-, got+:\n%s", what, diff)
		}
	}
	take := func(f wire.Subscribe) []Demand {
		t.Helper()
		_, demands, err := s.Subscribe(start, f.Path[len(f.Path)-1], f, origins, direct)
		if err != nil {
			t.Error(err)
		}
		return demands
	}
	change := func(from int, sub uint32, height int) []Demand {
		return s.Update(node(from), wire.Update{Room: "r", Sub: sub, Height: height})
	}
	end := func(from int, sub uint32) []Demand {
		return s.Unsubscribe(node(from), wire.Unsubscribe{Room: "r", Sub: sub})
	}
	check("the first", take(singleRequest(7, 0, 360, 0, 1)), singleDemand(1, 0, 360, 7))
	check("another source", take(singleRequest(4, 2, 180, 2, 0, 1)), singleDemand(1, 2, 180, 4))
	check("another peer", take(singleRequest(7, 0, 180, 0, 2)), singleDemand(2, 0, 180, 7))
	check("a second one", take(singleRequest(5, 0, 180, 0, 1)), singleDemand(1, 0, 360, 5, 180))
	check("more", change(1, 5, 720), singleDemand(1, 0, 720, 5, 360))
	check("the same", change(1, 5, 720))
	check("less", change(1, 7, 180), singleDemand(1, 0, 720, 5, 180))
	check("unknown", change(2, 5, 720))
	check("negative", change(1, 5, -1))
	if sub, ok := s.Sub(node(1), source(0)); !ok || sub != 5 {
		t.Error(sub, ok)
	}
	if got, ok := s.Source(node(1), 4); !ok || got != source(2) {
		t.Error(got, ok)
	}
	if got, ok := s.Source(node(2), 4); ok {
		t.Error(got)
	}
	check("the newer ends", end(1, 5), singleDemand(1, 0, 180, 7))
	check("on standby", change(1, 7, 0), Demand{Node: node(1), Source: source(0)})
	if sub, ok := s.Sub(node(1), source(0)); ok {
		t.Error(sub)
	}
	check("again", change(1, 7, 90), singleDemand(1, 0, 90, 7))
	check("unknown", end(1, 5))
	check("another's", end(2, 4))
	check("the last ends", end(1, 7), Demand{Node: node(1), Source: source(0)})
	check("once more", take(singleRequest(8, 0, 180, 0, 1)), singleDemand(1, 0, 180, 8))
	check("gone", s.PeerGone(node(1)), Demand{Node: node(1), Source: source(0)}, Demand{Node: node(1), Source: source(2)})
	check("gone already", s.PeerGone(node(1)))
	check("its ID is free", take(singleRequest(8, 0, 180, 0, 1)), singleDemand(1, 0, 180, 8))
}

// A relay that now needs a relay itself revokes what it relays.
func TestRecheck(t *testing.T) {
	a := newSubscriberRig(t)
	s := a.serving
	for _, f := range []wire.Subscribe{singleRequest(1, 1, 180, 1, 0, 3), singleRequest(2, 2, 180, 2, 0, 3), singleRequest(3, 0, 180, 0, 3), singleRequest(9, 1, 180, 1, 0, 2)} {
		if answer, _, err := s.Subscribe(start, f.Path[len(f.Path)-1], f, origins, direct); err != nil || answer.Code != wire.CodeOK {
			t.Fatal(answer, err)
		}
	}
	a.route(1, 4)
	a.route(2, 2)
	a.want(1, 180)
	a.want(2, 180)
	sends, demands := a.Recheck()
	no := func(sub uint32) wire.Subscribed { return wire.Subscribed{Room: "r", Sub: sub, Code: wire.CodeNoRoute} }
	if diff := cmp.Diff([]Send{{node(2), no(9)}, {node(3), no(1)}}, sends); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]Demand{{Node: node(2), Source: source(1)}, {Node: node(3), Source: source(1)}}, demands); diff != "" {
		t.Error(diff)
	}
}

func TestServingIsBounded(t *testing.T) {
	s := NewServing(node(0), "r")
	for i := range uint32(maxSubs) {
		if answer, _, err := s.Subscribe(start, node(1), singleRequest(i, 0, 180, 0, 1), origins, direct); err != nil || answer.Code != wire.CodeOK {
			t.Fatal(i, answer, err)
		}
	}
	if answer, demands, err := s.Subscribe(start, node(1), singleRequest(maxSubs, 5, 180, 0, 1), origins, direct); err != nil || answer.Code != wire.CodeBusy || demands != nil {
		t.Error(answer, demands, err)
	}
	if answer, _, _ := s.Subscribe(start, node(2), singleRequest(1, 0, 180, 0, 2), origins, direct); answer.Code != wire.CodeOK {
		t.Error(answer)
	}
	s.PeerGone(node(1))
	if len(s.peers) != 1 {
		t.Errorf("%d peers", len(s.peers))
	}
}

func TestCloseNotifiesEverySubscriber(t *testing.T) {
	s := NewServing(node(0), "r")
	var want []Send
	for _, peer := range []int{1, 2} {
		if _, _, err := s.Subscribe(time.Time{}, node(peer), singleRequest(7, 0, 180, 0, peer), origins, direct); err != nil {
			t.Fatal(err)
		}
		want = append(want, Send{node(peer), wire.Subscribed{Room: "r", Sub: 7, Code: wire.CodeNoRoute}})
	}
	if diff := cmp.Diff(want, s.Close()); diff != "" {
		t.Error(diff)
	}
	if left := s.Subscribers(source(0)); len(left) > 0 {
		t.Errorf("%v still subscribe", left)
	}
}
