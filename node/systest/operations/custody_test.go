package operations

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/registry/api"
)

// studio is a cluster whose users have tokens, and a group of their own name.
type studio struct{ *cluster }

func inStudio(t *testing.T, test func(*testing.T, studio)) {
	inCluster(t, func(t *testing.T, w *cluster) {
		s := studio{w}
		s.setRule(`{"enter": "users"}`)
		test(t, s)
	})
}

// operate allows a request the two seconds in which it must hold everywhere.
func (s studio) operate(method, path, body string) (room api.Room) {
	s.T.Helper()
	response, text := s.Fetch(method, s.c.AdminURL(path), body, "Content-Type", "application/json")
	if response.StatusCode >= http.StatusMultipleChoices {
		s.T.Fatalf("%s %s: %s", method, path, text)
	}
	_ = json.Unmarshal([]byte(text), &room) // not every answer is a room
	time.Sleep(2 * time.Second)
	return room
}

func (s studio) setRule(rule string) {
	s.T.Helper()
	request, err := json.Marshal(settings.Request{
		Settings: "login: {tokens: {issuer: app, secret-file: /secret}, rooms: " + rule + "}\n",
		Files:    map[string][]byte{"/secret": []byte(tokenSecret)},
	})
	s.must(err)
	s.operate(http.MethodPost, "/api/v1/settings/apply", string(request))
}

func (s studio) enter(at *server, user string) *producer {
	s.T.Helper()
	token := (&visit{w: s.cluster}).logIn(user, "groups", user)
	return s.joinAsProducerAt(at.WebSocket()+"?token="+token, "demo")
}

// send connects an encoder, and returns a check of whether it and its key still work.
func (s studio) send(key string) (want func(works bool)) {
	s.T.Helper()
	e := s.publish(s.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
	return func(works bool) {
		s.T.Helper()
		if e.isConnected() != works {
			s.T.Fatalf("the encoder is connected: %t", !works)
		}
		if !works {
			s.publish(s.c, "/whip/demo", key, encoding{}).want(http.StatusUnauthorized)
		}
	}
}

func TestKeyEndsWithTheRightOfItsAbsentMaker(t *testing.T) {
	inStudio(t, func(_ *testing.T, s studio) {
		ann, bob := s.enter(s.a, "ann"), s.enter(s.a, "bob")
		key := ann.streamKey("create-keys")
		ann.Leave()
		cy := s.enter(s.c, "cy")
		want := s.send(key)
		bob.Leave()
		s.a.Stop() // the only node that has seen her
		time.Sleep(5 * time.Second)
		s.setRule(`{"moderate": ["ann", "bob", "cy"]}`)
		want(true)
		s.setRule(`{"moderate": ["bob", "cy"]}`)
		want(false)
		s.send(cy.streamKey(""))
	})
}

func TestKeyEndsWhenTheRulesTurnAModeratorOut(t *testing.T) {
	inStudio(t, func(t *testing.T, s studio) {
		ann, bob := s.enter(s.c, "ann"), s.enter(s.a, "bob")
		key := ann.streamKey("create-keys")
		want := s.send(key)
		s.setRule(`{"enter": "ann"}`)
		want(false)
		if ann.streamKey("") == key || bob.streamKey("") != key {
			t.Error("the new key must reach only the moderator who stays")
		}
	})
}

func TestEncoderStaysOnlyForItsHost(t *testing.T) {
	inStudio(t, func(t *testing.T, s studio) {
		ann := s.enter(s.a, "ann")
		key := ann.streamKey("start")
		want := s.send(key)
		ann.Leave()
		time.Sleep(time.Second)
		ann = s.enter(s.c, "ann") // without a ticket
		want(true)
		ann.Leave()
		time.Sleep(time.Second)
		bob := s.enter(s.b, "bob")
		want(false)
		if ann.streamKey("") != key || bob.streamKey("") != "" {
			t.Error("the key must reach only the host who returns")
		}
		s.send(bob.streamKey("create-keys"))
	})
}

func TestLastingKeyFollowsItsRoom(t *testing.T) {
	inStudio(t, func(_ *testing.T, s studio) {
		room := s.operate(http.MethodPost, api.RoomsPath, `{"name":"demo","owner":"token:app:ann","co_hosts":["bob"]}`)
		path := api.RoomsPath + "/" + room.ID
		ann := s.enter(s.a, "ann")
		want := s.send(room.Keys.Stream)
		ann.Leave()
		time.Sleep(time.Second)
		bob := s.enter(s.a, "bob")
		want(true)

		room = s.operate(http.MethodPost, path+"/revoke", `{"keys":["all"]}`)
		want(false)
		want = s.send(room.Keys.Stream)
		s.setRule(`{"enter": "bob"}`)
		want(false)
		s.send(bob.streamKey(""))
		s.setRule(`{"enter": "users"}`)
		want = s.send(room.Keys.Stream)
		s.operate(http.MethodDelete, path, "")
		want(false)
	})
}

func TestLeaverIsOutOfBreakoutRoomAndBroadcast(t *testing.T) {
	inStudio(t, func(t *testing.T, s studio) {
		s.setRule(`{"enter": "everybody"}`)
		v := (&visit{w: s.cluster, at: s.c, room: "demo"}).meet()
		v.inside = func(c *caller) string { v.guest = c; return in }
		v.expect(v.enterBreakoutRoom(), in)
		eve, ned := s.watch(whepURL(s.b, "demo"), v.token), s.watch(whepURL(s.b, "demo"), v.logIn("ned"))
		s.wantConnected("at first", true, eve, ned)
		s.operate(http.MethodPost, "/api/v1/users/logout", `{"person":"token:app:ned"}`)
		s.operate(http.MethodPost, "/api/v1/users/remove", `{"person":"token:app:eve"}`)
		if v.guest.latest(`code="(307)"`) == "" {
			t.Error("she stays in her breakout room")
		}
		s.wantConnected("after leaving", false, eve)
		s.wantConnected("after a logout", true, ned)
	})
}
