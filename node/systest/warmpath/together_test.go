package warmpath

import (
	"context"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// region is equal nodes with clients that come back by the cluster's name, as Jitsi's do.
type region struct {
	*testcluster.Cluster[*node.Node]
	people []*person
	hosts  int
}

type person struct {
	*participant.Participant
	testcluster.ClientNetwork
	room string

	mu       sync.Mutex
	resolved *machine // what the cluster's name stands for
	stanzas  string
}

const clusterHost = "localhost:8080"

func (p *person) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	p.mu.Lock()
	if address == clusterHost {
		address = p.resolved.Addr() + ":8080"
	}
	p.mu.Unlock()
	return p.ClientNetwork.Dial(ctx, network, address)
}

func (p *person) onStanza(raw []byte, _ *stanza.Element) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stanzas += string(raw)
}

// read returns the stanzas since the last call.
func (p *person) read() (all string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, p.stanzas = p.stanzas, ""
	return all
}

func inRegion(t *testing.T, nodes int, test func(*region)) {
	testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *testcluster.Cluster[*node.Node]) {
		r := &region{Cluster: c}
		for range nodes {
			m := c.Add("--domain", "localhost", "--region", "eu")
			m.Start(c.JoinFlags(m)...)
		}
		defer func() {
			testcluster.Together(r.people, (*person).Abort)
			for _, m := range c.Machines {
				if m.Running() {
					m.Cut(m.Host.Close)
				}
			}
		}()
		time.Sleep(3 * time.Second)
		test(r)
	})
}

func (r *region) tryJoin(at *machine, cfg participant.Config) (p *person, err error) {
	p = &person{room: cfg.Room, resolved: at}
	r.hosts++
	p.Host = r.Network.Host(fmt.Sprint("127.0.2.", r.hosts))
	cfg.URL, cfg.Domain, cfg.Network = at.WebSocket(), "localhost", p
	cfg.ReceiverReports, cfg.OnStanza = true, p.onStanza
	p.Participant, err = participant.Join(r.T.Context(), cfg)
	if err == nil {
		r.people = append(r.people, p)
	}
	return p, err
}

func (r *region) join(at *machine, cfg participant.Config) *person {
	r.T.Helper()
	p, err := r.tryJoin(at, cfg)
	if err != nil {
		r.T.Fatal(err)
	}
	return p
}

// resumeAt has everybody resume as soon as their socket ends, at the machines in turn. Nobody may be seen to leave.
func (r *region) resumeAt(machines []*machine) {
	testcluster.Together(r.people, func(p *person) {
		<-p.Stream().Failed()
		p.Stream().Cut()
		p.mu.Lock()
		p.resolved = machines[slices.Index(r.people, p)%len(machines)]
		p.mu.Unlock()
		time.Sleep(100 * time.Millisecond)
		if err := p.Stream().Resume(r.T.Context(), "ws://"+clusterHost+"/xmpp-websocket?room="+p.room); err != nil {
			r.T.Error(err)
		}
	})
	time.Sleep(4 * time.Second)
	for _, p := range r.people {
		if got := p.read(); regexp.MustCompile(`type=.unavailable`).MatchString(got) {
			r.T.Errorf("somebody is seen to leave: %s", got)
		}
	}
}

// nodes returns where the media of each meeting goes.
func (r *region) nodes(when string) map[string]string {
	r.T.Helper()
	byRoom := make(map[string]string)
	for _, p := range r.people {
		at := p.Transport().Uplink().Addr().String()
		if other, ok := byRoom[p.room]; ok && other != at || at == r.Machines[0].Addr() {
			r.T.Errorf("%s, %s is at %s and %s", when, p.room, at, other)
		}
		byRoom[p.room] = at
	}
	return byRoom
}

func TestMeetingsStayTogether(t *testing.T) {
	tier.Sim(t)
	for name, end := range map[string]func(*region){
		"kill": func(r *region) {
			r.Machines[0].Cut(r.Machines[0].Host.Kill)
			r.resumeAt(r.Machines[1:])
		},
		"drain": func(r *region) {
			go r.Machines[0].Node.Drain(r.T.Context())
			r.resumeAt(r.Machines)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inRegion(t, 4, func(r *region) {
				for i := range tier.Pick(12, 60) {
					r.join(r.Machines[0], participant.Config{Room: fmt.Sprint("room", i/3)})
				}
				time.Sleep(3 * time.Second)
				end(r)
				before := r.nodes("afterwards")
				if used := slices.Compact(slices.Sorted(maps.Values(before))); len(used) < 2 {
					r.T.Errorf("all meetings are at %v", used)
				}
				for _, p := range r.people {
					p.Stream().Cut()
				}
				r.resumeAt(r.Machines[2:])
				if after := r.nodes("after a reconnection"); !maps.Equal(before, after) {
					r.T.Errorf("a reconnection moves the meetings from %v to %v", before, after)
				}
			})
		})
	}
}

