package route

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// subscriberRig drives the subscriptions of node 0 step by step. The origin of source i is node i.
type subscriberRig struct {
	*testing.T
	*Subscriptions
	now       time.Time
	upstreams map[identity.Name]identity.Name
	lastID    uint32
}

func newSubscriberRig(t *testing.T) *subscriberRig {
	a := &subscriberRig{T: t, now: start, upstreams: make(map[identity.Name]identity.Name)}
	a.Subscriptions = NewSubscriptions(NewServing(node(0), "r"), func() uint32 { a.lastID++; return a.lastID })
	return a
}

func (a *subscriberRig) via(origin identity.Name) []Route {
	switch via := a.upstreams[origin]; via {
	case "":
		return nil
	case origin:
		return []Route{{}}
	default:
		return []Route{{Via: via}}
	}
}

// route sets the upstream for an origin; 0 means no route.
func (a *subscriberRig) route(origin, upstream int) []Send {
	a.upstreams[node(origin)] = node(upstream)
	if upstream == 0 {
		delete(a.upstreams, node(origin))
	}
	return a.Reroute(a.now, a.via)
}

func (a *subscriberRig) want(i int, heights ...int) []Send {
	return a.SetDemand(a.now, source(i), node(i), heights)
}

func (a *subscriberRig) check(got []Send, want ...Send) {
	a.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		a.Errorf("after %v, want-, got+:\n%s", a.now.Sub(start), diff)
	}
}

func (a *subscriberRig) answer(from int, sub uint32, code uint8) []Send {
	a.Helper()
	sends, err := a.HandleSubscribed(a.now, node(from), wire.Subscribed{Room: "r", Sub: sub, Code: code})
	if err != nil {
		a.Error(err)
	}
	return sends
}

// until checks that no timer fires before d has passed, and returns the frames sent then.
func (a *subscriberRig) until(d time.Duration) []Send {
	a.Helper()
	want := a.now.Add(d)
	if next := a.Next(); !next.Equal(want) {
		a.Errorf("after %v: next at %v, want %v", a.now.Sub(start), next.Sub(start), want.Sub(start))
	}
	a.check(a.Tick(want.Add(-1)))
	a.now = want
	return a.Tick(want)
}

func (a *subscriberRig) quiet() {
	a.Helper()
	if next := a.Next(); !next.IsZero() {
		a.Errorf("after %v: next at %v", a.now.Sub(start), next.Sub(start))
	}
	a.check(a.Tick(a.now.Add(time.Hour)))
}

// path names nodes from the origin to the subscriber.
func path(nodes ...int) []identity.Name {
	var p []identity.Name
	for _, i := range nodes {
		p = append(p, node(i))
	}
	return p
}

// h lists heights in descending order.
func h(heights ...int) []int { return heights }

func subscribe(sub uint32, of int, heights []int, nodes ...int) Send {
	p := path(nodes...)
	return Send{p[len(p)-2], wire.Subscribe{Room: "r", Sub: sub, Source: source(of), Height: heights[0], Heights: heights, Path: p}}
}

func update(to int, sub uint32, heights ...int) Send {
	return Send{node(to), wire.Update{Room: "r", Sub: sub, Height: heights[0], Heights: heights}}
}

func unsubscribe(to int, sub uint32) Send {
	return Send{node(to), wire.Unsubscribe{Room: "r", Sub: sub}}
}

// Heights are added at once and removed after two seconds. A subscription without demand ends after five.
func TestSubscribedHeights(t *testing.T) {
	a := newSubscriberRig(t)
	a.check(a.want(1, 180))
	a.check(a.route(1, 1), subscribe(1, 1, h(180), 1, 0))
	a.check(a.want(1, 180))
	a.check(a.want(1, 360, 180), update(1, 1, 360, 180))
	a.check(a.answer(1, 1, wire.CodeOK))
	a.quiet()

	a.check(a.want(1, 720), update(1, 1, 720, 360, 180)) // the old heights stay until the new one arrives
	a.now = a.now.Add(time.Second)
	a.check(a.want(1, 720, 360)) // still less
	a.check(a.until(time.Second), update(1, 1, 720, 360))
	a.quiet()
	a.check(a.want(1, 360))
	a.now = a.now.Add(time.Second)
	a.check(a.want(1, 720, 360)) // as before
	a.quiet()

	a.check(a.want(1))
	a.now = a.now.Add(4 * time.Second)
	a.check(a.want(1, 720, 360)) // wanted again
	a.quiet()
	a.check(a.want(1))
	a.check(a.want(1))
	a.now = a.now.Add(3 * time.Second)
	a.check(a.want(1, 360)) // less for long enough
	a.check(a.Tick(a.now), update(1, 1, 360))
	a.quiet()
	a.check(a.want(1))
	a.now = a.now.Add(time.Second)
	a.check(a.want(1))
	a.check(a.until(4*time.Second), unsubscribe(1, 1))
	a.quiet()
	if got := a.Upstreams(); got != nil {
		t.Error(got)
	}
	a.check(a.want(1))
	a.check(a.want(1, 90), subscribe(2, 1, h(90), 1, 0))
	a.check(a.Remove(source(1)), unsubscribe(1, 2))
	a.check(a.Remove(source(1)))
	a.check(a.answer(1, 2, wire.CodeOK), unsubscribe(1, 2))
	a.quiet()
	a.check(a.SetDemand(a.now, source(3), node(0), h(90))) // a local source
	a.quiet()
}

