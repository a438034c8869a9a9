package exchange

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	ms = time.Millisecond

	self, nodeB, nodeC, nodeD = "aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc", "dddddddddd"

	// Ada is at this node, Bob at B and Cy at C.
	ada, bob, cy                = "00000001", "00000002", "00000003"
	adaVideo, bobVideo, cyVideo = ada + "-v0", bob + "-v0", cy + "-v0"
	adaAudio, bobAudio          = ada + "-a0", bob + "-a0"
)

var shortNames = strings.NewReplacer(self, "a", nodeB, "b", nodeC, "c", nodeD, "d", ada, "ada", bob, "bob", cy, "cy", "wire.", "")

// rig is the conference and the mesh around an exchange. What leaves the node becomes a line of text.
type rig struct {
	*Exchange
	part.Effects
	part.Roster
	t *testing.T

	nodes           map[room.EndpointID]identity.Name
	media           map[room.EndpointID]*sfu.Remote
	down, forbidden identity.Name
	third           identity.Name                // the only other node that has a link to B
	members         map[identity.Name]route.Node // their regions and versions
	rtt             time.Duration
	budgets         map[identity.Name]int // in steps, by the node at which a limited link ends
	level           overload.Level

	lastSub      uint32
	seqs         map[room.SourceName]byte
	sinks        map[string]mesh.Sink
	posts, plans int

	mu   sync.Mutex
	sent []string
}

func run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{
			t: t, rtt: 30 * ms, nodes: map[room.EndpointID]identity.Name{ada: self, bob: nodeB, cy: nodeC},
			media: map[room.EndpointID]*sfu.Remote{}, seqs: map[room.SourceName]byte{}, sinks: map[string]mesh.Sink{},
		}
		r.Exchange = New(&part.Room{
			JID: "r", Self: self, SFU: sfu.NewRoom(sfu.Config{Governor: r}), Effects: r, Roster: r, Post: r.post,
			Contain: func() {
				if recover() != nil {
					r.note("contained")
				}
			},
		}, r, r)
		for id := range r.nodes {
			r.media[id] = r.room.SFU.JoinRemote(time.Now(), id, r.Feedback())
			r.room.SFU.SetSources(time.Now(), id, []room.Source{
				{Name: room.SourceName(id + "-v0"), VideoType: room.Camera, Encodings: []room.Encoding{{SSRC: 1}}},
				{Name: room.SourceName(id + "-a0"), Encodings: []room.Encoding{{SSRC: 2}}},
			})
		}
		r.tick(0)
		test(r)
	})
}

func (r *rig) post(f func(time.Time)) {
	r.posts++
	f(time.Now())
}

func (r *rig) ApplySFU(now time.Time, _ []sfu.Effect) { r.room.SFU.Open(now) }
func (r *rig) IsLocal(id room.EndpointID) bool        { return r.nodes[id] == self }
func (r *rig) OccupiedNodes() []identity.Name         { return slices.Sorted(maps.Values(r.nodes)) }
func (r *rig) IsMember(identity.Name) bool            { return true }
func (r *rig) RTT(identity.Name) time.Duration        { return r.rtt }
func (r *rig) Direct(node identity.Name) bool         { return node != r.down }
func (r *rig) Misbehaved(node identity.Name, _ error) { r.note("%s misbehaved", node) }
func (r *rig) Prime(via, peer identity.Name)          { r.note("%s primed via %s", peer, via) }

func (r *rig) Remote(id room.EndpointID) (identity.Name, *sfu.Remote) {
	if r.IsLocal(id) {
		return "", nil
	}
	return r.nodes[id], r.media[id]
}

func (r *rig) Plan(_ string, plan func(route.Network)) {
	r.plans++
	table := route.NewTable(self)
	for _, node := range []identity.Name{nodeB, nodeC, nodeD} {
		table.Set(time.Now(), node, route.Link{RTT: r.rtt, Up: node != r.down, Media: true})
	}
	if r.third != "" {
		r.equal("error", table.Learn(time.Now(), r.third, wire.LinkState{Rows: []wire.LinkRow{{Node: nodeB, RTT: r.rtt, Up: true, Media: true}}}), nil)
	}
	plan(route.Network{Table: table, Node: func(node identity.Name) route.Node {
		m := r.members[node]
		return route.Node{Region: m.Region, Version: m.Version, Linked: true, Forbidden: node == r.forbidden}
	}})
}

func (r *rig) Send(to identity.Name, frame wire.Frame) bool {
	switch f := frame.(type) {
	case wire.Subscribe:
		r.note("%s Subscribe %d %s %v", to, f.Sub, f.Source, f.Path)
	case wire.Receiving:
		r.note("%s Receiving %t", to, f.On)
	case wire.Subscribed:
		r.note("%s %s %d", to, [...]string{"OK", "UnknownSource", "Busy", "NoRoute"}[f.Code], f.Sub)
	default:
		r.note("%s %T%[2]v", to, f)
	}
	return true
}

func (r *rig) NextSub() uint32 {
	r.lastSub++
	return r.lastSub
}

