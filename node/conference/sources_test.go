package conference

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsJingle  = "urn:xmpp:jingle:1"
	nsRTP     = "urn:xmpp:jingle:apps:rtp:1"
	nsSources = "urn:xmpp:jingle:apps:rtp:ssma:0"
)

func (c *client) source(suffix string) room.SourceName {
	return room.SourceName(c.id) + "-" + room.SourceName(suffix)
}

// onLoop runs f on the loop of the client's room.
func (c *client) onLoop(f func(conf *Conference, now time.Time, p *participant)) {
	if err := c.rig.rooms.call(context.Background(), testRoom, func(conf *Conference, now time.Time) error {
		f(conf, now, conf.roster.local[c.id])
		return nil
	}); err != nil {
		c.rig.t.Fatal(err)
	}
}

func (c *client) sendBridge(m bridge.Message) {
	c.onLoop(func(conf *Conference, now time.Time, p *participant) {
		conf.channels.handleMessage(now, p, m)
	})
}

func (c *client) sendVideoType(suffix string, t bridge.VideoType) {
	c.sendBridge(bridge.SourceVideoTypeMessage{SourceName: c.source(suffix), VideoType: t})
}

// forwarded returns the video sources that the client is sent.
func (c *client) forwarded() (names []room.SourceName) {
	c.onLoop(func(conf *Conference, _ time.Time, _ *participant) {
		for _, e := range conf.SFU.Describe(c.id) {
			if f, ok := e.(sfu.Forwarded); ok {
				names = f.Sources
			}
		}
	})
	return names
}

// microphones returns the audio sources that the client is sent.
func (c *client) microphones() (names []room.SourceName) {
	c.onLoop(func(conf *Conference, _ time.Time, _ *participant) {
		for _, w := range conf.SFU.Subscriptions(c.id) {
			if w.Source.Kind() == room.Audio {
				names = append(names, w.Source)
			}
		}
	})
	return names
}

// sid returns the id of the last session that the client was offered.
func (c *client) sid() (sid string) {
	c.count(func(st *stanza.Element) bool {
		if j := st.Child(nsJingle, "jingle"); j != nil && j.Attr("action") == "session-initiate" {
			sid = j.Attr("sid")
		}
		return false
	})
	return sid
}

// signalScreen sends a source-add or source-remove for the source v1.
func (c *client) signalScreen(action string) {
	c.send(`<iq type="set" id="screen" to="` + testFocus + `" xmlns="jabber:client"><jingle action="` + action + `" sid="` + c.sid() + `" xmlns="` + nsJingle + `">` +
		`<content name="video"><description media="video" xmlns="` + nsRTP + `"><source name="` + string(c.source("v1")) + `" ssrc="30" xmlns="` + nsSources + `">` +
		`<parameter name="msid" value="screen t"/></source></description></content></jingle></iq>`)
	wait(200 * time.Millisecond)
}

// release takes the client out of its room and returns its state after a round trip through the wire encoding.
func (c *client) release() *session.Participant {
	released, err := c.rig.rooms.Release(context.Background(), testRoom, []room.EndpointID{c.id})
	if err != nil {
		c.rig.t.Fatal(err)
	}
	value, err := session.Decode(session.Encode(released[0].Participant))
	if err != nil {
		c.rig.t.Fatal(err)
	}
	return value
}

func (c *client) adopt(value *session.Participant, crashed bool) {
	if crashed {
		value.Jump()
	}
	open := func(to TransportReceiver) (Transport, error) {
		transport, _, err := c.rig.Open(to)
		return transport, err
	}
	if err := c.rig.rooms.Adopt(context.Background(), testRoom, []Arrival{{Participant: value, Session: c, AfterCrash: crashed, Open: open}}); err != nil {
		c.rig.t.Fatal(err)
	}
	c.rig.router.Resumed(c)
	wait(200 * time.Millisecond)
}

// TestVideoTypeBeforeItsSource: a camera that is off from the start takes no place in last-N, at any node.
func TestVideoTypeBeforeItsSource(t *testing.T) {
	inCluster(t, 3, 2, func(t *testing.T, c *cluster) {
		off := c.nodes[0].client()
		off.ignoresOffers.Store(true)
		off.join()
		wait(time.Second)
		viewers := []*client{c.at(0), c.at(1)}
		off.sendVideoType("v0", bridge.None)
		off.accept(off.sid())
		wait(time.Second)
		for i, v := range viewers {
			v.sendBridge(bridge.LastNChangedEvent{LastN: 1})
			if diff := cmp.Diff([]room.SourceName{viewers[1-i].source("v0")}, v.forwarded()); diff != "" {
				t.Errorf("node %d: %s", i, diff)
			}
		}
		off.sendVideoType("v0", bridge.Camera)
		wait(time.Second)
		for i, v := range viewers {
			v.watch()
			v.sendBridge(bridge.LastNChangedEvent{LastN: -1})
			if !slices.Contains(v.forwarded(), off.source("v0")) {
				t.Errorf("node %d: the camera stays off", i)
			}
		}
	})
}