// A user may resize a window any number of times.
func TestHeightsAreBounded(t *testing.T) {
	a := newSubscriberRig(t)
	a.route(1, 1)
	a.want(1, 100)
	for i := range 100 {
		for _, s := range a.want(1, 101+i) {
			if f, ok := s.Frame.(wire.Update); !ok || len(f.Heights) > maxHeights || f.Height != 101+i || wire.Valid(f) != nil {
				t.Fatalf("%+v", s)
			}
		}
	}
}

// The old upstream is dropped once the new one sends.
func TestMakeBeforeBreak(t *testing.T) {
	a := newSubscriberRig(t)
	a.check(a.route(1, 1))
	a.check(a.want(1, 180), subscribe(1, 1, h(180), 1, 0))
	a.OnFirstPacket(a.now, 1) // before the reply
	a.quiet()
	a.check(a.answer(1, 1, wire.CodeOK))
	a.check(a.route(1, 1))

	a.check(a.route(1, 2), subscribe(2, 1, h(180), 1, 2, 0))
	if got := a.Upstreams(); !cmp.Equal(got, []Upstream{{source(1), path(1, 0), h(180)}}) {
		t.Error(got)
	}
	if a.ranksBelow(source(1), rankDetour) {
		t.Error("the source ranks as direct while it switches to a relay")
	}
	a.OnFirstPacket(a.now, 1) // the old upstream keeps sending
	a.check(a.answer(2, 2, wire.CodeOK))
	a.check(a.want(1, 360, 180), update(2, 2, 360, 180))
	a.OnFirstPacket(a.now, 2)
	a.check(a.until(switchOverlap), unsubscribe(1, 1))
	if got := a.Upstreams(); !cmp.Equal(got, []Upstream{{source(1), path(1, 2, 0), h(360, 180)}}) {
		t.Error(got)
	}
	a.OnFirstPacket(a.now, 2)
	a.OnFirstPacket(a.now, 1)
	a.quiet()

	a.check(a.route(1, 1), subscribe(3, 1, h(360, 180), 1, 0)) // muted, so no packet arrives
	a.check(a.answer(1, 3, wire.CodeOK))
	a.check(a.until(2*time.Second), unsubscribe(2, 2))
	a.quiet()

	a.check(a.route(1, 2), subscribe(4, 1, h(360, 180), 1, 2, 0))
	a.now = a.now.Add(time.Second)
	a.check(a.route(1, 3), subscribe(5, 1, h(360, 180), 1, 3, 0), unsubscribe(2, 4)) // two at most
	a.check(a.want(1, 720, 360, 180), update(3, 5, 720, 360, 180))
	a.check(a.route(1, 1), unsubscribe(3, 5), update(1, 3, 720, 360, 180)) // back to the existing subscription
	a.quiet()

	// The source moves to another origin; the relay stays.
	a.check(a.route(1, 2), subscribe(6, 1, h(720, 360, 180), 1, 2, 0))
	a.OnFirstPacket(a.now, 6)
	a.check(a.until(switchOverlap), unsubscribe(1, 3))
	a.upstreams[node(4)] = node(2)
	a.check(a.SetDemand(a.now, source(1), node(4), h(720, 360, 180)), subscribe(7, 1, h(720, 360, 180), 4, 2, 0))
	a.OnFirstPacket(a.now, 7)
	a.check(a.until(switchOverlap), unsubscribe(2, 6))
	a.check(a.SetDemand(a.now, source(1), node(0), h(720, 360, 180)), unsubscribe(2, 7)) // the source has moved here
	a.quiet()
}

