package module

import (
	"maps"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func drawingRequest(name string, attrs ...string) *stanza.Element {
	return stanza.New(drawing.Namespace, name, attrs...)
}

func (f *fixture) wantDrawers(request drawing.Request, want ...string) {
	f.Helper()
	var got []string
	for _, o := range f.occupants {
		if MayDraw(f.room, o, request) == nil {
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
	f := newFixture(t, drawings)
	f.request(bob, drawingRequest("open"), forbidden)
	f.request(alice, drawingRequest("open"), accepted)
	f.request(alice, drawingRequest("open"), accepted)
	f.wantDrawers(drawOn("secret1"), "alice")
	f.request(bob, drawingRequest("allow", "who", "everyone"), forbidden)
	f.request(alice, drawingRequest("allow", "who", "everyone"), accepted)
	f.wantDrawers(drawOn("secret1"), "alice", "bob", "carol")
	f.wantDrawers(drawing.Request{Kind: drawing.Erase, Surface: "secret1", Erased: []room.Stroke{{Author: "b"}}}, "alice", "bob")

	f.request(bob, drawingRequest("clear", "surface", "secret1"), forbidden)
	f.request(bob, drawingRequest("close", "surface", "secret1"), forbidden)
	for range 2 {
		f.request(alice, drawingRequest("clear", "surface", "secret1"), accepted)
	}
	f.wantDrawers(drawOn("secret1"))
	f.request(alice, drawingRequest("close", "surface", "secret2"), accepted)
	f.wantDrawers(drawOn("secret2"))
	f.request(bob, drawingRequest("open"), forbidden)
	f.request(alice, drawingRequest("open"), accepted)
	f.wantDrawers(drawOn("secret2"), "alice", "bob", "carol")
}

func TestSurfaceOfAScreenShare(t *testing.T) {
	f := newFixture(t, drawings)
	sharing := []string{"bob", "x", "y", "z"}
	f.room.SharesScreen = func(nick string) bool { return slices.Contains(sharing, nick) }
	f.request(alice, drawingRequest("open", "owner", "carol"), "item-not-found: no such screen share")
	f.request(carol, drawingRequest("open", "owner", "bob"), forbidden)
	f.request(bob, drawingRequest("open", "owner", "bob"), accepted)
	f.wantDrawers(drawOn("secret1"), "alice", "bob")
	f.request(bob, drawingRequest("clear", "surface", "secret1"), accepted)
	f.request(alice, drawingRequest("open", "owner", "x"), accepted)
	f.request(alice, drawingRequest("open", "owner", "y"), accepted)
	f.request(alice, drawingRequest("open", "owner", "z"), "resource-constraint: at most 3 screen shares have drawings")
	f.request(alice, drawingRequest("open"), accepted)

	sharing = nil
	f.tick()
	if got := SurfaceIDs(f.room.State); !slices.Equal(got, []string{"secret5"}) {
		t.Errorf("after the shares: %v", got)
	}
}

func TestOnlyAnAllowedShareMakesAPresenter(t *testing.T) {
	const noShare = "item-not-found: no such screen share"
	f := newFixture(t, drawings)
	f.room.SharesScreen = func(string) bool { return true }
	f.commit(screenModeration.Field.Set(true))
	f.request(bob, drawingRequest("open", "owner", "bob"), noShare)
	f.request(alice, drawingRequest("open", "owner", "bob"), noShare)
	f.request(alice, drawingRequest("open", "owner", "alice"), accepted)

	f.commit(screenModeration.approval.Of("bob").Set("1"))
	f.request(bob, drawingRequest("open", "owner", "bob"), accepted)
	f.wantDrawers(drawOn("secret2"), "alice", "bob")

	f.commit(screenModeration.approval.Of("bob").Set(""))
	f.wantDrawers(drawOn("secret2"), "alice")
	f.request(bob, drawingRequest("clear", "surface", "secret2"), forbidden)
	f.tick()
	if got := SurfaceIDs(f.room.State); !slices.Equal(got, []string{"secret1"}) {
		t.Errorf("after the approval: %v", got)
	}
}

func TestBreakoutRoomInheritsWhoMayDraw(t *testing.T) {
	f := newFixture(t, drawings)
	f.room.JID = f.room.Names.Breakout(roomJID, "0f0e0d0c")
	inherit := func(drawers string) {
		f.room.MainRules = RulesForGroups(All, room.Values{}.With(FieldDrawers.Set(drawers)))
		f.commit(Inherit(All, f.room)...)
	}
	inherit("")
	f.request(bob, drawingRequest("open"), forbidden)
	inherit(drawersEveryone)
	f.request(bob, drawingRequest("open"), accepted)
	f.wantDrawers(drawOn("secret1"), "alice", "bob", "carol")
	inherit(drawersModerators)
	f.wantDrawers(drawOn("secret1"), "alice")
	f.request(bob, drawingRequest("clear", "surface", "secret1"), forbidden)
}

// Beyond a partition the presenters seem to have left, and the sequencer there ends their surfaces.
func TestWhiteboardOutlastsTheEndOfASharePastAPartition(t *testing.T) {
	for name, change := range map[string]*stanza.Element{"new": drawingRequest("open"), "cleared": drawingRequest("clear", "surface", "secret3")} {
		f := newFixture(t, drawings)
		f.room.SharesScreen = func(string) bool { return true }
		f.request(alice, drawingRequest("open", "owner", "alice"), accepted)
		f.request(bob, drawingRequest("open", "owner", "bob"), accepted)
		want := []string{"secret2", "secret3"}
		if name == "cleared" {
			f.request(alice, drawingRequest("open"), accepted)
			want[1] = "secret4"
		}
		near, _ := drawings.Handle(f.room, f.iq(alice, "set", change))
		f.room.SharesScreen = func(nick string) bool { return nick == "bob" }
		far, _ := drawings.Tick(f.now, f.room)
		maps.Copy(f.room.State, merge(slices.Concat(near, far)...))
		if got := SurfaceIDs(f.room.State); !slices.Equal(got, want) {
			t.Errorf("%s whiteboard: surfaces %v, want %v", name, got, want)
		}
	}
}
