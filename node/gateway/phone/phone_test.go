package phone

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestDisplayNameHidesTheNumber(t *testing.T) {
	for _, c := range [][3]string{
		{"", "+493055501234", "☎ …1234"},
		{"Ann Example", "+493055501234", "☎ Ann Example …1234"},
		{"+49 30 5550 1234", "+493055501234", "☎ …1234"},
		{"０３０５５５０１２３４", "", "☎"},
		{"Desk", "204", "☎ Desk …4"},
		{"a\x1b\u202e\u2028\ufffeb\r\n", "", "☎ a b"},
	} {
		if got := displayName(c[0], c[1]); got != c[2] {
			t.Errorf("%q at %q is shown as %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestUserDiffersByRoomAndNotBySpelling(t *testing.T) {
	user := func(room, number string) string { return userOf([]byte("key"), room, number) }
	if user("a", "+4930123") != user("a", "004930123") || user("a", "+4930123") == user("b", "+4930123") || user("a", "") != "" {
		t.Error("a ban would miss, or a caller could be followed from room to room")
	}
}

// peers answer with a text. One that has none is silent.
type peers []string

func (peers) Policy() *binding.Policy { return nil }

func (p peers) Alive() (all []member.Member) {
	for _, answer := range p {
		all = append(all, member.Member{Name: identity.Name(answer)})
	}
	return all
}

func (peers) Ask(ctx context.Context, peer member.Member, _ []byte) ([]byte, error) {
	switch peer.Name {
	case "silent":
		<-ctx.Done()
		return nil, ctx.Err()
	case "older":
		return nil, nil
	}
	return []byte(peer.Name), nil
}

func TestFinder(t *testing.T) {
	const a, b, none = `{"rooms":["a"]}`, `{"rooms":["b"]}`, `{}`
	book := pin.Book{Keys: identity.FixedKeys([]byte("key")), Stored: func(time.Time, string) (stored.Room, bool) { return stored.Room{}, false }}
	for _, c := range []struct {
		own   string
		peers peers
		want  string
	}{
		{"a", nil, "{[a] false false} after 0s"},
		{"c", peers{none, none}, "{[] false false} after 0s"},
		{"a", peers{none, a, a}, "{[a] false false} after 0s"},
		{"a", peers{none, b}, "{[a b] false false} after 0s"},
		{"c", peers{a, `{"bound":true}`}, "{[a] true false} after 0s"},
		{"c", peers{none, "silent"}, "{[] false true} after 3s"},
		{"c", peers{none, "older"}, "{[] false true} after 0s"},
		{"c", peers{"silent", a}, "{[a] false false} after 500ms"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			f := Finder{Cluster: c.peers, Book: book, Names: func() []string { return []string{c.own} }}
			if got := fmt.Sprint(f.find(t.Context(), book.Of(start, "a")), " after ", time.Since(start)); got != c.want {
				t.Errorf("%s and %q: %s, want %s", c.own, c.peers, got, c.want)
			}
		})
	}
}