// A refused subscription is retried with back-off, and the existing one is kept.
func TestRefusalBackoff(t *testing.T) {
	a := newSubscriberRig(t)
	a.check(a.route(1, 1))
	a.check(a.want(1, 180), subscribe(1, 1, h(180), 1, 0))
	for i, d := range []time.Duration{500 * ms, time.Second, 2 * time.Second, 4 * time.Second, 5 * time.Second, 5 * time.Second} {
		a.check(a.answer(1, uint32(i+1), wire.CodeBusy))
		a.check(a.want(1, 180)) // new demand does not shorten the back-off
		a.check(a.route(1, 1))
		a.check(a.until(d), subscribe(uint32(i+2), 1, h(180), 1, 0))
	}
	a.check(a.answer(1, 7, wire.CodeBusy))
	a.check(a.route(1, 2), subscribe(8, 1, h(180), 1, 2, 0)) // a new route is tried at once
	a.check(a.answer(2, 8, wire.CodeBusy))
	a.check(a.until(500*ms), subscribe(9, 1, h(180), 1, 2, 0))
	a.check(a.answer(2, 9, wire.CodeOK))
	a.quiet()
	a.check(a.answer(2, 9, wire.CodeNoRoute)) // revoked
	a.check(a.until(500*ms), subscribe(10, 1, h(180), 1, 2, 0))
	a.check(a.until(2*time.Second), unsubscribe(2, 10)) // no reply
	a.check(a.until(time.Second), subscribe(11, 1, h(180), 1, 2, 0))
	a.OnFirstPacket(a.now, 11)
	a.check(a.route(1, 1), subscribe(12, 1, h(180), 1, 0))
	a.check(a.answer(1, 12, wire.CodeUnknownSource))
	if got := a.Upstreams(); !cmp.Equal(got, []Upstream{{source(1), path(1, 2, 0), h(180)}}) || a.ranksBelow(source(1), rankDetour) {
		t.Error(got)
	}
	a.check(a.want(1, 360, 180), update(2, 11, 360, 180))
	a.check(a.until(500*ms), subscribe(13, 1, h(360, 180), 1, 0))
	a.check(a.answer(2, 11, wire.CodeNoRoute)) // the old one ends
	a.check(a.answer(1, 13, wire.CodeOK))
	a.quiet()
	a.check(a.route(1, 2), subscribe(14, 1, h(360, 180), 1, 2, 0))
	a.check(a.answer(2, 14, wire.CodeBusy))
	a.check(a.route(1, 1)) // the existing subscription
	a.quiet()

	if _, err := a.HandleSubscribed(a.now, node(2), wire.Subscribed{Room: "r", Sub: 13, Code: wire.CodeBusy}); err == nil {
		t.Error("accepted a reply from another node")
	}
	a.quiet()
	a.check(a.route(1, 0)) // no route, but the link may return soon
	a.quiet()
	a.check(a.answer(1, 13, wire.CodeBusy))
	a.quiet()
	a.check(a.route(1, 1), subscribe(15, 1, h(360, 180), 1, 0))
}

// Subscriptions end with their control connection.
func TestPeerGone(t *testing.T) {
	a := newSubscriberRig(t)
	a.check(a.route(1, 1))
	a.check(a.route(2, 2))
	a.check(a.want(1, 180), subscribe(1, 1, h(180), 1, 0))
	a.check(a.want(2, 180), subscribe(2, 2, h(180), 2, 0))
	for sub := range uint32(2) {
		a.OnFirstPacket(a.now, sub+1)
	}
	gone := func(i int) []Send { return a.PeerGone(a.now, node(i)) }
	a.check(gone(3))
	a.check(gone(1)) // no retry until the peer is back
	a.check(a.want(1, 360, 180))
	a.quiet()
	if _, ok := a.Source(node(1), 1); ok {
		t.Error("media from the closed connection is accepted")
	}
	a.check(a.route(1, 1), subscribe(3, 1, h(360, 180), 1, 0))
	a.OnFirstPacket(a.now, 3)
	a.upstreams[node(1)] = node(2)
	a.check(gone(1), subscribe(4, 1, h(360, 180), 1, 2, 0))
	a.OnFirstPacket(a.now, 4)
	a.check(a.route(1, 1), subscribe(5, 1, h(360, 180), 1, 0))
	a.check(gone(1)) // the new one: back to the old
	a.quiet()
	a.check(a.want(1, 720, 360, 180), update(2, 4, 720, 360, 180))
	a.check(a.route(1, 1), subscribe(6, 1, h(720, 360, 180), 1, 0))
	a.check(gone(2)) // the old one
	a.check(a.answer(1, 6, wire.CodeOK))
	a.quiet()
	a.check(a.route(2, 2), subscribe(7, 2, h(180), 2, 0))

	a.check(a.want(1)) // no demand, so no new subscription
	a.check(gone(1))
	a.check(a.Reroute(a.now, a.via))
	a.check(a.want(1, 90), subscribe(8, 1, h(720, 360, 180, 90), 1, 0))
	a.check(a.Close(), unsubscribe(1, 8), unsubscribe(2, 7))
	a.quiet()
}

// Media is accepted only from the subscription's upstream.
func TestSource(t *testing.T) {
	a := newSubscriberRig(t)
	a.route(1, 1)
	a.route(2, 2)
	a.want(1, 180)
	a.want(2, 180)
	a.route(1, 2)
	for _, c := range []struct {
		from   int
		sub    uint32
		source int
	}{{1, 1, 1}, {2, 2, 2}, {2, 3, 1}, {2, 1, 0}, {1, 2, 0}, {1, 3, 0}, {1, 4, 0}, {1, 0, 0}} {
		got, ok := a.Source(node(c.from), c.sub)
		if ok != (c.source > 0) || ok && got != source(c.source) {
			t.Errorf("%+v: %s, %v", c, got, ok)
		}
	}
}
