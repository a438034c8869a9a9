package conference

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// memoryStore keeps what a test needs to know of a node's parts.
type memoryStore struct {
	mu       sync.Mutex
	bytes    int
	timeline string
	open     int
	closed   []bool // whether the recording was over
}

func (s *memoryStore) Ready() error { return nil }
func (s *memoryStore) Sync() error  { return nil }

func (s *memoryStore) Link(time.Time, string, string) recording.Link {
	return recording.Link{}
}

func (s *memoryStore) Create(string, string) (record.Part, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open++
	return s, nil
}

func (s *memoryStore) WriteTracks([]byte) error { return nil }

func (s *memoryStore) Write(webm, timeline []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes += len(webm)
	s.timeline += string(timeline)
	return nil
}

func (s *memoryStore) Close(ended bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open, s.closed = s.open-1, append(s.closed, ended)
	return nil
}

func (s *memoryStore) size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}

func (s *memoryStore) names(c *client) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.timeline, string(c.id))
}

func (s *memoryStore) has(open int, closed ...bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open == open && slices.Equal(s.closed, closed)
}

// hears reports whether the client's microphone gets into the file. The mix takes 8 KB a second, and silence next to nothing.
func (s *memoryStore) hears(c *client) bool {
	const speech, drain = 3 * time.Second, 5 * time.Second
	before := s.size()
	wait(speech + drain)
	silence := s.size() - before

	transport, random := c.rig.transport(c), rand.New(rand.NewPCG(1, 1))
	transport.to.Connected()
	for range speech / (20 * time.Millisecond) {
		packet := append(c.opus()[:12], 0xf8) // CELT, 20 ms: any bytes are noise
		for range 60 {
			packet = append(packet, byte(random.Uint32()))
		}
		transport.to.RTP(packet, time.Now())
		transport.to.Tick(time.Now())
		wait(20 * time.Millisecond)
	}
	wait(drain)
	return s.size()-before > 2*silence+10_000
}

// giveStores must be called before the room opens. The result has one store for each node, which only the given ones use.
func (c *cluster) giveStores(nodes ...int) []*memoryStore {
	var stores []*memoryStore
	for i, n := range c.nodes {
		stores = append(stores, new(memoryStore))
		n.mesh.SetRecorder(capture.Requests{Service: &n.recorder, Rooms: n.rooms, Links: n.mesh})
		if slices.Contains(nodes, i) {
			n.recorder.Store = stores[i]
		}
	}
	return stores
}

func (c *client) askJibri(action string) {
	c.send(`<iq to="` + testRoom + `/focus" type="set" id="` + action + `" xmlns="jabber:client">` +
		`<jibri xmlns="http://jitsi.org/protocol/jibri" action="` + action + `" recording_mode="file"/></iq>`)
	wait(3 * time.Second)
}

// lastOfRecording returns an attribute of the last status that the client was told.
func (c *client) lastOfRecording(attribute string) (value string) {
	c.count(func(st *stanza.Element) bool {
		if e := st.Child("*", "jibri-recording-status"); e != nil {
			value = e.Attr(attribute)
		}
		return false
	})
	return value
}

func (c *client) recordingStatus() string { return c.lastOfRecording("status") }
func (c *client) recordingID() string     { return c.lastOfRecording("session_id") }

func TestLoneParticipantIsRecordedAtTwoNodes(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores := c.giveStores(0, 1, 2)
		host := c.at(0)
		if host.jingles("session-initiate") != 0 {
			t.Fatal("a participant who is alone has a media session")
		}
		host.askJibri("start")
		if host.recordingStatus() != "on" || host.jingles("session-initiate") != 1 {
			t.Fatalf("the status is %q, with %d offers", host.recordingStatus(), host.jingles("session-initiate"))
		}
		if !stores[0].hears(host) || !stores[1].hears(host) || !stores[2].has(0) {
			t.Error("the participant's node and the nearest other one are not those that record")
		}

		host.send(`<presence to="` + testRoom + `/` + string(host.id) + `" type="unavailable" xmlns="jabber:client"/>`)
		wait(5 * time.Second)
		if !stores[0].has(0, true) || !stores[1].has(0, true) {
			t.Error("the recording has not ended with the meeting")
		}
	})
}