// TestVideoTypesPersist: video types survive other source changes and a hand-over, and end with their source.
func TestVideoTypesPersist(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, viewer := r.client(), r.client()
		a.join()
		viewer.join()
		viewer.watch()
		expect := func(when string, want map[room.SourceName]room.VideoType) {
			t.Helper()
			got, forwarded := map[room.SourceName]room.VideoType{}, viewer.forwarded()
			for _, s := range r.rooms.Reports(t.Context())[0].Sources {
				if slices.Contains(forwarded, s.Name) {
					got[s.Name] = s.VideoType
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s: %s", when, diff)
			}
		}
		v0, v1 := a.source("v0"), a.source("v1")
		a.sendVideoType("v0", bridge.Desktop)
		a.sendVideoType("v1", bridge.None)
		a.signalScreen("source-add")
		expect("after a source-add", map[room.SourceName]room.VideoType{v0: room.Desktop})
		a.adopt(a.release(), false)
		expect("after a move", map[room.SourceName]room.VideoType{v0: room.Desktop})
		a.signalScreen("source-remove")
		a.signalScreen("source-add")
		expect("of a new source", map[room.SourceName]room.VideoType{v0: room.Desktop, v1: room.Camera})
	})
}

// TestAudioSubscriptionPersists: the subscription survives a hand-over and a new media session.
func TestAudioSubscriptionPersists(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, listener := r.client(), r.client(), r.client()
		for _, c := range []*client{a, b, listener} {
			c.join()
		}
		want := []room.SourceName{b.source("a0")}
		listener.sendBridge(bridge.ReceiverAudioSubscription{All: true, Exclude: []room.SourceName{a.source("a0")}})
		listener.adopt(listener.release(), false)
		if diff := cmp.Diff(want, listener.microphones()); diff != "" {
			t.Errorf("after a move: %s", diff)
		}
		r.transport(listener).to.Closed(errNoPorts)
		wait(reinviteDelay + time.Second)
		if diff := cmp.Diff(want, listener.microphones()); diff != "" {
			t.Errorf("in a new session: %s", diff)
		}
	})
}

// announced returns the sources, by SSRC, that were signalled to a client without SSRC rewriting.
func (c *client) announced() map[string]room.SourceName {
	known := map[string]room.SourceName{}
	c.count(func(st *stanza.Element) bool {
		j := st.Child(nsJingle, "jingle")
		if j == nil {
			return false
		}
		for _, content := range j.Children {
			d := content.Child(nsRTP, "description")
			if d == nil {
				continue
			}
			for _, s := range d.Children {
				if !s.Is(nsSources, "source") {
					continue
				}
				switch j.Attr("action") {
				case "source-add":
					known[s.Attr("ssrc")] = room.SourceName(s.Attr("name"))
				case "source-remove":
					delete(known, s.Attr("ssrc"))
				}
			}
		}
		return false
	})
	return known
}

// expectAnnounced fails unless the client knows exactly the SSRCs that it is sent, and they belong to the given
// sources.
func (c *client) expectAnnounced(want ...room.SourceName) {
	t := c.rig.t
	t.Helper()
	sent := map[string]room.SourceName{}
	c.onLoop(func(_ *Conference, _ time.Time, p *participant) {
		for _, s := range p.media.Snapshot().Slots {
			sent[fmt.Sprint(s.SSRC)] = s.Source
			if s.RTX != 0 {
				sent[fmt.Sprint(s.RTX)] = s.Source
			}
		}
	})
	known := c.announced()
	if diff := cmp.Diff(sent, known); diff != "" {
		t.Errorf("sent and announced: %s", diff)
	}
	if diff := cmp.Diff(want, slices.Compact(slices.Sorted(maps.Values(known)))); diff != "" {
		t.Errorf("sources: %s", diff)
	}
}

// TestAnnouncementsAfterAMove: a client without SSRC rewriting knows the SSRCs that it is sent, whenever a screen share ends and begins.
func TestAnnouncementsAfterAMove(t *testing.T) {
	for name, play := range map[string]func(sender, viewer *client) (shared bool){
		"ends after a move": func(sender, viewer *client) bool {
			before := viewer.announced()
			viewer.adopt(viewer.release(), false)
			wait(5 * time.Second)
			if !maps.Equal(before, viewer.announced()) {
				viewer.rig.t.Error("a move changed the SSRCs")
			}
			sender.signalScreen("source-remove")
			return false
		},
		"ends during a move": func(sender, viewer *client) bool {
			value := viewer.release()
			sender.signalScreen("source-remove")
			viewer.adopt(value, false)
			wait(3 * time.Second)
			return false
		},
		"ends before a crash and begins after it": func(sender, viewer *client) bool {
			record := viewer.record()
			sender.signalScreen("source-remove")
			viewer.release()
			viewer.adopt(record, true)
			sender.signalScreen("source-add")
			return true
		},
		"ends before a crash and begins before the viewer is back": func(sender, viewer *client) bool {
			record := viewer.record()
			sender.signalScreen("source-remove")
			viewer.release()
			sender.signalScreen("source-add")
			viewer.adopt(record, true)
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(_ *testing.T, r *rig) {
				sender, viewer := r.client(), r.client()
				viewer.plain = true
				sender.join()
				viewer.join()
				sender.signalScreen("source-add")
				all := []room.SourceName{sender.source("a0"), sender.source("v0"), sender.source("v1")}
				viewer.expectAnnounced(all...)
				if !play(sender, viewer) {
					all = all[:2]
				}
				viewer.expectAnnounced(all...)
			})
		})
	}
}

