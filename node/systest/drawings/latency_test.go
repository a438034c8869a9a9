package drawings

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	clientDelay = 15 * time.Millisecond
	nodeDelay   = 50 * time.Millisecond
	allowance   = 150 * time.Millisecond
	// pageInterval is how long the page collects points (GESTURE_INTERVAL in src/drawing/hand.ts).
	pageInterval = 80 * time.Millisecond

	pens, pieces = 6, 20
)

func TestStrokeReaches100(t *testing.T) {
	tier.Sim(t)
	synctest.Test(t, func(t *testing.T) { measure(t, 100) })
}

type watcher struct {
	*participant.Participant
	node int

	mu      sync.Mutex
	surface string
	delays  []time.Duration // beyond the network's
	updates int
}

// data says when and at which node the oldest point in a gesture was drawn, and has the size of an encrypted one.
func (w *watcher) data(drawn time.Time) string {
	return fmt.Sprintf("%d_%d_%s", w.node, drawn.UnixNano(), strings.Repeat("A", 80))
}

func (w *watcher) handleStanza(_ []byte, st *stanza.Element) {
	now := time.Now()
	var u struct {
		View              drawing.View
		Strokes, Gestures []struct{ Data string }
	}
	if st.Local != "message" || st.Attr("from") != "drawing.localhost" || json.Unmarshal([]byte(st.Children[0].Text), &u) != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.updates++
	for _, s := range u.View.Surfaces {
		w.surface = s.ID
	}
	for _, item := range append(u.Strokes, u.Gestures...) {
		fields := strings.Split(item.Data, "_")
		drawn, _ := strconv.ParseInt(fields[1], 10, 64)
		network := 2 * clientDelay
		if fields[0] != strconv.Itoa(w.node) {
			network += nodeDelay
		}
		w.delays = append(w.delays, now.Sub(time.Unix(0, drawn))-network)
	}
}

func (w *watcher) send(envelope, name, attrs, data string) {
	kind := map[string]string{"iq": "set", "message": "normal"}[envelope]
	w.Stream().Send(fmt.Sprintf(`<%s xmlns="jabber:client" to="drawing.localhost" type="%s" id="d"><%s xmlns="%s" %s>%s</%[3]s></%[1]s>`,
		envelope, kind, name, drawing.Namespace, attrs, data))
}

func (w *watcher) draw() {
	w.mu.Lock()
	on := `surface="` + w.surface + `"`
	w.mu.Unlock()
	for range pieces {
		drawn := time.Now()
		time.Sleep(pageInterval)
		w.send("message", "gesture", on, w.data(drawn))
	}
	w.send("iq", "stroke", on+` id="s"`, w.data(time.Now()))
}

func join(t *testing.T, c *testcluster.Cluster[*node.Node], i int) *watcher {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	w := &watcher{node: i % len(c.Machines)}
	var err error
	w.Participant, err = participant.Join(ctx, participant.Config{
		URL: c.Machines[w.node].WebSocket(), Domain: "localhost", Room: "class", Name: fmt.Sprint("P", i), SignallingOnly: true,
		Network: testcluster.ClientNetwork{Host: c.Network.Host(fmt.Sprint("127.0.2.", i+1))}, OnStanza: w.handleStanza,
	})
	if err != nil {
		t.Fatal(err)
	}
	w.send("iq", "subscribe", "", "")
	return w
}

func measure(t *testing.T, people int) {
	c := testcluster.New(t, 1, clientDelay, node.StartOn)
	defer c.Close()
	for k := range 3 {
		n := c.Add("--domain", "localhost")
		for _, other := range c.Machines[:k] {
			c.Network.Connect(n.Host, other.Host, simnet.Link{Delay: nodeDelay})
		}
	}
	for _, n := range c.Machines {
		n.Start(c.JoinFlags(n)...)
	}
	time.Sleep(3 * time.Second)
	all := make([]*watcher, people)
	for i := range all {
		all[i] = join(t, c, i)
		defer all[i].Abort()
	}
	all[0].send("iq", "open", "", "")
	all[0].send("iq", "allow", `who="everyone"`, "")
	time.Sleep(2 * time.Second)

	began := time.Now()
	var drawers sync.WaitGroup
	for _, w := range all[:pens] {
		drawers.Go(w.draw)
		time.Sleep(13 * time.Millisecond)
	}
	drawers.Wait()
	time.Sleep(time.Second)

	var delays []time.Duration
	for i, w := range all {
		w.mu.Lock()
		if most := int(time.Since(began) / drawing.UpdateInterval); len(w.delays) != pens*(pieces+1) || w.updates > most {
			t.Errorf("participant %d got %d of %d pieces in %d stanzas", i, len(w.delays), pens*(pieces+1), w.updates)
		}
		delays = append(delays, w.delays...)
		w.mu.Unlock()
	}
	if slices.Sort(delays); len(delays) == 0 {
		return
	}
	worst := delays[len(delays)-1]
	t.Logf("beyond the network's delay: median %v, p99 %v, worst %v", delays[len(delays)/2], delays[len(delays)*99/100], worst)
	if worst > allowance {
		t.Errorf("a point took %v longer than the network, want at most %v", worst, allowance)
	}
}
