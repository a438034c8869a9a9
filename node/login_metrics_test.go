package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/login/access"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestRefusedLoginsAreCounted(t *testing.T) {
	accounts := testfile.Temp(t, "accounts", "")
	secret := identity.NewSecret()
	n, _ := startNode(t, "--secret", secret.Reveal(), "--login", fmt.Sprintf(`{"accounts": %q,
		"openid": {"name": "id", "issuer": "http://localhost", "client-id": "atoll"},
		"rooms": [{"name": "board", "enter": "board"}, {"open": "teachers"}]}`, accounts))
	now := time.Now()
	sessionToken, err := token.Sessions{Keys: identity.NewKeyring(secret).Keys("login pass"), Domain: "localhost"}.Issue(&rights.Person{Method: "openid", ID: "id:ann", Since: now.Unix()}, now, now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ bearer, room string }{{"garbage", "class"}, {sessionToken, "class"}, {sessionToken, "board"}, {"", "board"}} {
		r := httptest.NewRequest(http.MethodPost, "/conference-request/v1", strings.NewReader(`{"room": "`+c.room+`@conference.localhost"}`))
		r.Header.Set("Authorization", "Bearer "+c.bearer)
		w := httptest.NewRecorder()
		access.ConferenceHandler{Domain: n.cfg.Domain, Login: n.login, Rooms: n.rooms}.ServeHTTP(w, r)
		if w.Code != http.StatusForbidden {
			t.Errorf("%.10s in %s: %d", c.bearer, c.room, w.Code)
		}
	}
	metrics := scrape(t, n)
	for _, why := range []string{"token_malformed", "room_open", "room_enter"} {
		if got, _ := metrics.sum("atoll_login_failures_total", "reason", why); got != 1 {
			t.Errorf("%s: %v", why, got)
		}
	}
	if got, series := metrics.sum("atoll_logins_refused_total"); got != 1 || series != 1 {
		t.Errorf("atoll_logins_refused_total: %v in %d series", got, series)
	}
}
