//go:build long

package scale

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const placedNodes, placedMeetings, placedPeople = 10, 100, 500

// arrivalOrder is how people arrive: room returns the meeting of the i-th.
type arrivalOrder struct {
	name string
	gap  time.Duration
	room func(i int) int
}

// Each client lands at a random node of one region, by the cluster's name.
func TestScalePlacement(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // the size of each node
	shuffled := rand.New(rand.NewPCG(1, 1)).Perm(placedPeople)
	for _, order := range []arrivalOrder{
		{"meeting by meeting", 30 * time.Millisecond, func(i int) int { return i * placedMeetings / placedPeople }},
		{"interleaved", 30 * time.Millisecond, func(i int) int { return i % placedMeetings }},
		{"within 2 s", 4 * time.Millisecond, func(i int) int { return shuffled[i] % placedMeetings }},
	} {
		for _, client := range []string{"Jitsi", "page"} {
			what := fmt.Sprintf("100 meetings of five, %s, %s", client, order.name)
			t.Run(what, func(t *testing.T) {
				parts, fullest := placePeople(t, order, client == "page")
				t.Logf("figure: %s: %.0f parts, the fullest node has %.0f people", what, parts, fullest)
				tier.AtMost(what+": nodes per meeting", parts/placedMeetings, 1.2, 1.2).Report(t)
				tier.AtMost(what+": fullest node by the mean", fullest*placedNodes/placedPeople, 1.5, 1.5).Report(t)
			})
		}
	}
}

// placePeople returns the rooms summed over the nodes, and the participants of the fullest node.
func placePeople(t *testing.T, order arrivalOrder, asPage bool) (parts, fullest float64) {
	testcluster.Run(t, time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		for range placedNodes {
			c.Add("--domain", "localhost", "--shards", "1", "--region", "eu", "--join", "127.0.1.1:7946").Start()
		}
		time.Sleep(10 * time.Second)
		random := rand.New(rand.NewPCG(2, 2))
		var people sync.WaitGroup
		defer people.Wait()
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		for i := range placedPeople {
			host := c.Network.Host(fmt.Sprintf("127.%d.%d.1", 1+i%250, i/250))
			l := landing{testcluster.ClientNetwork{Host: host}, c.Machines[random.IntN(placedNodes)].Addr() + ":8080"}
			people.Go(func() {
				p, err := l.join(ctx, fmt.Sprint("room", order.room(i)), asPage)
				if err != nil {
					t.Error(err)
					return
				}
				<-ctx.Done()
				p.Abort()
			})
			time.Sleep(order.gap)
		}
		time.Sleep(3 * time.Second)
		for _, m := range c.Machines {
			var stats struct{ Conferences, Participants float64 }
			_, body := c.Fetch(http.MethodGet, m.AdminURL("/colibri/stats"), "")
			err := json.Unmarshal([]byte(body), &stats)
			if err != nil || stats.Participants == 0 {
				t.Fatalf("node %s has %s: %v", m.Name, body, err)
			}
			parts += stats.Conferences
			fullest = max(fullest, stats.Participants)
		}
		for _, m := range c.Machines {
			m.Cut(m.Host.Close)
		}
	})
	return parts, fullest
}

// landing is a client for which the cluster's name resolves to one node.
type landing struct {
	testcluster.ClientNetwork
	node string
}

func (l landing) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return l.ClientNetwork.Dial(ctx, network, strings.Replace(address, "localhost:80", l.node, 1))
}

func (l landing) join(ctx context.Context, room string, asPage bool) (*participant.Participant, error) {
	url := "ws://localhost/xmpp-websocket?room=" + room
	if asPage {
		_, script, err := testcluster.Fetch(l.Host, http.MethodGet, "http://"+l.node+"/config.js?room="+room, "")
		if err != nil {
			return nil, err
		}
		var config struct{ Nearest web.Nearest }
		err = json.NewDecoder(strings.NewReader(strings.TrimPrefix(script, "var config = "))).Decode(&config)
		if err != nil {
			return nil, err
		}
		time.Sleep(500 * time.Millisecond) // the page loads and measures
		origin := strings.Replace(config.Nearest.Candidates[0].URL, "http", "ws", 1)
		url = origin + "/xmpp-websocket?gather=1&room=" + room
	}
	return participant.Join(ctx, participant.Config{
		URL: url, Domain: "localhost", Room: room, Name: "Ann", SignallingOnly: true, Network: l,
	})
}
