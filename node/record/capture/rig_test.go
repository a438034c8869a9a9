package capture

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	ms = time.Millisecond

	self, nodeB, nodeC = "aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc"
	ada, bob           = "00000001", "00000002"
)

// outputs is the store and the streamer of a node.
type outputs struct {
	record.Store
	mu       sync.Mutex
	err      error // of opening
	events   []string
	timeline []byte
	options  rtmp.Options
}

func (o *outputs) locked(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
}

func (o *outputs) note(event string) (err error) {
	o.locked(func() { o.events, err = append(o.events, event), o.err })
	return err
}

func (o *outputs) Ready() error                             { return nil }
func (o *outputs) Busy() bool                               { return false }
func (o *outputs) Destination(id string) (string, error)    { return id, nil }
func (o *outputs) Create(id, _ string) (record.Part, error) { return file{o, id}, o.note("open " + id) }

func (o *outputs) Stream(_ context.Context, url string, options rtmp.Options) (render.Stream, error) {
	o.locked(func() { o.options = options })
	return stream{o}, o.note("stream to " + url)
}

type stream struct{ *outputs }

func (stream) Write([]bitstream.Frame) error { return nil }
func (s stream) Close() error                { return s.note("close stream") }

type file struct {
	*outputs
	id string
}

func (file) WriteTracks([]byte) error { return nil }
func (file) Sync() error              { return nil }

func (f file) Write(_, timeline []byte) error {
	f.locked(func() { f.timeline = append(f.timeline, timeline...) })
	return nil
}

func (f file) Close(ended bool) error {
	if ended {
		return f.note("end " + f.id)
	}
	return f.note("close " + f.id)
}

// rig is a conference with one participant. Its loop has a clock of its own, so that recorders need not encode the time that passes.
type rig struct {
	*Recordings
	part.Effects
	part.Roster
	outputs
	t         *testing.T
	now       time.Time
	sequencer *room.Replica

	isolatedFor                          time.Duration
	forbidden, gated, draining, disabled bool
	local                                room.EndpointID

	held          []func(time.Time)
	registrations int
	asked         []identity.Name
	replies       []wire.RecordReply
	heights       map[room.SourceName][]int

	reachable []identity.Name
}

func newReplica(node identity.Name) *room.Replica {
	return room.NewReplica(room.Config{Self: node, Room: "r", Schema: builtin.Modules.Schema, Incarnation: 1})
}

func run(t *testing.T, sequencer identity.Name, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, now: time.Now(), sequencer: newReplica(sequencer), heights: map[room.SourceName][]int{}}
		r.Recordings = New(&part.Room{
			JID: "r", Self: self, Log: slog.New(slog.DiscardHandler), Effects: r, Roster: r, Gate: r,
			Peers: part.Peers{Links: r, Reachable: func() []identity.Name { return r.reachable }},
			MUC:   muc.New(muc.Config{JID: "r"}), SFU: sfu.NewRoom(sfu.Config{}), Replica: r.sequencer,
			Register:    func() { r.registrations++ },
			IsForbidden: func() bool { return r.forbidden },
			Contain:     func() {},
			Receivers:   map[room.EndpointID]func(room.Kind, []sfu.Mapping){},
		}, &record.Service{
			Store: &r.outputs, Streamer: &r.outputs,
			Draining:  func() bool { return r.draining },
			Enabled:   func(recording.Mode) bool { return !r.disabled },
			OnFailure: func(id, _, reason string) { _ = r.note("fail " + id + " " + reason) },
		})
		defer r.Abandon()
		if sequencer != self {
			r.Replica = newReplica(self)
			r.Replica.SetPeers(r.now, []identity.Name{sequencer})
		}
		r.sequencer.Create(r.now, "meeting")
		r.MUC.Appear(r.now, muc.Remote{Nick: ada, JID: "ada@x/1"})
		test(r)
	})
}

