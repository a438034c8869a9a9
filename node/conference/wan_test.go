package conference

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testseed"
)

// wanRTT is in milliseconds between Frankfurt, Virginia, Oregon, Singapore and Sydney. Inside a region it is 2.
var wanRTT = map[string]time.Duration{
	"eu us": 90, "eu west": 150, "ap eu": 160, "us west": 66, "ap us": 220, "ap west": 170, "au eu": 300, "au us": 210,
	"au west": 160, "ap au": 150,
}

var twelveNodes = []string{"eu", "eu", "eu", "us", "us", "us", "west", "west", "west", "ap", "ap", "ap"}

// wan is a cluster in several regions with one sender, and a record of every packet between its nodes.
type wan struct {
	*cluster
	regions   []string
	index     map[identity.Name]int
	sender    *client
	viewers   []*viewer
	packets   [3]int // in a frame of each layer
	frame     int    // the next one; one audio packet and one video frame in each frameTime
	keyframes map[int]bool

	mu            sync.Mutex
	hideRegions   bool          // the control for ingress nodes
	dropBackups   bool          // the control for backups
	older         identity.Name // takes no part in wire.Receiving
	subscriptions int
	copies        map[packetID][][]int // the nodes of each hop
	trails        map[passage]uint32   // the set of nodes that the packet has passed
	revisits      int
}

const (
	frameTime = 25 * time.Millisecond
	wanAudio  = 3
)

type packetID struct{ layer, number int }

func (id packetID) appendTo(b []byte) []byte {
	return binary.BigEndian.AppendUint32(append(b, 'w', 'a', 'n', byte(id.layer)), uint32(id.number))
}

func idOf(packet []byte) (packetID, bool) {
	tag := packet[max(len(packet)-8, 0):]
	if len(tag) < 8 || string(tag[:3]) != "wan" {
		return packetID{}, false
	}
	return packetID{int(tag[3]), int(binary.BigEndian.Uint32(tag[4:]))}, true
}

func inWAN(t *testing.T, regions []string, test func(t *testing.T, w *wan)) {
	synctest.Test(t, func(t *testing.T) {
		w := &wan{
			cluster: &cluster{t: t, net: simnet.New(24), seed: testseed.New(t, 24)}, regions: regions, packets: [3]int{1, 1, 1},
			index: make(map[identity.Name]int), copies: make(map[packetID][][]int), trails: make(map[passage]uint32),
			keyframes: make(map[int]bool),
		}
		defer func() {
			for _, n := range w.nodes {
				w.kill(n)
			}
			wait(20 * time.Second)
			w.net.Close()
		}()
		for i := range regions {
			w.addNode(i)
		}
		wait(5 * time.Second)
		test(t, w)
		w.locked(func() {
			if w.revisits > 0 {
				t.Errorf("%d packets were sent to a node that they had passed", w.revisits)
			}
		})
	})
}

func (w *wan) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *wan) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *wan) addNode(i int) {
	n := &clusterNode{host: w.net.Host(fmt.Sprintf("10.0.0.%d", i+1)), key: w.newKey()}
	w.nodes, w.index[n.key.Name()] = append(w.nodes, n), i
	var join []string
	for j := range i {
		w.impair(i, j, simnet.Link{})
		join = append(join, w.nodes[j].host.Addr().String())
	}
	var err error
	n.mesh, err = mesh.Start(mesh.Config{
		Network: hostNetwork{n.host}, Host: n.host.Addr().String(), Port: meshPort, Key: n.key, Keyring: identity.NewKeyring(w.seed.Secret()),
		Region: w.regions[i], Advertise: addresses(n.host), Join: join, Log: slog.New(slog.DiscardHandler),
	})
	w.must(err)
	tapped := tappedMesh{n.mesh, n.mesh.Datagrams(), w}
	n.rig = newRig(w.t, string(n.key.Name()), tapped, tapped)
}