func TestRecordingLeavesOutTheEncrypted(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores := c.giveStores(1)
		host, remote, encrypting := c.at(1), c.at(2), c.at(2)
		wait(2 * time.Second)
		host.askJibri("start")
		if store := stores[1]; !store.hears(remote) || !store.names(remote) || !store.hears(encrypting) {
			t.Fatalf("the participants of another node are not recorded; the status is %q", host.recordingStatus())
		}
		encrypting.send(`<presence to="` + testRoom + `/` + string(encrypting.id) + `" xmlns="jabber:client">` +
			`<jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled></presence>`)
		if stores[1].hears(encrypting) {
			t.Error("ciphertext is recorded as noise")
		}
	})
}

// A node that is cut off would record silence, and its file would pass for the whole meeting.
func TestIsolatedNodeEndsItsPart(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores := c.giveStores(0, 1, 2)
		host := c.at(0)
		host.askJibri("start")
		c.net.Partition(sites(c.nodes[1:2]), sites([]*clusterNode{c.nodes[0], c.nodes[2]}))
		wait(5 * time.Second)
		if !stores[1].has(0, false) {
			t.Error("the isolated node goes on recording, or takes the recording to be over")
		}
		if host.recordingStatus() != "on" || !stores[0].has(1) || !stores[2].hears(host) {
			t.Errorf("the third node has not replaced it; the status is %q", host.recordingStatus())
		}
	})
}

func TestBoundRoomIsRecordedOnlyInItsRegion(t *testing.T) {
	inCluster(t, 1, 0, func(t *testing.T, c *cluster) {
		for i, region := range []string{"eu", "us", "eu"} { // the node outside is the nearer one
			c.net.SetDefault(simnet.Link{Delay: 5 * time.Millisecond})
			c.start(&clusterNode{host: c.net.Host(fmt.Sprint("10.0.0.", i+1)), key: c.newKey(), region: region})
			if err := c.nodes[i].mesh.SetBindings(nil, bindToEU("test")); err != nil {
				t.Fatal(err)
			}
		}
		c.net.Connect(c.nodes[0].host, c.nodes[2].host, simnet.Link{Delay: 60 * time.Millisecond})
		stores := c.giveStores(0, 1, 2)
		wait(10 * time.Second)
		host := c.at(0)
		host.askJibri("start")
		if !stores[0].has(1) || !stores[2].has(1) {
			t.Errorf("the two nodes in the region do not both record; the status is %q", host.recordingStatus())
		}
		c.kill(c.nodes[2])
		wait(time.Minute)
		if !stores[1].has(0) || host.recordingStatus() != "on" {
			t.Errorf("the node outside has recorded, or the status is %q", host.recordingStatus())
		}
	})
}

func TestRecorderStopsWhenItsRoomIsBoundElsewhere(t *testing.T) {
	inCluster(t, 1, 0, func(t *testing.T, c *cluster) {
		c.net.SetDefault(simnet.Link{Delay: 5 * time.Millisecond})
		for i, region := range []string{"eu", "us"} {
			c.start(&clusterNode{host: c.net.Host(fmt.Sprint("10.0.0.", i+1)), key: c.newKey(), region: region})
		}
		stores := c.giveStores(0, 1)
		wait(10 * time.Second)
		host := c.at(0)
		host.askJibri("start")
		if !stores[1].has(1) {
			t.Fatalf("the second node does not record; the status is %q", host.recordingStatus())
		}

		// The sequencer has not learnt of the binding yet, so it still names the node outside.
		if err := c.nodes[1].mesh.SetBindings(nil, bindToEU("test")); err != nil {
			t.Fatal(err)
		}
		c.nodes[1].rooms.EnforceBindings()
		wait(time.Millisecond)
		if !stores[1].has(0, false) {
			t.Error("the node outside still records")
		}
		wait(time.Minute)
		if !stores[0].has(1) || !stores[1].has(0, false) || !stores[0].hears(host) {
			t.Errorf("the recording does not go on in the region alone; the status is %q", host.recordingStatus())
		}
	})
}

