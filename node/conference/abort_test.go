package conference

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const otherRoom = "other@conference.example.org"

func inject() { panic("injected") }

// expectPanics fails unless the rooms have recovered from n panics, and lets them close without an error.
func (r *rig) expectPanics(n uint64) {
	r.t.Helper()
	if err := r.rooms.panics.err(); r.rooms.Panics() != n || !errors.Is(err, ErrPanicked) {
		r.t.Errorf("%d panics, want %d: %v", r.rooms.Panics(), n, err)
	}
	r.rooms.panics.first.Store(nil)
}

func (c *client) isAborted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ended == "closed internal-server-error"
}

func (c *client) joinWith(password string) {
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"><password>` + password + `</password></x>` +
		`<c hash="sha-1" node="n" ver="v` + string(c.id) + `" xmlns="http://jabber.org/protocol/caps"/></presence>`)
}

func (l *fakeTransport) setTap(tap func([]byte)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tap = tap
}

// supervised calls a transport's receiver as the edge does.
func (l *fakeTransport) supervised(f func()) {
	defer func() {
		if v := recover(); v != nil {
			l.to.(edge.Supervisor).Panicked(v)
		}
	}()
	f()
}

// TestPanicEndsOneRoomAtOneNode injects a panic at each entry point. The room stays locked, and its clients rejoin
// within seconds.
func TestPanicEndsOneRoomAtOneNode(t *testing.T) {
	for name, provoke := range map[string]func(a, b, far *client){
		"loop": func(a, _, _ *client) {
			_ = a.rig.rooms.post(testRoom, false, func(*Conference, time.Time) { inject() })
		},
		"edge": func(a, b, _ *client) {
			b.rig.transport(b).setTap(func([]byte) { inject() })
			for transport, i := a.rig.transport(a), 0; i < 3; i++ { // every packet takes the same locks
				transport.supervised(func() { transport.to.RTP(a.opus(), time.Now()) })
			}
		},
		"link": func(_, b, far *client) {
			b.rig.transport(b).setTap(func([]byte) { inject() })
			for range 3 {
				far.rig.transport(far).to.RTP(far.opus(), time.Now())
			}
		},
		"feedback over a link": func(a, _, far *client) {
			transport := a.rig.transport(a)
			transport.to.RTP(a.vp8(1, false), time.Now())
			transport.mu.Lock()
			transport.onRTCP = inject
			transport.mu.Unlock()
			wait(250 * time.Millisecond)
			far.rig.transport(far).to.Tick(time.Now()) // it waits for a keyframe
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 9, 2, func(t *testing.T, c *cluster) {
				var log bytes.Buffer
				c.nodes[0].rooms.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
				a, b, far := c.at(0), c.at(0), c.at(1)
				a.lock("secret")
				far.watch()
				near, distant := c.nodes[0].client(), c.nodes[1].client()
				for _, x := range []*client{near, distant} {
					x.otherRoom = otherRoom
					x.join()
					wait(time.Second)
				}
				talk(time.Second, a, b, far, near, distant)

				provoke(a, b, far)
				wait(100 * time.Millisecond)
				c.nodes[0].expectPanics(1)
				if text := log.String(); strings.Count(text, "recovered from a panic") != 1 || !strings.Contains(text, "conference.inject") {
					t.Errorf("log: %s", text)
				}
				for _, x := range []*client{a, b} {
					if !x.isAborted() || !x.rig.transport(x).isClosed() {
						t.Errorf("%s is still connected to the aborted room", x.id)
					}
				}
				if got := c.nodes[0].rooms.Counts(); got != (Counts{Rooms: 1, Participants: 1}) {
					t.Errorf("remaining: %+v", got)
				}

				outsider, back := c.nodes[0].client(), c.nodes[0].client()
				outsider.join()
				back.joinWith("secret")
				wait(2 * time.Second)
				if outsider.sees(outsider) || far.sees(outsider) {
					t.Error("the room is no longer locked")
				}
				if far.sees(a) || far.sees(b) || !far.sees(back) || far.isAborted() {
					t.Error("the other node's roster is wrong")
				}
				heard := talk(time.Second, back, far, near, distant)
				for _, pair := range [][2]*client{{back, far}, {far, back}, {near, distant}, {distant, near}} {
					if n := heard[pair[0]][pair[1]]; n < 45 {
						t.Errorf("%s heard %d of 50 packets of %s", pair[0].id, n, pair[1].id)
					}
				}
				for _, x := range []*client{back, far, near, distant} {
					x.rig.router.Closed(x, true)
				}
				wait(15 * time.Second)
				for i, n := range c.nodes {
					if in, out := n.mesh.Subscriptions(); in+out != 0 || n.rooms.Counts() != (Counts{}) {
						t.Errorf("node %d keeps %d and %d subscriptions, %+v", i, in, out, n.rooms.Counts())
					}
				}
			})
		})
	}
}

