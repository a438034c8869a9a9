package interpreters

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	packetTime             = 20 * time.Millisecond
	payloadOpus, audioSSRC = 111, 1
	payloadSize            = 20
)

// voice is the byte by which a packet names its sender.
type voice byte

const floor, spanish, french, relief voice = 'F', 's', 'f', 'r'

// run is what a client got of one voice in a period.
type run struct {
	first, last time.Time
	gap         time.Duration // the longest
}

type client struct {
	*participant.Participant
	m        *meeting
	name     string
	id       string // its first endpoint
	stop     context.CancelFunc
	speaking sync.WaitGroup

	mu        sync.Mutex
	heard     map[voice]run
	dominants []string
	ticket    string
	assigned  interpretation.Assignments
}

func (m *meeting) join(name string, at *machine, ticket string) *client {
	m.T.Helper()
	c := &client{m: m, name: name, heard: map[voice]run{}, stop: func() {}}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	m.hosts++
	var err error
	c.Participant, err = participant.Join(ctx, participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: "summit", Name: name, Ticket: &ticket,
		Network: testcluster.ClientNetwork{Host: m.Network.Host(fmt.Sprint("127.0.2.", m.hosts))},
		SSRCs:   participant.SSRCs{Audio: audioSSRC}, ReceiverReports: true,
		OnRTP: c.onRTP, OnBridge: c.onBridge, OnStanza: c.onStanza,
	})
	if err != nil {
		m.T.Fatal(err)
	}
	c.id = c.Endpoint()
	m.clients = append(m.clients, c)
	return c
}

func (c *client) onRTP(_ *rtp.Header, packet []byte, at time.Time) {
	var p rtp.Packet
	if p.Unmarshal(packet) != nil || p.PayloadType != payloadOpus || len(p.Payload) != payloadSize {
		return // padding
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r, ok := c.heard[voice(p.Payload[1])]
	if !ok {
		r.first, r.last = at, at
	}
	c.heard[voice(p.Payload[1])] = run{r.first, at, max(r.gap, at.Sub(r.last))}
}

func (c *client) onBridge(raw []byte) {
	var m struct{ DominantSpeakerEndpoint string }
	if json.Unmarshal(raw, &m) == nil && m.DominantSpeakerEndpoint != "" {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.dominants = append(c.dominants, m.DominantSpeakerEndpoint)
	}
}

func (c *client) onStanza(_ []byte, st *stanza.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ticket := st.Child("urn:atoll:ticket", "ticket"); ticket != nil {
		c.ticket = ticket.Text
	}
	var notice struct{ Interpreters interpretation.Assignments }
	if e := st.Child("*", "json-message"); e != nil && st.Attr("from") == component && json.Unmarshal([]byte(e.Text), &notice) == nil {
		c.assigned = notice.Interpreters
	}
}

// take returns what the client has heard since the last call.
func (c *client) take() map[voice]run {
	c.mu.Lock()
	defer c.mu.Unlock()
	heard := c.heard
	c.heard = map[voice]run{}
	return heard
}

func (c *client) connect() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := c.AwaitMedia(ctx); err != nil {
		c.m.T.Error(err)
	}
}

// speak sends speech at a level in -dBov until the client is stopped.
func (c *client) speak(v voice, level byte) {
	ctx, stop := context.WithCancel(context.Background())
	c.stop = stop
	c.speaking.Go(func() {
		for tick := uint32(1); ctx.Err() == nil; tick++ {
			p := rtp.Packet{
				Header:  rtp.Header{Version: 2, PayloadType: payloadOpus, SSRC: audioSSRC, SequenceNumber: uint16(tick), Timestamp: tick * 960},
				Payload: append([]byte{0x78, byte(v)}, make([]byte, payloadSize-2)...),
			}
			current := level
			if tick%50 >= 40 { // a voice without pauses would count as noise
				current = 65
			}
			_ = p.SetExtension(1, []byte{current}) // one byte always fits
			raw, _ := p.Marshal()
			_ = c.Transport().WriteRTP(raw) // the listeners notice
			time.Sleep(packetTime)
		}
	})
}

func (c *client) listenTo(interpreters ...*client) {
	include := []string{}
	for _, other := range interpreters {
		include = append(include, other.Endpoint()+"-a0")
	}
	if err := c.Bridge(map[string]any{"colibriClass": "ReceiverAudioSubscription", "all": true, "include": include}); err != nil {
		c.m.T.Error(err)
	}
}

func (c *client) request(name string, attrs ...string) {
	c.m.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	answer, err := c.Stream().Request(ctx, component, "set", string(stanza.New(interpretation.Namespace, name, attrs...).Bytes()))
	if err != nil || answer.Attr("type") != "result" {
		c.m.T.Fatalf("%s %v: %v, %v", name, attrs, answer, err)
	}
}

func (c *client) assign(interpreter *client, language string) {
	c.m.T.Helper()
	c.request("assign", "id", interpreter.id, "language", language)
}

func (c *client) leave() {
	c.stop()
	c.speaking.Wait()
	c.Leave()
}

// reload leaves, and returns the same person at a node.
func (c *client) reload(at *machine) *client {
	c.leave()
	c.m.clients = slices.DeleteFunc(c.m.clients, func(other *client) bool { return other == c })
	next := c.m.join(c.name, at, c.ticket)
	next.id = c.id
	next.connect()
	return next
}