// impair configures a link. Its delay is added to the regions' base delay.
func (w *wan) impair(i, j int, l simnet.Link) {
	a, b := w.regions[i], w.regions[j]
	l.Delay += max(wanRTT[min(a, b)+" "+max(a, b)], 2) * time.Millisecond / 2
	w.net.Connect(w.nodes[i].host, w.nodes[j].host, l)
}

func (w *wan) cut(i, j int) { w.net.Partition(sites(w.nodes[i:i+1]), sites(w.nodes[j:j+1])) }

// tappedMesh is a real mesh that reports to the test.
type tappedMesh struct {
	*mesh.Mesh
	*mesh.Datagrams
	w *wan
}

func (m tappedMesh) SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte) {
	m.w.record(packet, m.Name(), peer)
	m.Datagrams.SendMedia(peer, sub, encoding, class, packet)
}

func (m tappedMesh) SendVia(via, peer identity.Name, f wire.Flow, class link.Class, packet []byte) {
	m.w.record(packet, m.Name(), via, peer)
	m.Datagrams.SendVia(via, peer, f, class, packet)
}

func (m tappedMesh) Send(to identity.Name, f wire.Frame) bool {
	drop := false
	m.w.locked(func() {
		switch f.(type) {
		case wire.Subscribe:
			m.w.subscriptions++
		case wire.Backup:
			drop = m.w.dropBackups
		case wire.Receiving:
			drop = m.w.older == to || m.w.older == m.Name()
		}
	})
	return drop || m.Mesh.Send(to, f)
}

func (m tappedMesh) Plan(room string, plan func(route.Network)) {
	var hide bool
	m.w.locked(func() { hide = m.w.hideRegions })
	m.Mesh.Plan(room, func(n route.Network) {
		plan(route.Network{Table: n.Table, Node: func(name identity.Name) route.Node {
			node := n.Node(name)
			if hide {
				node.Region = ""
			}
			return node
		}})
	})
}

func (m tappedMesh) AddMediaSink(peer identity.Name, sub uint32, to mesh.Sink) {
	m.Datagrams.AddMediaSink(peer, sub, tappedSink{to, m, peer, peer})
}

// tappedSink records the trail of a packet's first copy, which is the one that the node forwards.
type tappedSink struct {
	to        mesh.Sink
	at        tappedMesh
	peer, via identity.Name
}

func (s tappedSink) Through(via identity.Name) mesh.Sink {
	if to := s.to.(mesh.TransitSink).Through(via); to != nil {
		return tappedSink{to, s.at, s.peer, via}
	}
	return nil
}

func (s tappedSink) EndBatch() { s.to.EndBatch() }

func (s tappedSink) Packet(encoding int, packet []byte, arrived time.Time) {
	if id, ok := idOf(packet); ok {
		w := s.at.w
		w.locked(func() {
			at, from := passage{id, w.index[s.at.Name()]}, passage{id, w.index[s.peer]}
			if w.trails[at] == 0 {
				w.trails[at] = w.trails[from] | 1<<from.node | 1<<w.index[s.via]
			}
		})
	}
	s.to.Packet(encoding, packet, arrived)
}

type passage struct {
	packetID
	node int
}

