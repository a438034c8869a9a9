package node

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// attendee is a participant that records the roles that it is given and the breakout room of its meeting.
type attendee struct {
	*participant.Participant

	mu       sync.Mutex
	roles    map[string][]string // by occupant JID, oldest first
	breakout string
}

func attend(ctx context.Context, t *testing.T, url, room string) *attendee {
	t.Helper()
	a := &attendee{roles: make(map[string][]string)}
	var err error
	a.Participant, err = participant.Join(ctx, participant.Config{URL: url, Domain: "localhost", Room: room, Name: room, SignallingOnly: true, OnStanza: a.record})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Abort)
	return a
}

func (a *attendee) record(_ []byte, st *stanza.Element) {
	a.mu.Lock()
	defer a.mu.Unlock()
	from := st.Attr("from")
	if x := st.Child("http://jabber.org/protocol/muc#user", "x"); st.Local == "presence" && st.Attr("type") == "" && x != nil {
		a.roles[from] = append(a.roles[from], x.Child("*", "item").Attr("role"))
	}
	var update struct {
		Rooms map[string]struct {
			JID        string
			IsMainRoom bool
		}
	}
	if e := st.Child("*", "json-message"); e != nil && from == "breakout.localhost" && json.Unmarshal([]byte(e.Text), &update) == nil {
		for _, r := range update.Rooms {
			if !r.IsMainRoom {
				a.breakout = r.JID
			}
		}
	}
}

// rolesIn returns the roles that the attendee has had in a room, without repetitions.
func (a *attendee) rolesIn(room string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Compact(slices.Clone(a.roles[room+"/"+a.Endpoint()]))
}

func (a *attendee) set(ctx context.Context, t *testing.T, to, payload string) {
	t.Helper()
	answer, err := a.Stream().Request(ctx, to, "set", payload)
	if err != nil {
		t.Fatal(err)
	}
	if answer.Attr("type") != "result" {
		t.Fatalf("%s is answered with %s", payload, answer.Bytes())
	}
}

// addBreakoutRoom returns the JID of the meeting's first breakout room.
func (a *attendee) addBreakoutRoom(ctx context.Context, t *testing.T) (room string) {
	t.Helper()
	a.set(ctx, t, "breakout.localhost", `<breakout_rooms type="features/breakout-rooms/add" subject="group"/>`)
	eventually(ctx, t, "the breakout room to be listed", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		room = a.breakout
		return room != ""
	})
	return room
}

func (a *attendee) enter(ctx context.Context, t *testing.T, room string) {
	t.Helper()
	a.Switch(room)
	eventually(ctx, t, "the change to "+room, func() bool { return a.InRoom() && a.RoomJID() == room })
}

// joinDirectly sends a join on a new stream, without a conference request. It returns the condition and the text of
// the refusal, or "" if the client is let in.
func joinDirectly(ctx context.Context, t *testing.T, url, room string) string {
	t.Helper()
	answers := make(chan string, 1)
	s := participant.NewStream(url, "localhost", func(_ []byte, st *stanza.Element) {
		if st.Local != "presence" {
			return
		}
		refusal := ""
		if e := st.Child(stanza.Client, "error"); e != nil {
			refusal = e.Children[0].Local
			if text := e.Child("*", "text"); text != nil {
				refusal += ": " + text.Text
			}
		}
		select {
		case answers <- refusal:
		default:
		}
	}, nil)
	if err := s.Connect(ctx); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Send(`<presence to="` + room + "/" + s.JID[:8] + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
	select {
	case refusal := <-answers:
		return refusal
	case <-ctx.Done():
		t.Fatalf("no answer to the join of %s", room)
		return ""
	}
}

func TestBreakoutRoomsStayInTheBoundRegion(t *testing.T) {
	t.Parallel()
	for name, room := range map[string]string{"room rule": "board", "tenant rule": "[clinic]ward"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
			defer cancel()
			nodes := startRegions(ctx, t, "eu", "eu", "us")
			first, last, us := nodes[0], nodes[1], nodes[2]
			inBreakoutRoom := func(n *Node, a *attendee) bool {
				return slices.ContainsFunc(n.rooms.RoomsOf(a.JID()), func(room string) bool { return strings.HasSuffix(room, ".breakout.localhost") })
			}

			bound := attend(ctx, t, first.url(), room)
			breakout := bound.addBreakoutRoom(ctx, t)
			bound.enter(ctx, t, breakout)
			eventually(ctx, t, "a standby inside the region", func() bool { return last.resume.Stats().Records == 1 })
			if got := joinDirectly(ctx, t, us.url(), breakout); got != "not-allowed: this room is held only on servers in eu" {
				t.Errorf("a join outside the region is answered with %q", got)
			}
			bound.Stream().Cut()
			if err := us.resume.Fetch(ctx, resumeToken(t, first, bound.JID())); err == nil {
				t.Fatal("the session was resumed outside the region")
			}
			if drained := first.Drain(ctx); drained.Left != 0 {
				t.Fatalf("drained %+v", drained)
			}
			if err := bound.Stream().Resume(ctx, last.url()); err != nil {
				t.Fatal(err)
			}
			if !inBreakoutRoom(last, bound) {
				t.Errorf("after the drain the participant is in %v", last.rooms.RoomsOf(bound.JID()))
			}
			if rooms, records := us.rooms.Counts().Rooms, us.resume.Stats().Records; rooms != 0 || records != 0 {
				t.Errorf("outside the region: %d rooms and %d standby records", rooms, records)
			}

			// When the last allowed node drains, only the breakout room of an unbound room leaves the region.
			control := attend(ctx, t, last.url(), "open")
			control.enter(ctx, t, control.addBreakoutRoom(ctx, t))
			deadline, expire := context.WithCancel(ctx)
			defer expire()
			left := make(chan int, 1)
			go func() { left <- last.Drain(deadline).Left }()
			eventually(ctx, t, "the unbound breakout room to move", func() bool {
				return inBreakoutRoom(us, control) && len(last.rooms.RoomsOf(control.JID())) == 0
			})
			bound.Chat("still here")
			if err := bound.Await(ctx, "chat at the last allowed node", hasChat("still here")); err != nil {
				t.Error(err)
			}
			expire()
			if n, outside := <-left, us.rooms.RoomsOf(bound.JID()); n != 1 || len(outside) != 0 {
				t.Errorf("%d left at the last allowed node; outside the participant is in %v", n, outside)
			}
			eventually(ctx, t, "no record outside", func() bool { return us.resume.Stats().Records == 0 })
		})
	}
}