func (r *region) set(p *person, to, payload string) {
	r.T.Helper()
	answer, err := p.Stream().Request(r.T.Context(), to, "set", payload)
	if err != nil {
		r.T.Fatal(err)
	}
	if answer.Attr("type") != "result" {
		r.T.Fatalf("%s is answered with %s", payload, answer.Bytes())
	}
}

func (r *region) configure(p *person, field, value string) {
	r.T.Helper()
	r.set(p, p.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x></query>`)
}

func (p *person) tell(component, request string) {
	p.Stream().Send(`<message to="` + component + `.localhost" xmlns="jabber:client">` +
		`<json-message xmlns="http://jitsi.org/jitmeet">` + request + `</json-message></message>`)
}

func TestMeetingSurvivesWhole(t *testing.T) {
	tier.Sim(t)
	for name, cold := range map[string]bool{"warm paths": false, "no warm path": true} {
		t.Run(name, func(t *testing.T) { inRegion(t, 3, func(r *region) { r.surviveWhole(cold, 1) }) })
	}
	t.Run("lost region", func(t *testing.T) {
		inRegion(t, 2, func(r *region) {
			for range 3 {
				far := r.Add("--region", "us", "--join", r.Machines[0].Addr())
				for _, near := range r.Machines[:2] {
					r.Network.Connect(near.Host, far.Host, simnet.Link{Delay: farRTT / 2})
				}
				far.Start()
			}
			time.Sleep(5 * time.Second)
			r.surviveWhole(false, 2)
		})
	})
}

// surviveWhole kills the first machines.
func (r *region) surviveWhole(cold bool, lost int) {
	holder, cfg := r.Machines[0], participant.Config{Room: "talk", NoICERestart: cold}
	host, deputy, visitor := r.join(holder, cfg), r.join(holder, cfg), r.join(holder, cfg)
	r.set(host, host.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#admin">`+
		`<item jid="`+deputy.JID()+`" affiliation="owner"/></query>`)
	r.set(host, "breakout.localhost", `<breakout_rooms type="features/breakout-rooms/add" subject="Workshop"/>`)
	r.configure(host, "roomsecret", "sesame")
	r.configure(host, "membersonly", "1")
	host.tell("polls", `{"command":"new-poll","pollId":"p","question":"Tea?","answers":[{"name":"Y"},{"name":"N"}]}`)
	r.set(host, "broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="start"/>`)
	host.Chat("Welcome")
	time.Sleep(time.Second)
	group := regexp.MustCompile(`[\w.-]+@breakout\.localhost`).FindString(host.read())
	visitor.Switch(group)
	time.Sleep(3 * time.Second)
	for _, p := range r.people {
		p.read()
	}

	for _, m := range r.Machines[:lost] {
		m.Cut(m.Host.Kill)
	}
	survivors := r.Machines[lost:]
	r.resumeAt(survivors)
	if _, err := r.tryJoin(survivors[0], cfg); err == nil || !strings.Contains(err.Error(), "lobbyroom") {
		r.T.Errorf("a stranger is not sent to the lobby: %v", err)
	}
	r.configure(deputy, "membersonly", "0")
	if _, err := r.tryJoin(survivors[1], cfg); err == nil || !strings.Contains(err.Error(), "not-authorized") {
		r.T.Errorf("a stranger is not asked for the password: %v", err)
	}
	cfg.Password = "sesame"
	late := r.join(survivors[1], cfg)
	visitor.Chat("Anybody?")
	time.Sleep(time.Second)
	got := late.read()
	for _, want := range []string{"Welcome", "Tea?", "Workshop", "recorder-broadcast"} {
		if !strings.Contains(got, want) {
			r.T.Errorf("a newcomer does not learn of %q", want)
		}
	}
	if visitor.RoomJID() != group || !strings.Contains(visitor.read(), "Anybody?") {
		r.T.Errorf("the visitor is no longer in %q", group)
	}
}