func (r *rig) IsOpen() bool                          { return !r.gated }
func (r *rig) IsLocal(id room.EndpointID) bool       { return id == r.local }
func (r *rig) IsAway(room.EndpointID) bool           { return false }
func (r *rig) IsMember(identity.Name) bool           { return true }
func (r *rig) RTT(node identity.Name) time.Duration  { return time.Duration(node[0]) * ms }
func (r *rig) Feedback(room.SourceName, int, []byte) {}

func (r *rig) IsReached(_ time.Time, timeout time.Duration) bool {
	return r.MUC.HasMedia() && r.isolatedFor < timeout
}

func (r *rig) Hold(f func(time.Time)) bool {
	if r.gated {
		r.held = append(r.held, f)
	}
	return r.gated
}

func (r *rig) Send(to identity.Name, f wire.Frame) bool {
	switch f := f.(type) {
	case wire.RecordReply:
		r.equal("addressee", string(to), nodeB)
		r.replies = append(r.replies, f)
	case wire.RecordRequest:
		r.equal("requested recording", f.ID, r.current(ModeOf(f)).ID)
		r.asked = append(r.asked, to)
	}
	return true
}

func (r *rig) ApplyMUC(_ time.Time, effects []muc.Effect) {
	for _, e := range effects {
		if w, ok := e.(muc.Write); ok {
			r.set(w.Fields...)
		}
	}
}

func (r *rig) ApplySFU(now time.Time, effects []sfu.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case sfu.UpstreamSubscription:
			r.heights[e.Source] = e.Heights
		case sfu.VideoMap:
			r.Receivers[e.To](room.Video, e.Mapped)
		}
	}
	r.SFU.Open(now)
}

func (r *rig) set(writes ...room.Write) {
	if _, err := r.sequencer.Write(r.now, writes); err != nil {
		r.t.Fatal(err)
	}
	r.Replica.Adopt(r.now, []room.State{r.sequencer.Snapshot()})
	r.MUC.SetState(r.now, r.Replica.Values())
	r.StateChanged(r.now, nil)
}

// assign starts a recording at some nodes. Without any it is pending.
func (r *rig) assign(mode recording.Mode, id string, nodes ...string) {
	next := recording.Session{ID: id, Status: recording.On, Since: 1, Nodes: strings.Join(nodes, " ")}
	if len(nodes) == 0 {
		next.Status = recording.Pending
	}
	if mode == recording.Stream {
		next.StreamID = "key"
	}
	r.put(mode, next)
	r.tick(0)
}

func (r *rig) put(mode recording.Mode, next recording.Session) {
	r.set(recording.Field.Of(string(mode)).Set(next))
}

func (r *rig) current(mode recording.Mode) recording.Session {
	return recording.Current(r.Replica, mode)
}

func (r *rig) stopFile() { r.put(recording.File, r.current(recording.File).Ended(r.now, "", "")) }
func (r *rig) empty()    { r.MUC.Vanish(r.now, room.Removal{Endpoint: ada}) }

func (r *rig) pause(on bool) {
	r.set(room.Write{Key: "recordingpause", Value: fmt.Sprintf(`{"id":"1","paused":%t}`, on)})
}

func (r *rig) tick(after time.Duration) {
	r.now = r.now.Add(after)
	synctest.Wait()
	r.Tick(r.now)
	synctest.Wait()
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		r.t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

// wantOutputs takes the events in alphabetical order.
func (r *rig) wantOutputs(want string) {
	r.t.Helper()
	synctest.Wait()
	var got []string
	r.locked(func() { got, r.events = r.events, nil })
	slices.Sort(got)
	r.equal("outputs", strings.Join(got, ", "), want)
}

func (r *rig) wantReply(id string, status wire.RecorderStatus, state wire.StreamState) {
	r.t.Helper()
	r.equal("replies", r.replies, []wire.RecordReply{{Room: "r", ID: id, Status: status, Stream: state}})
	r.replies = nil
}

func (r *rig) request(mode recording.Mode, id string, status wire.RecorderStatus, state wire.StreamState) {
	r.t.Helper()
	r.HandleRequest(r.now, nodeB, wire.RecordRequest{ID: id, Stream: mode == recording.Stream})
	r.wantReply(id, status, state)
}
