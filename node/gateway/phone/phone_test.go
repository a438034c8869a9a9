package phone

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestDisplayNameHidesTheNumber(t *testing.T) {
	for _, c := range [][3]string{
		{"", "+493055501234", "☎ …1234"},
		{"Ann Example", "+493055501234", "☎ Ann Example …1234"},
		{"+49 30 5550 1234", "+493055501234", "☎ …1234"},
		{"０３０５５５０１２３４", "", "☎"},
		{"Desk", "204", "☎ Desk …4"},
		{strings.Repeat("ä", 41), "+204", "☎ " + strings.Repeat("ä", 40) + " …4"},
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
		all = append(all, member.Member{Name: identity.Name(answer), Self: answer == "self"})
	}
	return all
}

func (p peers) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(p.respond).Do(peer, req)
}

func (peers) respond(ctx context.Context, peer member.Member, _ []byte) ([]byte, error) {
	switch peer.Name {
	case "silent":
		<-ctx.Done()
		return nil, ctx.Err()
	case "late":
		time.Sleep(400 * time.Millisecond)
		return []byte("{}"), nil
	case "starting":
		return nil, nil
	}
	return []byte(peer.Name), nil
}

func TestFinder(t *testing.T) {
	const a, b, none = `{"rooms":["a"]}`, `{"rooms":["b"]}`, `{}`
	generator := pin.Generator{Keys: identity.FixedKeys([]byte("key")), Stored: func(time.Time, string) (stored.Room, bool) { return stored.Room{}, false }}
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
		{"c", peers{none, "starting"}, "{[] false true} after 0s"},
		{"c", peers{"silent", "late", a}, "{[a] false false} after 500ms"},
		{"c", peers{"starting", `{"bound":true}`, "late"}, "{[] true true} after 400ms"},
		{"c", peers{"self"}, "{[] false false} after 0s"},
		{"c", peers{"silent", a}, "{[a] false false} after 500ms"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			f := Finder{Cluster: c.peers, PINs: generator, Names: func() []string { return []string{c.own} }}
			if got := fmt.Sprint(f.find(t.Context(), generator.Of(start, "a")), " after ", time.Since(start)); got != c.want {
				t.Errorf("%s and %q: %s, want %s", c.own, c.peers, got, c.want)
			}
		})
	}
}

// boundCluster is a cluster whose peers are one finder, and in which only the node "inside" may carry the room "a".
type boundCluster struct {
	peers
	finder *Finder
	caller identity.Name // in the certificate of every request
}

func (boundCluster) Policy() *binding.Policy {
	return binding.NewRegistry("inside", "eu", binding.Rules{{Pattern: "a", Regions: []string{"eu"}}}).Policy()
}

func (c boundCluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c boundCluster) respond(ctx context.Context, _ member.Member, request []byte) ([]byte, error) {
	if response, ok := testrpc.Post(ctx, c.finder.Serve, c.caller, request); ok {
		return response, nil
	}
	return nil, nil
}

func TestNameOfABoundRoomStaysInItsRegions(t *testing.T) {
	holder := Finder{Self: "inside", Cluster: boundCluster{}, PINs: pins, Names: func() []string { return []string{"a", "b"} }}
	for asker, found := range map[identity.Name]finding{"inside": {Rooms: []string{"a"}}, "outside": {Bound: true}} {
		cluster := boundCluster{peers{"holder"}, &holder, asker}
		f := Finder{Self: "inside", Cluster: cluster, Names: func() []string { return nil }}
		want(t, string(asker), f.find(t.Context(), pins.Of(time.Now(), "a")), found)
	}
	_, ok := testrpc.Post(t.Context(), holder.Serve, "inside", []byte("{"))
	want(t, "a malformed request is answered", ok, false)
}

func TestHeaderNamesOnlyRoomsOfThisCluster(t *testing.T) {
	for header, room := range map[string]string{
		"Maths": "maths", "school/maths": "[school]maths", "maths@conference.school.example.org/ann": "[school]maths",
		"maths@conference.example.net": "", "@conference.example.org": "", "a/b/c": "",
	} {
		want(t, header, roomOf("example.org", header), room)
	}
}

func TestInboxHolds64KiBBetweenTwoFrames(t *testing.T) {
	var in inbox
	var taken packets
	for range 3 {
		for _, size := range []int{65535, 1, 1} {
			in.put(make([]byte, size))
		}
		in.swap(&taken)
		var sizes []int
		taken.each(func(_ time.Time, packet []byte) { sizes = append(sizes, len(packet)) })
		want(t, "sizes", sizes, []int{65535, 1})
	}
}