// A ticket shows the room as it was when its holder lost the connection, and the recording may have been stopped since.
func TestReopenedRoomIsRecordedOnlyForItsHost(t *testing.T) {
	for name, test := range map[string]struct {
		hostReturns bool
		rule        string
		want        string
	}{
		"the host":                {true, "", "the same"},
		"a guest":                 {false, "", "none"},
		"a guest, under the rule": {false, "*", "another"},
	} {
		inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
			n, store := c.nodes[0], c.giveStores(0)[0]
			n.rooms.tickets = newTicketAuthority(Config{Node: n.rooms.cfg.Node, TicketKeys: identity.FixedKeys(make([]byte, 32))})
			n.rooms.cfg.Settings = module.Settings{recording.Setting.Name: test.rule}
			wait(3 * time.Minute) // a node that has just started takes every ticket for an interrupted meeting's
			host := n.client().joinWithTicket(nil)
			wait(time.Second)
			guest := n.client().joinWithTicket(nil)
			host.askJibri("start")
			first := host.recordingID()
			n.router.Closed(guest, false)
			wait(5 * time.Second)
			n.router.Closed(host, false)
			wait(5 * time.Minute)

			back := n.client().joinWithTicket(map[bool]*client{true: host, false: guest}[test.hostReturns])
			wait(5 * time.Second)
			got := "none"
			if store.has(1, true) && back.recordingStatus() == "on" {
				got = map[bool]string{true: "the same", false: "another"}[back.recordingID() == first]
			}
			if got != test.want || back.wasTold(first) != test.hostReturns {
				t.Errorf("%s: the recording is %s, want %s; told of the first: %t", name, got, test.want, back.wasTold(first))
			}
		})
	}
}

func TestPauseOutlastsTheSequencer(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores := c.giveStores(0, 1, 2)
		founder, host := c.at(0), c.at(1)
		founder.send(`<iq to="` + testRoom + `" type="set" id="grant" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin">` +
			`<item nick="` + string(host.id) + `" role="moderator"/></query></iq>`)
		wait(2 * time.Second)
		host.askJibri("start")
		host.askJibri("pause")
		if !stores[0].has(1, false) || !stores[1].has(1, false) || host.lastOfRecording("paused") != "true" {
			t.Fatal("the nodes have not replaced their parts, or the host was not told")
		}
		written := stores[1].size()
		c.kill(c.nodes[0])
		if stores[1].hears(host) || stores[1].size() != written || !stores[2].has(1) || stores[2].size() > 0 {
			t.Error("something is written during the pause, or no successor holds the file open")
		}
		host.askJibri("resume")
		if !stores[1].hears(host) || !stores[2].hears(host) || host.lastOfRecording("paused") != "" {
			t.Errorf("it has not resumed; the status is %q", host.recordingStatus())
		}
	})
}

func TestTicketRestoresAPause(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		n, store := c.nodes[0], c.giveStores(0)[0]
		n.rooms.tickets = newTicketAuthority(Config{Node: n.rooms.cfg.Node, TicketKeys: identity.FixedKeys(make([]byte, 32))})
		wait(3 * time.Minute)
		host := n.client().joinWithTicket(nil)
		wait(time.Second)
		host.askJibri("start")
		host.askJibri("pause")
		written := store.size()
		n.router.Closed(host, false)
		wait(5 * time.Minute)

		back := n.client().joinWithTicket(host)
		wait(10 * time.Second)
		if back.recordingID() != host.recordingID() || back.lastOfRecording("paused") != "true" || store.size() != written {
			t.Errorf("the status is %q, paused %q, with %d more bytes", back.recordingStatus(), back.lastOfRecording("paused"), store.size()-written)
		}
	})
}