func (w *wan) record(packet []byte, nodes ...identity.Name) {
	id, ok := idOf(packet)
	if !ok {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var hop []int
	trail := w.trails[passage{id, w.index[nodes[0]]}]
	for _, name := range nodes {
		i := w.index[name]
		if trail&(1<<i) != 0 {
			w.revisits++
		}
		trail, hop = trail|1<<i, append(hop, i)
	}
	w.copies[id] = append(w.copies[id], hop)
}

// entries returns how many copies of a packet entered a region.
func (w *wan) entries(id packetID, region string) (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, hop := range w.copies[id] {
		for k := range hop[1:] {
			if w.regions[hop[k]] != region && w.regions[hop[k+1]] == region {
				n++
			}
		}
	}
	return n
}

// viewer is a client that watches one layer. The lock of the wan guards its record.
type viewer struct {
	*client
	layer      int
	arrivals   map[packetID]time.Time
	duplicates int
}

// meet puts the sender at node 0 and a viewer at each of some nodes.
func (w *wan) meet(nodes ...int) {
	w.sender = w.nodes[0].client()
	w.sender.threeLayers = true
	w.sender.join()
	wait(time.Second)
	for _, i := range nodes {
		v := &viewer{client: w.nodes[i].client(), layer: layerAt(i), arrivals: make(map[packetID]time.Time)}
		v.join()
		w.viewers = append(w.viewers, v)
	}
	wait(4 * time.Second)
	for _, v := range w.viewers {
		w.tap(v, v.rig.transport(v.client))
		v.rig.transport(v.client).to.Connected()
		w.must(v.rig.rooms.post(testRoom, false, func(c *Conference, now time.Time) {
			c.channels.handleMessage(now, c.roster.local[v.id], bridge.ReceiverVideoConstraints{DefaultConstraints: &bridge.Constraint{MaxHeight: 180 << v.layer, MaxFrameRate: -1}})
		}))
	}
	w.keyframes[0] = true
	w.play(4 * time.Second)
}

func (w *wan) otherNodes() (nodes []int) {
	for i := range w.nodes[1:] {
		nodes = append(nodes, i+1)
	}
	return nodes
}

// layerAt gives the top layer to two of three consecutive nodes, and one of the other layers to the third.
func layerAt(node int) int {
	if node%3 == 0 {
		return node % 2
	}
	return 2
}

func (w *wan) tap(v *viewer, transport *fakeTransport) {
	transport.mu.Lock()
	defer transport.mu.Unlock()
	transport.tap = func(packet []byte) {
		w.mu.Lock()
		defer w.mu.Unlock()
		switch id, ok := idOf(packet); {
		case !ok:
		case v.arrivals[id].IsZero():
			v.arrivals[id] = time.Now()
		default:
			v.duplicates++
		}
	}
}

func (w *wan) play(d time.Duration) {
	for range d / frameTime {
		w.send()
	}
}

// send sends one frame. The sender answers a request for a keyframe after 100 ms, in all layers.
func (w *wan) send() {
	if w.sender.rig.transport(w.sender).pli.Swap(false) {
		w.keyframes[w.frame+4] = true
	}
	transport, n := w.sender.rig.transport(w.sender).to, w.frame
	header := func(first, second byte, seq, timestamp, ssrc int) []byte {
		b := binary.BigEndian.AppendUint16([]byte{first, second}, uint16(seq))
		return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, uint32(timestamp)), uint32(ssrc))
	}
	level := byte(20)
	if n%40 < 4 { // the speaker detector needs a noise floor
		level = 90
	}
	audio := append(header(0x90, 111, n, n*1200, 1), 0xbe, 0xde, 0, 1, 0x10, level, 0, 0)
	transport.RTP(packetID{wanAudio, n}.appendTo(append(audio, make([]byte, 80)...)), time.Now())
	for layer, count := range w.packets {
		for k := range count {
			b := append(header(0x80, 100, n*count+k, n*2250, 2+layer), 0x80, 0x80, 0x80|byte(n>>8), byte(n), 0x11, 0, 0, 0x9d, 0x01, 0x2a)
			b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(b, 320<<layer), 180<<layer)
			if k == 0 {
				b[12] |= 0x10
			}
			if k == count-1 {
				b[1] |= 0x80
			}
			if w.keyframes[n] {
				b[16] = 0x10
			}
			transport.RTP(packetID{layer, n*count + k}.appendTo(append(b, make([]byte, min(500<<layer, 1100))...)), time.Now())
		}
	}
	transport.Tick(time.Now())
	for _, v := range w.viewers {
		v.rig.transport(v.client).to.Tick(time.Now())
	}
	w.frame++
	wait(frameTime)
}

// playback is the worst result among the viewers.
type playback struct {
	freeze, audioGap                 time.Duration // between two decodable frames, and two audio packets
	lostVideo, lostAudio, duplicates int
}

