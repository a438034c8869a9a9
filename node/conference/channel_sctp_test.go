package conference

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// dataChannels keeps the handler of every transport that accepts a data channel.
type dataChannels struct{ handlers sync.Map }

func (d *dataChannels) Accept(t Transport, _ string, _ room.EndpointID, h bridge.Handler) {
	d.handlers.Store(t, h)
}

// silentChannel is a connection on which the client reads everything and says nothing.
type silentChannel struct {
	context.Context
	cancel func()
}

func (s silentChannel) ReadMessage(int) ([]byte, bool, error) { <-s.Done(); return nil, false, s.Err() }
func (s silentChannel) WriteText([]byte, time.Time) error     { return nil }
func (s silentChannel) Close(string)                          { s.cancel() }

func openChannel(h bridge.Handler) silentChannel {
	var s silentChannel
	s.Context, s.cancel = context.WithCancel(context.Background())
	go bridge.NewServer(bridge.Config{}).ServeDataChannel("", "", s, h)
	synctest.Wait()
	return s
}

// sctpRig is a room with a bystander, on a node that serves SCTP.
type sctpRig struct {
	*rig
	*dataChannels
}

func withSCTP(t *testing.T, test func(*testing.T, sctpRig)) {
	inBubble(t, func(t *testing.T, r *rig) {
		s := sctpRig{r, &dataChannels{}}
		r.rooms.cfg.DataChannels = s.dataChannels
		test(t, s)
	})
}

// stock joins, after a bystander, with a client that announces SCTP.
func (r sctpRig) stock(declines bool) *client {
	r.client().join()
	c := r.client()
	c.sctp, c.declinesSCTP = true, declines
	c.join()
	wait(time.Second)
	return c
}

func (r sctpRig) connect(c *client) { r.transport(c).to.Connected(); synctest.Wait() }

// dataChannel opens the data channel of c's latest transport.
func (r sctpRig) dataChannel(c *client) silentChannel {
	r.t.Helper()
	h, ok := r.handlers.Load(r.transport(c))
	if !ok {
		r.t.Fatal("the transport accepts no data channel")
	}
	return openChannel(h.(bridge.Handler))
}

func (r sctpRig) webSocket(c *client) silentChannel {
	return openChannel(&channelHandler{r.rooms.lookupID(r.rooms.id(testRoom)).mailbox, c.id})
}

// move releases c and adopts it again, with the media state if that is not nil.
func (r sctpRig) move(c *client, media *session.Media) {
	r.t.Helper()
	released, err := r.rooms.Release(r.t.Context(), testRoom, []room.EndpointID{c.id})
	if err != nil {
		r.t.Fatal(err)
	}
	a := Arrival{Participant: released[0].Participant, Session: c}
	if media != nil {
		a.Participant.Media = *media
		a.Open = func(to TransportReceiver) (Transport, error) {
			t, _, err := r.Open(to)
			return t, err
		}
	}
	r.mustAdopt(a)
	r.router.Resumed(c)
	wait(time.Second)
}

// offered checks the carrier in each offer that c has received.
func (r sctpRig) offered(c *client, want ...string) {
	r.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var got []string
	for _, st := range c.received {
		if j := st.Child("urn:xmpp:jingle:1", "jingle"); j != nil && j.Attr("action") == "session-initiate" {
			got = append(got, map[bool]string{true: "sctp", false: "ws"}[hasDataContent(j)])
		}
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("offered %q, want %q", got, want)
	}
}

func TestBlockedWebSocketFallsBackToSCTP(t *testing.T) {
	withSCTP(t, func(_ *testing.T, r sctpRig) {
		c := r.stock(false)
		wait(10 * time.Second) // the time counts from when media connects
		r.connect(c)
		wait(webSocketTimeout - time.Millisecond)
		r.offered(c, "ws")
		wait(time.Millisecond)
		r.offered(c, "ws", "sctp")
		r.connect(c)
		r.dataChannel(c)
		wait(time.Hour)
		r.offered(c, "ws", "sctp")
		r.move(c, nil)
		r.offered(c, "ws", "sctp", "sctp")
		r.dataChannel(c)
	})
}

func TestWebSocketClientsKeepTheirSession(t *testing.T) {
	withSCTP(t, func(t *testing.T, r sctpRig) {
		early, late, page := r.stock(false), r.stock(false), r.client()
		page.join()
		r.webSocket(early)
		for _, c := range []*client{early, late, page} {
			r.connect(c)
		}
		wait(webSocketTimeout - time.Millisecond)
		r.webSocket(late)
		wait(time.Hour)
		for _, c := range []*client{early, late, page} {
			r.offered(c, "ws")
			if _, ok := r.handlers.Load(r.transport(c)); ok {
				t.Error("its transport runs SCTP")
			}
		}
	})
}

func TestNoFallbackWhileTheStreamIsDown(t *testing.T) {
	withSCTP(t, func(_ *testing.T, r sctpRig) {
		c := r.stock(false)
		r.connect(c)
		r.router.Suspended(c)
		wait(webSocketTimeout + time.Second)
		r.router.Resumed(c)
		wait(time.Second)
		r.offered(c, "ws")
		wait(channelReconnectTimeout)
		r.offered(c, "ws", "sctp")
	})
}

func TestFallbackAfterAnEarlyMove(t *testing.T) {
	withSCTP(t, func(_ *testing.T, r sctpRig) {
		c := r.stock(false)
		r.connect(c)
		r.move(c, &session.Media{LocalKey: []byte{1}})
		r.offered(c, "ws")
		wait(channelReconnectTimeout)
		r.offered(c, "ws", "sctp")
	})
}

func TestPreferredSCTP(t *testing.T) {
	withSCTP(t, func(_ *testing.T, r sctpRig) {
		r.rooms.cfg.PreferSCTP = func() bool { return true }
		stock, declining, page := r.stock(false), r.stock(true), r.client()
		page.join()
		for _, c := range []*client{stock, declining, page} {
			r.connect(c)
		}
		wait(time.Hour)
		r.offered(stock, "sctp")
		r.offered(declining, "sctp", "ws")
		r.offered(page, "ws")
	})
}

func TestClosedDataChannelRestartsMedia(t *testing.T) {
	withSCTP(t, func(t *testing.T, r sctpRig) {
		r.rooms.cfg.PreferSCTP = func() bool { return true }
		c := r.stock(false)
		first, _ := r.handlers.Load(r.transport(c))
		r.dataChannel(c).cancel()
		wait(reinviteDelay)
		r.offered(c, "sctp", "sctp")

		channel := r.dataChannel(c)
		if openChannel(first.(bridge.Handler)).Err() == nil {
			t.Error("a channel of the ended session stays open")
		}
		r.router.Suspended(c)
		channel.cancel()
		wait(10 * time.Second)
		r.router.Resumed(c)
		wait(reinviteDelay)
		r.offered(c, "sctp", "sctp", "sctp")
	})
}

func TestOlderNodeIsNotOfferedWithSCTP(t *testing.T) {
	withSCTP(t, func(t *testing.T, r sctpRig) {
		r.rooms.cfg.PreferSCTP = func() bool { return true }
		for want, target := range map[string]focus.Transport{"sctp": {SCTP: true}, "ws": {}} {
			c := r.stock(false)
			if err := r.rooms.Reinvite(t.Context(), testRoom, c.id, "other", target, func(Answer) {}); err != nil {
				t.Fatal(err)
			}
			r.offered(c, "sctp", want)
		}
	})
}
