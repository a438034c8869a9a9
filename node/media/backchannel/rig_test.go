package backchannel

import (
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	ms = time.Millisecond

	self  identity.Name = "aaaaaaaaaa"
	nodeB identity.Name = "bbbbbbbbbb"
	nodeC identity.Name = "cccccccccc"
)

var pollKey = strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte("p"))), 36)

// rig is the conference around a relay that has viewers.
type rig struct {
	*Relay
	part.Effects
	part.Links
	t         *testing.T
	sequencer *room.Replica
	sent      []string
	last      wire.ViewerInput // of those to node B
	sums      []uint64
}

func run(t *testing.T, sequencer identity.Name, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		replica := func(node identity.Name) *room.Replica {
			return room.NewReplica(room.Config{Self: node, Room: "r", Schema: builtin.Modules.Schema, Incarnation: 1})
		}
		r := &rig{t: t, sequencer: replica(sequencer)}
		r.Relay = NewRelay(&part.Room{
			JID: "r", Self: self, Replica: r.sequencer, MUC: muc.New(muc.Config{JID: "r"}), Effects: r,
			Peers: part.Peers{Links: r, Holders: []identity.Name{nodeB, nodeC}},
		})
		if sequencer != self {
			r.Replica = replica(self)
			r.Replica.SetPeers(time.Now(), []identity.Name{sequencer})
		}
		r.sequencer.Create(time.Now(), "meeting")
		r.set(webcast.Field.Set(webcast.Broadcast{On: true, Since: time.Now().UnixMilli()}))
		r.SetStage(time.Now(), true, Stage{})
		r.advance(time.Second)
		test(r)
	})
}

func (r *rig) Send(to identity.Name, frame wire.Frame) bool {
	f := frame.(wire.ViewerInput)
	r.equal("room", f.Room, "r")
	if f.Sum != 0 {
		r.sums = append(r.sums, f.Sum)
		return true
	}
	if to == nodeB {
		r.last = f
	}
	r.sent = append(r.sent, fmt.Sprintf("%.1s: %d ballots, %d questions", to, len(f.Ballots), len(f.Questions)))
	return true
}

func (r *rig) ApplyMUC(_ time.Time, effects []muc.Effect) {
	for _, e := range effects {
		if w, ok := e.(muc.Write); ok {
			r.set(w.Fields...)
		}
	}
}

func (r *rig) set(writes ...room.Write) {
	now := time.Now()
	if _, err := r.sequencer.Write(now, writes); err != nil {
		r.t.Fatal(err)
	}
	r.Replica.Adopt(now, []room.State{r.sequencer.Snapshot()})
	r.MUC.SetState(now, r.Replica.Values())
	r.StateChanged(now, nil)
}

func (r *rig) openPoll(members string) {
	r.set(room.Write{Key: "poll/" + pollKey, Value: `{"id":"p","question":"Tea?","answers":["yes","no"]` + members + "}"},
		polls.SetViewerTally(pollKey, polls.Tally{}), flag("had-viewers", true))
}

func flag(key string, on bool) room.Write {
	return room.Field[bool]{Key: key, Codec: room.Bool}.Set(on)
}

// advance ticks once, as after an event, and then only when the relay asks for it.
func (r *rig) advance(d time.Duration) {
	end := time.Now().Add(d)
	for next, n := time.Now(), 0; part.IsDue(next, end); next = r.Next(time.Now()) {
		if n++; n > 100 {
			r.t.Fatal("the loop spins")
		}
		time.Sleep(time.Until(next))
		r.Tick(time.Now())
		synctest.Wait()
	}
	time.Sleep(time.Until(end))
	synctest.Wait()
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		r.t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

func (r *rig) wantSent(want ...string) {
	r.t.Helper()
	r.equal("frames", r.sent, want)
	r.sent = nil
}

type viewer struct {
	*rig
	id      uint64
	in, out chan string
	ended   context.Context
}

func (r *rig) connect(ctx context.Context, user, hello string) *viewer {
	ended, end := context.WithCancel(r.t.Context())
	v := &viewer{rig: r, in: make(chan string, 100), out: make(chan string, 50), ended: ended}
	go func() {
		defer end()
		r.Hub().Serve(ctx, v, user)
	}()
	v.say(hello)
	return v
}

func (r *rig) join(user string, token int) *viewer {
	v := r.connect(r.t.Context(), user, fmt.Sprintf(`{"type":"hello","token":"%016d"}`, token))
	id := strings.TrimPrefix(<-v.out, `{"type":"welcome","viewer":"`)
	var err error
	if v.id, err = strconv.ParseUint(strings.TrimSuffix(id, `"}`), 36, 64); err != nil {
		r.t.Fatal(err)
	}
	return v
}

func (v *viewer) Read(b []byte) (int, error) {
	select {
	case message, ok := <-v.in:
		if len(message) > len(b) {
			return 0, io.ErrShortBuffer
		}
		if ok {
			return copy(b, message), nil
		}
	case <-v.t.Context().Done():
	}
	return 0, io.EOF
}

func (v *viewer) Write(_ context.Context, b []byte) error {
	select {
	case v.out <- string(b):
		return nil
	case <-v.t.Context().Done():
		return io.EOF
	}
}

func (v *viewer) say(message string) {
	v.in <- message
	synctest.Wait()
}

func (v *viewer) ask(ref int) {
	v.say(fmt.Sprintf(`{"type":"ask","ref":"%d","name":"Ada","text":" Why? "}`, ref))
}

func (v *viewer) vote(choices, at int) {
	v.say(fmt.Sprintf(`{"type":"vote","poll":"p","choices":%d,"at":%d}`, choices, at))
}

// take reads all messages, and returns those of a type. "" is any.
func (v *viewer) take(kind string) (got []string) {
	for ; len(v.out) > 0; synctest.Wait() {
		if message := <-v.out; strings.Contains(message, `"type":"`+kind) {
			got = append(got, message)
		}
	}
	return got
}

func (v *viewer) want(kind string, want ...string) {
	v.t.Helper()
	v.equal("messages", v.take(kind), want)
}

func refused(code, poll, ref string) string {
	return fmt.Sprintf(`{"code":%q,"poll":%q,"ref":%q,"type":"refused"}`, code, poll, ref)
}
