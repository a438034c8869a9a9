package surfaces

import (
	"maps"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func drawingRequest(name string, attrs ...string) *stanza.Element {
	return stanza.New(drawing.Namespace, name, attrs...)
}

func wantDrawers(f *Fixture, request drawing.Request, want ...string) {
	f.Helper()
	var got []string
	for _, o := range f.Occupants {
		if MayDraw(f.Room, o, request) == nil {
			got = append(got, o.Nick)
		}
	}
	if !slices.Equal(got, want) {
		f.Errorf("%s on %s is allowed to %v, want %v", request.Kind, request.Surface, got, want)
	}
}

func drawOn(surface string) drawing.Request {
	return drawing.Request{Kind: drawing.Draw, Surface: surface}
}

func TestWhiteboard(t *testing.T) {
	f := NewFixture(t, Module)
	f.Request(Bob, drawingRequest("open"), Forbidden)
	f.Request(Alice, drawingRequest("open"), Accepted)
	f.Request(Alice, drawingRequest("open"), Accepted)
	wantDrawers(f, drawOn("secret1"), "alice")
	f.Request(Bob, drawingRequest("allow", "who", "everyone"), Forbidden)
	f.Request(Alice, drawingRequest("allow", "who", "everyone"), Accepted)
	wantDrawers(f, drawOn("secret1"), "alice", "bob", "carol")
	wantDrawers(f, drawing.Request{Kind: drawing.Erase, Surface: "secret1", Erased: []room.Stroke{{Author: "b"}}}, "alice", "bob")

	f.Request(Bob, drawingRequest("clear", "surface", "secret1"), Forbidden)
	f.Request(Bob, drawingRequest("close", "surface", "secret1"), Forbidden)
	for range 2 {
		f.Request(Alice, drawingRequest("clear", "surface", "secret1"), Accepted)
	}
	wantDrawers(f, drawOn("secret1"))
	f.Request(Alice, drawingRequest("close", "surface", "secret2"), Accepted)
	wantDrawers(f, drawOn("secret2"))
	f.Request(Bob, drawingRequest("open"), Forbidden)
	f.Request(Alice, drawingRequest("open"), Accepted)
	wantDrawers(f, drawOn("secret2"), "alice", "bob", "carol")
}

func TestSurfaceOfAScreenShare(t *testing.T) {
	f := NewFixture(t, Module)
	sharing := []string{"bob", "x", "y", "z"}
	f.Room.SharesScreen = func(nick string) bool { return slices.Contains(sharing, nick) }
	f.Request(Alice, drawingRequest("open", "owner", "carol"), "item-not-found: no such screen share")
	f.Request(Carol, drawingRequest("open", "owner", "bob"), Forbidden)
	f.Request(Bob, drawingRequest("open", "owner", "bob"), Accepted)
	wantDrawers(f, drawOn("secret1"), "alice", "bob")
	f.Request(Bob, drawingRequest("clear", "surface", "secret1"), Accepted)
	f.Request(Alice, drawingRequest("open", "owner", "x"), Accepted)
	f.Request(Alice, drawingRequest("open", "owner", "y"), Accepted)
	f.Request(Alice, drawingRequest("open", "owner", "z"), "resource-constraint: at most 3 screen shares have drawings")
	f.Request(Alice, drawingRequest("open"), Accepted)

	sharing = nil
	f.Tick()
	if got := IDs(f.Room.State); !slices.Equal(got, []string{"secret5"}) {
		t.Errorf("after the shares: %v", got)
	}
}

func TestOnlyAnAllowedShareMakesAPresenter(t *testing.T) {
	const noShare = "item-not-found: no such screen share"
	f := NewFixture(t, Module)
	f.Room.SharesScreen = func(string) bool { return true }
	f.Commit(module.ScreenModeration.Field.Set(true))
	f.Request(Bob, drawingRequest("open", "owner", "bob"), noShare)
	f.Request(Alice, drawingRequest("open", "owner", "bob"), noShare)
	f.Request(Alice, drawingRequest("open", "owner", "alice"), Accepted)

	f.Commit(module.ScreenModeration.Approval.Of("bob").Set("1"))
	f.Request(Bob, drawingRequest("open", "owner", "bob"), Accepted)
	wantDrawers(f, drawOn("secret2"), "alice", "bob")

	f.Commit(module.ScreenModeration.Approval.Of("bob").Set(""))
	wantDrawers(f, drawOn("secret2"), "alice")
	f.Request(Bob, drawingRequest("clear", "surface", "secret2"), Forbidden)
	f.Tick()
	if got := IDs(f.Room.State); !slices.Equal(got, []string{"secret1"}) {
		t.Errorf("after the approval: %v", got)
	}
}

func TestBreakoutRoomInheritsWhoMayDraw(t *testing.T) {
	f := NewFixture(t, Module)
	f.Room.JID = f.Room.Names.Breakout(RoomJID, "0f0e0d0c")
	inherit := func(drawers string) {
		f.Room.MainRules = breakout.Rules(Builtin, room.Values{}.With(FieldDrawers.Set(drawers)))
		f.Commit(breakout.Inherit(Builtin, f.Room)...)
	}
	inherit("")
	f.Request(Bob, drawingRequest("open"), Forbidden)
	inherit(drawersEveryone)
	f.Request(Bob, drawingRequest("open"), Accepted)
	wantDrawers(f, drawOn("secret1"), "alice", "bob", "carol")
	inherit(drawersModerators)
	wantDrawers(f, drawOn("secret1"), "alice")
	f.Request(Bob, drawingRequest("clear", "surface", "secret1"), Forbidden)
}

// Beyond a partition the presenters seem to have left, and the sequencer there ends their surfaces.
func TestWhiteboardOutlastsTheEndOfASharePastAPartition(t *testing.T) {
	for name, change := range map[string]*stanza.Element{"new": drawingRequest("open"), "cleared": drawingRequest("clear", "surface", "secret3")} {
		f := NewFixture(t, Module)
		f.Room.SharesScreen = func(string) bool { return true }
		f.Request(Alice, drawingRequest("open", "owner", "alice"), Accepted)
		f.Request(Bob, drawingRequest("open", "owner", "bob"), Accepted)
		want := []string{"secret2", "secret3"}
		if name == "cleared" {
			f.Request(Alice, drawingRequest("open"), Accepted)
			want[1] = "secret4"
		}
		near, _ := Module.Handle(f.Room, f.IQ(Alice, "set", change))
		f.Room.SharesScreen = func(nick string) bool { return nick == "bob" }
		far, _ := Module.Tick(f.Now, f.Room)
		maps.Copy(f.Room.State, Merge(slices.Concat(near, far)...))
		if got := IDs(f.Room.State); !slices.Equal(got, want) {
			t.Errorf("%s whiteboard: surfaces %v, want %v", name, got, want)
		}
	}
}