func sinkName(kind string, peer identity.Name, sub uint32) string {
	return fmt.Sprintf("%s %.1s%d", kind, peer, sub)
}

func (r *rig) AddMediaSink(peer identity.Name, sub uint32, to mesh.Sink) {
	r.sinks[sinkName("media", peer, sub)] = to
}

func (r *rig) AddFeedbackSink(peer identity.Name, sub uint32, to mesh.Sink) {
	r.sinks[sinkName("feedback", peer, sub)] = to
}

func (r *rig) RemoveMediaSink(peer identity.Name, sub uint32) {
	delete(r.sinks, sinkName("media", peer, sub))
}

func (r *rig) RemoveFeedbackSink(peer identity.Name, sub uint32) {
	delete(r.sinks, sinkName("feedback", peer, sub))
}

func (r *rig) SendMedia(peer identity.Name, sub uint32, _ int, _ link.Class, b []byte) {
	r.note("%s%d %s", peer, sub, describe(b))
}

func (r *rig) SendFeedback(peer identity.Name, sub uint32, _ int, b []byte) {
	r.note("%s%d %s", peer, sub, describe(b))
}

func (r *rig) SendVia(via, peer identity.Name, f wire.Flow, _ link.Class, b []byte) {
	r.equal("is feedback", f.Feedback, describe(b) == "PLI")
	r.note("%s%d %s via %s", peer, f.Sub, describe(b), via)
}

func describe(b []byte) string {
	if name, ok := map[byte]string{200: "SR", 204: "notice", 205: "NACK", 206: "PLI"}[b[1]]; ok {
		return name
	}
	if b[1] == 201 { // the receiver report that opens a compound
		return describe(b[4*b[3]+4:])
	}
	return fmt.Sprint("#", b[3])
}

func (r *rig) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = append(r.sent, shortNames.Replace(fmt.Sprintf(format, args...)))
}

func (r *rig) take() (sent []string) {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	sent, r.sent = r.sent, nil
	return sent
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.SortSlices(strings.Compare)); diff != "" {
		r.t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

// want takes what was sent, in any order.
func (r *rig) want(want ...string) {
	r.t.Helper()
	r.equal("sent", r.take(), want)
}

func (r *rig) wantSinks(want ...string) {
	r.t.Helper()
	r.equal("sinks", slices.Collect(maps.Keys(r.sinks)), want)
}

func (r *rig) tick(after time.Duration) {
	time.Sleep(after)
	synctest.Wait()
	r.Tick(time.Now())
}

func (r *rig) handle(from identity.Name, f wire.Frame) {
	r.t.Helper()
	r.equal("error", r.HandleFrame(time.Now(), from, f), nil)
}

// receive makes subscriptions that their origins accept.
func (r *rig) receive(sources ...room.SourceName) {
	for _, source := range sources {
		r.SetWanted(time.Now(), source, []int{720})
		r.handle(r.nodes[source.Endpoint()], wire.Subscribed{Sub: r.lastSub})
	}
	r.take()
}

// serve takes the subscription of the last node of a path, and returns what was sent.
func (r *rig) serve(sub uint32, source room.SourceName, path ...identity.Name) []string {
	f := wire.Subscribe{Sub: sub, Source: source, Height: 720, Heights: []int{720}, Path: path}
	if len(path) == 3 && path[0] == self {
		f.Role = wire.RoleTransit
	}
	r.handle(path[len(path)-1], f)
	return r.take()
}

// cut leaves one link down, or none.
func (r *rig) cut(node identity.Name) {
	r.down = node
	r.Reroute(time.Now())
}

func (r *rig) move(id room.EndpointID, to identity.Name) {
	r.nodes[id] = to
	r.ParticipantMoved(time.Now(), id, to)
}

// rtp returns the next packet of a source: Opus, or a VP8 keyframe.
func (r *rig) rtp(source room.SourceName) []byte {
	r.seqs[source]++
	seq := r.seqs[source]
	if source.Kind() == room.Audio {
		return []byte{0x80, sfu.AudioPayloadType, 0, seq, 0, 0, seq, 0, 0, 0, 0, 2, 0xf8, 1, 2, 3}
	}
	keyframe := []byte{0x80, 0x80 | 100, 0, seq, 0, 0, seq, 0, 0, 0, 0, 1, 0x10, 0x10, 0, 0, 0x9d, 1, 0x2a, 64, 1, 180, 0, 0}
	return packet.AppendWithRelayExtension(nil, keyframe, packet.NewRelayExtension(0).WithPerEncoding().WithVideo(true, &packet.Descriptor{}))
}

func (r *rig) play(sources ...room.SourceName) {
	for _, source := range sources {
		r.media[source.Endpoint()].RTP("", source, 0, r.rtp(source), time.Now())
	}
}

func (r *rig) deliver(sink string, b []byte) {
	r.sinks[sink].Packet(0, b, time.Now())
	r.sinks[sink].EndBatch()
}
func (r *rig) requestKeyframe() { r.Feedback().Feedback(bobVideo, 0, []byte{0x81, 206}) }