// TestAbortedRoomFailsPendingRequests covers a join that is queued behind the panic, and API calls.
func TestAbortedRoomFailsPendingRequests(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, late := r.client(), r.client(), r.client()
		a.join()
		b.join()
		value, proceed := b.release(), make(chan struct{})
		_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) {
			<-proceed
			inject()
		})
		late.join()
		requests := []func() error{
			func() error { return r.rooms.Adopt(t.Context(), testRoom, []Arrival{{Participant: value, Session: b}}) },
			func() error { _, err := r.rooms.Release(t.Context(), testRoom, []room.EndpointID{a.id}); return err },
			func() error { _, _, err := r.rooms.Media(t.Context(), testRoom, a.id); return err },
		}
		results := make(chan error)
		for _, request := range requests {
			go func() { results <- request() }()
		}
		wait(time.Second)
		close(proceed)
		for range requests {
			if err := <-results; !errors.Is(err, errAborted) {
				t.Errorf("a request: %v", err)
			}
		}
		wait(0)
		if !late.isAborted() || r.rooms.Counts() != (Counts{}) {
			t.Errorf("the queued join was not closed: %+v", r.rooms.Counts())
		}
		if err := r.rooms.Close(context.Background()); !errors.Is(err, ErrPanicked) {
			t.Errorf("close: %v", err)
		}
		r.expectPanics(1)
	})
}

type faultyDomain struct{}

func (faultyDomain) Answer(*stanza.Element) *stanza.Element { panic("injected") }

func TestPanicInTheRouterEndsOneStream(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		r.router.domain = faultyDomain{}
		a.send(`<iq type="get" id="1" to="example.org" xmlns="jabber:client"><ping xmlns="urn:xmpp:ping"/></iq>`)
		if !a.isAborted() || b.isAborted() || r.rooms.Counts().Rooms != 1 {
			t.Errorf("streams closed: %v and %v, want only the first", a.isAborted(), b.isAborted())
		}
		r.expectPanics(1)
	})
}

// TestPanicInSharedCodeIsNotContained lets the panic pass several deferred recovers.
func TestPanicInSharedCodeIsNotContained(t *testing.T) {
	for name, call := range map[string]func(){
		"mesh": func() { (*mesh.Mesh)(nil).RTT("") },
		"edge": func() { _ = (*edge.Transport)(nil).SendRTP() },
	} {
		rooms := NewRooms(Config{})
		s := newSupervisor(&rooms.panics, nil)
		func() {
			defer func() {
				if recover() == nil || rooms.Panics() != 0 {
					t.Errorf("%s: contained", name)
				}
			}()
			defer s.contain()
			func() {
				defer s.contain()
				call()
			}()
		}()
	}
}

func TestAbortedRoomLeavesNobodyWithoutMedia(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		r.neverConnect(b)
		wait(mediaConnectTimeout + time.Second)
		before := r.rooms.WithoutMedia()
		_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) { inject() })
		wait(time.Second)
		if after := r.rooms.WithoutMedia(); before != 1 || after != 0 {
			t.Errorf("%d without media before the panic, %d after it", before, after)
		}
		r.expectPanics(1)
	})
}

// HoldOpen opens a room, and keeps its loop busy for a second.
func HoldOpen(r *Rooms, jid string) {
	_ = r.post(jid, true, func(*Conference, time.Time) { time.Sleep(time.Second) })
}