// startWithLogin runs a node at which guests may enter every room except "staff". It returns the URLs of a guest and of
// a logged-in user.
func startWithLogin(t *testing.T) (guestURL, userURL string) {
	t.Helper()
	accounts := testfile.Temp(t, "accounts", "")
	secret := identity.NewSecret()
	_, url := startNode(t, "--secret", secret.Reveal(), "--login", fmt.Sprintf(`{"accounts": %q,
		"openid": {"name": "id", "issuer": "https://id.example.org", "client-id": "atoll"},
		"rooms": [{"name": "staff", "enter": "users"}, {"enter": "everybody"}]}`, accounts))
	now := time.Now()
	sessionToken, err := token.Sessions{Keys: identity.NewKeyring(secret).Keys("login pass"), Domain: "localhost"}.Issue(&rights.Person{Method: "openid", ID: "id:ann", Name: "Ann", Since: now.Unix()}, now, now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	return url, url + "?token=" + sessionToken
}

func TestBreakoutRoomAdmitsOnlyItsMeeting(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	guestURL, userURL := startWithLogin(t)
	for room, wantAtMain := range map[string]string{"staff": "not-allowed: log in to enter", "lecture": ""} {
		host := attend(ctx, t, userURL, room)
		main, breakout := host.RoomJID(), host.addBreakoutRoom(ctx, t)
		host.enter(ctx, t, breakout)
		if got := joinDirectly(ctx, t, guestURL, main); got != wantAtMain {
			t.Errorf("a guest's join of %s is answered with %q, want %q", main, got, wantAtMain)
		}
		for who, url := range map[string]string{"guest": guestURL, "user": userURL} {
			if got := joinDirectly(ctx, t, url, breakout); got != "not-allowed: a breakout room is entered from its meeting" {
				t.Errorf("a %s who is not in the meeting joins %s and is answered with %q", who, breakout, got)
			}
		}
	}
}

func TestOnlyHostsModerateABreakoutRoom(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	guestURL, userURL := startWithLogin(t)
	host := attend(ctx, t, userURL, "lecture")
	guest := attend(ctx, t, guestURL, "lecture")
	main, breakout := host.RoomJID(), host.addBreakoutRoom(ctx, t)
	const moderateAudio = `<av_moderation enable="true" mediaType="audio"/>`
	wantNoRights := func(when string) {
		t.Helper()
		answer, err := guest.Stream().Request(ctx, "avmoderation.localhost", "set", moderateAudio)
		if err != nil {
			t.Fatal(err)
		}
		if e := answer.Child(stanza.Client, "error"); e == nil || e.Child("*", "forbidden") == nil {
			t.Errorf("%s, the guest's request is answered with %s", when, answer.Bytes())
		}
		if got := guest.rolesIn(breakout); !slices.Equal(got, []string{"participant"}) {
			t.Errorf("%s, the guest has had the roles %v", when, got)
		}
	}

	guest.enter(ctx, t, breakout)
	wantNoRights("as the first in the room")
	host.enter(ctx, t, breakout)
	if got := host.rolesIn(breakout); !slices.Equal(got, []string{"moderator"}) {
		t.Errorf("the host has had the roles %v", got)
	}
	host.set(ctx, t, "avmoderation.localhost", moderateAudio)
	host.enter(ctx, t, main)
	eventually(ctx, t, "the guest to see the host leave", func() bool { return guest.State().Occupants[host.Endpoint()] == "" })
	wantNoRights("after the host has left")
}

func TestLobbyAppliesTheLoginRules(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	guestURL, userURL := startWithLogin(t)
	for room, want := range map[string]string{"staff": "forbidden", "lecture": ""} {
		host := attend(ctx, t, userURL, room)
		host.set(ctx, t, host.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
			`<field var="muc#roomconfig_membersonly"><value>1</value></field></x></query>`)
		if got := joinDirectly(ctx, t, guestURL, room+"@lobby.localhost"); got != want {
			t.Errorf("a guest who knocks at %s is answered with %q, want %q", room, got, want)
		}
		if got := joinDirectly(ctx, t, userURL, host.RoomJID()); got != "" {
			t.Errorf("a second host's join of %s is answered with %q", room, got)
		}
	}
}