// record returns the record that a standby would have of the client.
func (c *client) record() (record *session.Participant) {
	c.rig.rooms.Snapshot(true, nil, func(p *session.Participant, _ session.Protector) {
		if p.Endpoint == c.id {
			record = p
		}
	})
	wait(0)
	return record
}

// TestEncodingsInAnyOrder: viewers at every node get the height that they want, however the sender lists its encodings.
func TestEncodingsInAnyOrder(t *testing.T) {
	for _, heights := range [][3]uint16{{720, 360, 180}, {360, 720, 180}, {720, 360, 0}} {
		inCluster(t, 5, 2, func(t *testing.T, c *cluster) {
			sender := c.nodes[0].client()
			sender.threeLayers = true
			sender.join()
			wait(time.Second)
			viewers := []*client{c.at(0), c.at(1)}
			got := make([]uint16, len(viewers))
			for i, v := range viewers {
				transport := v.rig.transport(v)
				transport.tap = func(packet []byte) { got[i] = binary.LittleEndian.Uint16(packet[len(packet)-2:]) }
				transport.to.Connected()
			}
			n := 1000
			expect := func(maxHeight int, limit int64, want uint16) {
				t.Helper()
				for _, v := range viewers {
					v.sendBridge(bridge.ReceiverVideoConstraints{
						DefaultConstraints: &bridge.Constraint{MaxHeight: 720, MaxFrameRate: -1}, AssumedBandwidthBps: &limit,
						Constraints: map[room.SourceName]bridge.Constraint{sender.source("v0"): {MaxHeight: maxHeight, MaxFrameRate: -1}},
					})
				}
				for range 30 {
					n++
					for i, height := range heights {
						if height == 0 {
							continue
						}
						packet := binary.LittleEndian.AppendUint16(append(sender.vp8(n, true), make([]byte, height)...), height)
						binary.BigEndian.PutUint32(packet[8:], uint32(2+i))
						binary.LittleEndian.PutUint16(packet[22:], height*16/9)
						binary.LittleEndian.PutUint16(packet[24:], height)
						sender.rig.transport(sender).to.RTP(packet, time.Now())
					}
					for _, x := range append(viewers, sender) {
						x.rig.transport(x).to.Tick(time.Now())
					}
					wait(100 * time.Millisecond)
				}
				if !slices.Equal(got, []uint16{want, want}) {
					t.Errorf("encodings of %v, limit %d: heights %v, want %d", heights, limit, got, want)
				}
			}
			expect(720, -1, 720)
			expect(360, -1, 360)
			sender.signalScreen("source-add")
			expect(720, -1, 720)
			lowest := uint16(180)
			if heights[2] == 0 {
				lowest = 360
			}
			expect(720, (int64(lowest)+700)*80, lowest) // enough for the lowest layer only
		})
	}
}

// TestLateViewerOfAStillScreen gets a keyframe within half a second, at the sender's node and at another.
func TestLateViewerOfAStillScreen(t *testing.T) {
	inCluster(t, 4, 2, func(t *testing.T, c *cluster) {
		sender := c.at(0)
		c.at(0)
		sender.sendVideoType("v0", bridge.Desktop)
		from, n := sender.rig.transport(sender), 1000
		from.to.Connected()
		from.to.RTP(sender.vp8(n, true), time.Now())
		for node := range c.nodes {
			wait(13 * time.Second)
			viewer, frames := c.at(node), 0
			to := viewer.rig.transport(viewer)
			to.setTap(func([]byte) { frames++ })
			to.to.Connected()
			from.pli.Store(false)
			viewer.sendBridge(bridge.LastNChangedEvent{LastN: -1})
			for range 25 {
				from.to.Tick(time.Now())
				to.to.Tick(time.Now())
				if from.pli.Swap(false) {
					n++
					from.to.RTP(sender.vp8(n, true), time.Now())
				}
				wait(20 * time.Millisecond)
			}
			if frames == 0 {
				t.Errorf("no frame at node %d", node)
			}
		}
	})
}
