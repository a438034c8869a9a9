package pin_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

var now = time.Unix(1_800_000_000, 0)

func generator(room stored.Room, secrets ...string) pin.Generator {
	var keys [][]byte
	for _, s := range secrets {
		keys = append(keys, []byte(s))
	}
	return pin.Generator{Keys: identity.FixedKeys(keys...), Stored: func(_ time.Time, name string) (stored.Room, bool) { return room, name == room.Name }}
}

func TestPINIsANumberOfTenDigits(t *testing.T) {
	for i := range 1000 {
		if p := generator(stored.Room{}, "a").Of(now, strconv.Itoa(i)); len(p) != pin.Length || p[0] == '0' {
			t.Fatalf("PIN %q", p)
		}
	}
}

func TestPINFollowsTheGuestLink(t *testing.T) {
	room := func(name string, seed byte) stored.Room {
		return stored.New(now, stored.Settings{Name: name}, stored.Entropy{10: seed})
	}
	none, maths := stored.Room{}, room("maths", 1)
	plain, kept := generator(none, "a").Of(now, "maths"), generator(maths, "a").Of(now, "maths")
	if plain != "5172701866" || kept != "1690806903" {
		t.Errorf("PINs are %s and %s: those in sent invitations no longer work", plain, kept)
	}
	for _, c := range []struct {
		when      string
		generator pin.Generator
		pin, name string
		opens     bool
	}{
		{"nothing changed", generator(none, "a"), plain, "maths", true},
		{"in a tenant", generator(none, "a"), plain, "[school]maths", false},
		{"during a rotation", generator(none, "b", "a"), plain, "maths", true},
		{"after a rotation", generator(none, "b"), plain, "maths", false},
		{"once the room is stored", generator(maths, "a"), plain, "maths", true},
		{"stored, after a rotation", generator(maths, "b"), kept, "maths", true},
		{"stored, with a new host key", generator(maths.Revoke(now, stored.HostKey), "a"), kept, "maths", true},
		{"stored and renamed", generator(room("algebra", 1), "a"), kept, "algebra", false},
		{"stored and deleted", generator(none, "a"), kept, "maths", false},
		{"stored by somebody else", generator(room("maths", 2), "a"), kept, "maths", false},
	} {
		if got := c.generator.Opens(now, c.pin, c.name); got != c.opens {
			t.Errorf("%s: the PIN opens the room: %v, want %v", c.when, got, c.opens)
		}
	}
}

func TestOnlyANewSeedEndsThePINs(t *testing.T) {
	room := stored.New(now, stored.Settings{Name: "maths"}, stored.Entropy{})
	revoked := room.Revoke(now, stored.HostKey).Revoke(now, stored.ViewerKey).Revoke(now, stored.StreamKey)
	renewed := generator(room.RevokeAll(now, stored.Entropy{}), "a")
	for _, old := range []string{pin.OfStored(room), generator(stored.Room{}, "a").Of(now, "maths")} {
		if !generator(revoked, "a").Opens(now, old, "maths") || renewed.Opens(now, old, "maths") {
			t.Errorf("%s has ended with the keys, or outlasted the seed", old)
		}
	}
	if !renewed.Opens(now, renewed.Of(now, "maths"), "maths") {
		t.Error("the new PIN does not open the room")
	}
}

func TestPINOfARetiredNameOpensNothing(t *testing.T) {
	g := generator(stored.Room{}, "a")
	g.IsRetired = func(time.Time, string) bool { return true }
	if g.Opens(now, g.Of(now, "maths"), "maths") {
		t.Error("the PIN outlasts the link")
	}
}