// during returns the playback of what f sends. It sends one more second, in which the last packets arrive.
func (w *wan) during(f func()) (p playback) {
	w.locked(func() { clear(w.copies); clear(w.trails) })
	first := w.frame - int(time.Second/frameTime) // where the previous call ended
	f()
	end := w.frame
	w.play(time.Second)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, v := range w.viewers {
		freeze, lostVideo := v.stalls(v.layer, w.packets[v.layer], first, end, func(frame int) bool { return w.keyframes[frame] })
		gap, lostAudio := v.stalls(wanAudio, 1, first, end, func(int) bool { return true })
		p = playback{max(p.freeze, freeze), max(p.audioGap, gap), p.lostVideo + lostVideo, p.lostAudio + lostAudio, p.duplicates + v.duplicates}
	}
	return p
}

// stalls takes a frame as decodable when it is complete, and is a keyframe or follows a decodable one.
func (v *viewer) stalls(layer, packets, first, end int, key func(frame int) bool) (longest time.Duration, lost int) {
	never := time.Now()
	var decodable time.Time
	var shown []time.Time
	for frame := first; frame < end; frame++ {
		if key(frame) {
			decodable = time.Time{}
		}
		for k := range packets {
			switch at := v.arrivals[packetID{layer, frame*packets + k}]; {
			case at.IsZero():
				lost++
				decodable = never
			case at.After(decodable):
				decodable = at
			}
		}
		if !decodable.Equal(never) || frame == end-1 {
			shown = append(shown, decodable)
		}
	}
	slices.SortFunc(shown, time.Time.Compare)
	for i := range shown[1:] {
		longest = max(longest, shown[i+1].Sub(shown[i]))
	}
	return longest, lost
}

// lossless plays for a while and expects every packet at every viewer once.
func (w *wan) lossless(what string, d time.Duration) playback {
	w.t.Helper()
	p := w.during(func() { w.play(d) })
	if p.lostVideo+p.lostAudio+p.duplicates > 0 {
		w.t.Errorf("%s: %v", what, p)
	}
	return p
}

func (p playback) String() string {
	return fmt.Sprintf("freeze %v, audio gap %v, %d video and %d audio packets lost, %d duplicates", p.freeze, p.audioGap, p.lostVideo, p.lostAudio, p.duplicates)
}

// path returns the path of the sender's video to a node, on which the admin API and the page's topology must agree.
func (w *wan) path(node int) (path []int) {
	w.nodes[node].onLoop(func(c *Conference) {
		for _, s := range c.report(time.Now()).Sources {
			if string(s.Name) != string(w.sender.id)+"-v0" {
				continue
			}
			topology := c.topology.message()
			if !slices.ContainsFunc(topology.Sources, func(o bridge.TopologySource) bool { return o.Name == s.Name && slices.Equal(o.Path, s.Path) }) {
				w.t.Errorf("node %d: the topology lacks the path %v", node, s.Path)
			}
			for _, name := range s.Path {
				path = append(path, w.index[identity.Name(name)])
				if !slices.ContainsFunc(topology.Nodes, func(n bridge.TopologyNode) bool { return n.Name == name }) {
					w.t.Errorf("node %d: the topology lacks the node %s", node, name)
				}
			}
		}
	})
	return path
}

func (w *wan) wantPath(want ...int) {
	w.t.Helper()
	if got := w.path(want[len(want)-1]); !slices.Equal(got, want) {
		w.t.Errorf("path %v, want %v", got, want)
	}
}

// wantEntries checks how often a packet of a layer, sent a second ago, entered a region.
func (w *wan) wantEntries(layer int, region string, want int) {
	w.t.Helper()
	if got := w.entries(packetID{layer, (w.frame - int(time.Second/frameTime)) * w.packets[layer]}, region); got != want {
		w.t.Errorf("layer %d enters %s %d times, want %d", layer, region, got, want)
	}
}
