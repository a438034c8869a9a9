package broadcast

import (
	"fmt"
	"html"
	"log/slog"
	"net/netip"
	"regexp"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var (
	throttled   = netip.MustParsePrefix("192.0.2.1/32")
	viewerCount = regexp.MustCompile(`"viewers":\d+`)
)

// rig is a conference with one occupant that is being broadcast.
type rig struct {
	*Viewers
	part.Effects
	part.Links
	part.Roster
	t *testing.T

	isolatedFor time.Duration
	forbidden   bool
	lockedOut   string

	events           []string
	heights          map[room.SourceName][]int
	keyframeRequests atomic.Int32
}

func run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, lockedOut: "eve", heights: map[room.SourceName][]int{}}
		conference := &part.Room{
			JID: "r@conference.x", Self: "a", Log: slog.New(slog.DiscardHandler), Effects: r, Roster: r,
			MUC: muc.New(muc.Config{JID: "r@conference.x", Domain: "x"}), SFU: sfu.NewRoom(sfu.Config{}),
			Replica:     room.NewReplica(room.Config{Self: "a", Schema: builtin.Modules.Schema}),
			Peers:       part.Peers{Links: r, Holders: []identity.Name{"b", "c"}},
			Register:    func() { r.events = append(r.events, "register") },
			IsForbidden: func() bool { return r.forbidden },
			Contain:     func() {},
			Receivers:   map[room.EndpointID]func(room.Kind, []sfu.Mapping){},
		}
		r.Viewers = New(conference, Config{
			Counters: new(audience.Counters), Relay: backchannel.NewRelay(conference),
			Rights: func(person string) muc.Rights {
				return muc.Rights{Enter: person != r.lockedOut, User: "user-" + person}
			},
			Throttle: func(_ time.Time, from netip.Prefix) muc.Throttle {
				return func(bool) time.Duration { return map[netip.Prefix]time.Duration{throttled: time.Second}[from] }
			},
		})
		defer r.Abandon()
		join := stanza.New("jabber:client", "presence", "to", r.JID+"/00000001")
		join.Children = append(join.Children, stanza.New("http://jabber.org/protocol/muc", "x"))
		r.MUC.Handle(time.Now(), "host@x/1", join)
		r.Replica.Create(time.Now(), "meeting")
		r.set(onAir(true), viewerKey("key"))
		test(r)
	})
}

func onAir(on bool) room.Write { return webcast.Field.Set(webcast.Broadcast{On: on, Since: 1}) }

func viewerKey(secret string) room.Write {
	return room.Write{Key: "viewerkey", Value: `{"since":1,"secret":"` + secret + `"}`}
}

func (r *rig) IsLocal(room.EndpointID) bool                      { return true }
func (r *rig) IsAway(room.EndpointID) bool                       { return false }
func (r *rig) IsReached(_ time.Time, timeout time.Duration) bool { return r.isolatedFor < timeout }
func (r *rig) Feedback(room.SourceName, int, []byte)             { r.keyframeRequests.Add(1) }

func (r *rig) Send(to identity.Name, f wire.Frame) bool {
	r.events = append(r.events, fmt.Sprintf("%s %v", to, f))
	return true
}

func (r *rig) ApplyMUC(_ time.Time, effects []muc.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case muc.Write:
			r.set(e.Fields...)
		case muc.Deliver:
			r.events = append(r.events, viewerCount.FindString(html.UnescapeString(string(e.Stanza))))
		}
	}
}

func (r *rig) ApplySFU(now time.Time, effects []sfu.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case sfu.UpstreamSubscription:
			r.heights[e.Source] = e.Heights
		case sfu.AudioMap:
			r.Receivers[e.To](room.Audio, e.Mapped)
		}
	}
	r.SFU.Open(now)
}

func (r *rig) set(writes ...room.Write) {
	if _, err := r.Replica.Write(time.Now(), writes); err != nil {
		r.t.Fatal(err)
	}
	r.StateVersion++
	r.MUC.SetState(time.Now(), r.Replica.Values())
	r.StateChanged(time.Now(), nil)
}

func (r *rig) admit(v Viewer, want error) *Admission {
	r.t.Helper()
	a := NewAdmission(r.t.Context(), v, r.Remove)
	r.equal(fmt.Sprint("admission of ", v), r.Admit(time.Now(), a), want)
	return a
}

func (r *rig) tick(after time.Duration) {
	time.Sleep(after)
	synctest.Wait()
	r.Tick(time.Now())
	r.cfg.Relay.Tick(time.Now())
	synctest.Wait()
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.EquateErrors()); diff != "" {
		r.t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

func (r *rig) wantEvents(want ...string) {
	r.t.Helper()
	r.equal("events", r.events, want)
	r.events = nil
}
