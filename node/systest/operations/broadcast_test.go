package operations

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const (
	notYet       = "Retry-After: 5"
	wantsKey     = "WWW-Authenticate: Bearer"
	wrongKey     = wantsKey + ` error="invalid_token"`
	wantsLogin   = wantsKey + ` scope="login"`
	invalidLogin = wantsLogin + `, error="invalid_token"`
)

func TestBroadcastReachesViewersAtEveryNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		early := w.newViewer()
		early.wantRefusal(whepURL(w.c, "demo"), "", http.StatusConflict, notYet)
		host := w.present(w.a, "demo", "")
		early.wantRefusal(whepURL(w.c, "demo"), "", http.StatusConflict, notYet)
		host.ask("start")
		var speaks atomic.Bool
		defer host.send(&speaks)()

		viewers := []*viewer{early.watch(whepURL(w.c, "Demo"), ""), w.watch(whepURL(w.a, "demo"), ""), w.watch(whepURL(w.c, "demo"), "")}
		time.Sleep(9 * time.Second)
		early.nackLatest()
		speaks.Store(true)
		time.Sleep(time.Second)
		speaks.Store(false)
		time.Sleep(time.Second)
		for i, v := range viewers {
			if v.frames.Load() < 100 || v.gaps.Load() > 0 || v.noise.Load() < 45 {
				t.Errorf("viewer %d got %d frames with %d gaps, and %d packets of noise", i, v.frames.Load(), v.gaps.Load(), v.noise.Load())
			}
		}
		if got := early.repeated.Load(); got != 1 {
			t.Errorf("a NACK got %d retransmissions", got)
		}
		if count := *host.count.Load(); !strings.Contains(count, `"viewers":3`) {
			t.Errorf("the host was last told %s", count)
		}
		if rooms := w.list(w.b).Rooms; len(rooms) != 1 || len(rooms[0].Participants) != 1 {
			t.Errorf("rooms: %+v", rooms)
		}
		w.wantAdmin(w.c, "GET /metrics", http.StatusOK, "atoll_viewers 2 ")

		// A node without viewers leaves the room.
		for _, v := range []*viewer{viewers[0], viewers[2]} {
			if response, _ := w.sdp(http.MethodDelete, v.location, "", ""); response.StatusCode != http.StatusOK {
				t.Errorf("DELETE got %d", response.StatusCode)
			}
		}
		time.Sleep(time.Second)
		w.wantAdmin(w.c, "GET /metrics", http.StatusOK, "atoll_rooms 0 ")

		host.ask("stop")
		w.wantConnected("after the broadcast", false, viewers...)
	})
}

func TestLockedBroadcast(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host, url, stranger := w.present(w.a, "demo", ""), whepURL(w.b, "demo"), w.newViewer()
		host.ask("start")
		guest, invited := w.watch(url, ""), w.watch(url, host.viewerKey())

		host.configure("roomsecret", "open sesame")
		w.wantConnected("with a password", false, guest)
		stranger.wantRefusal(url, "", http.StatusUnauthorized, wantsKey)
		stranger.wantRefusal(whepURL(w.c, "demo"), "open", http.StatusUnauthorized, wrongKey)
		informed := w.watch(url, "open%20sesame")
		w.wantConnected("with the key or the password", true, invited, informed)

		host.configure("membersonly", "true")
		w.wantConnected("with a lobby", false, informed)
		w.wantConnected("with a lobby and the key", true, invited)

		former := host.viewerKey()
		host.ask("replace-viewer-key")
		w.wantConnected("with the former key", false, invited)
		stranger.wantRefusal(url, former, http.StatusUnauthorized, wrongKey)

		last := w.watch(url, host.viewerKey())
		w.wantConnected("with the new key", true, last)
		host.Leave()
		time.Sleep(time.Second)
		w.wantConnected("after the meeting", false, last)
		stranger.wantRefusal(url, host.viewerKey(), http.StatusConflict, notYet)
	})
}

func TestViewersFollowTheLoginRules(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	file := testfile.Temp(t, "secret", secret)
	inCluster(t, func(_ *testing.T, w *cluster) {
		token := func(room string) string {
			return testtoken.SignTyped(w.T, testtoken.HS256(secret), map[string]any{"iss": "app", "room": room, "exp": time.Now().Add(time.Hour).Unix()})
		}
		host, url, v := w.present(w.a, "demo", token("demo")), whepURL(w.c, "demo"), w.newViewer()
		host.ask("start")
		v.wantRefusal(url, "", http.StatusUnauthorized, wantsLogin)
		v.wantRefusal(url, host.viewerKey(), http.StatusUnauthorized, invalidLogin)
		v.wantRefusal(url, token("demo")+"A", http.StatusUnauthorized, invalidLogin)
		v.wantRefusal(url, token("other"), http.StatusForbidden, "")
		w.wantConnected("with a token", true, w.watch(url, token("demo")))

		host.configure("roomsecret", "sesame")
		v.wantRefusal(url, token("demo"), http.StatusUnauthorized, wrongKey)
		w.wantConnected("with a token and the key", true, v.watch(url, token("demo")+"~"+host.viewerKey()))
	}, "--login", fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}}`, file))
}

func TestViewersAndTheirNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host, next := w.present(w.a, "board", ""), w.newViewer()
		host.ask("start")
		response, _ := w.sdp(http.MethodPost, whepURL(w.c, "board"), "", next.offer)
		if to := response.Header.Get("Location"); response.StatusCode != http.StatusTemporaryRedirect || to != whepURL(w.a, "board") && to != whepURL(w.b, "board") {
			t.Errorf("outside the room's region the offer got %d %s", response.StatusCode, to)
		}
		if response, _ := w.sdp(http.MethodPost, whepURL(w.b, "board"), "", "v=0"); response.StatusCode != http.StatusBadRequest {
			t.Errorf("bad SDP got %d", response.StatusCode)
		}

		v := w.watch(whepURL(w.b, "board"), "")
		next.wantRefusal(whepURL(w.b, "board"), "", http.StatusServiceUnavailable, notYet)
		w.b.Node.Drain(t.Context())
		time.Sleep(time.Second)
		w.wantConnected("after the drain", false, v)
		next.wantRefusal(whepURL(w.b, "board"), "", http.StatusTemporaryRedirect, "Location: "+whepURL(w.a, "board"))
		w.wantConnected("at another node", true, next.watch(whepURL(w.a, "board"), ""))
	}, "--max-viewers", "1")
}

func TestBanReachesTheUserAtEveryNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		v := (&visit{w: w, at: w.c, room: "demo"}).meet()
		v.inside = func(c *caller) string { v.guest = c; return in }
		v.expect(v.enterBreakoutRoom(), in)
		hers, others := w.watch(whepURL(w.c, "demo"), v.token), w.watch(whepURL(w.c, "demo"), v.logIn("ned"))
		w.wantConnected("before the ban", true, hers, others)

		v.administer(v.host, v.eve, `affiliation="outcast"`)
		w.wantConnected("with her login", false, hers)
		w.wantConnected("with another login", true, others)
		if v.guest.latest(`code="(301)"`) == "" {
			t.Error("her other tab stays in its breakout room")
		}

		v.configure("membersonly", "true")
		for user, want := range map[string]string{"eve": forbidden, "ned": in} {
			c := v.dial(w.c, v.logIn(user))
			v.expect(c.try(`<presence xmlns="jabber:client" to="demo@lobby.localhost/`+c.nick+`">`+mucX+`</presence>`, `"110"`), want)
		}
	}, "--login", staffLogin(t))
}
