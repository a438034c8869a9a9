package access

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const newPassword = `{"password":"correct horse","new_password":"battery staple"}`

func (r *rig) jwt(claims map[string]any) (authorization string) {
	claims["iss"] = "app"
	claims["room"] = "*"
	return "Bearer " + testtoken.Sign(r.t, jose.SigningKey{Algorithm: jose.HS256, Key: []byte(appSecret)}, claims)
}

// hold opens a connection and takes a pass, and returns a check that both have ended.
func (r *rig) hold(authorization string) (expectEnded func()) {
	r.t.Helper()
	person := must(r.login.Identify(r.t.Context(), strings.TrimPrefix(authorization, "Bearer ")))
	p := r.login.User(person)
	err := r.login.CheckMark(p.Key(), p.Mark())
	if p == nil || err != nil {
		r.t.Fatalf("a fresh login is %v: %v", p, err)
	}
	return func() {
		r.t.Helper()
		if r.login.User(person) != nil || r.login.CheckMark(p.Key(), p.Mark()) == nil {
			r.t.Errorf("the connection or the pass of %s goes on", person)
		}
	}
}

func TestChangePassword(t *testing.T) {
	withRig(t, func(r *rig) {
		session := r.logIn()
		expectEnded := r.hold(r.logIn())
		r.expect("POST /password", "", newPassword, 401, "nobody")
		r.expect("POST /password", r.jwt(map[string]any{"user_id": "ann"}), newPassword, 403, "does not keep")
		r.expect("POST /password", session, `[`, 400, "new_password")
		r.expect("POST /password", session, `{"new_password":"battery staple"}`, 403, "wrong")
		r.expect("POST /password", session, `{"password":"correct horse","new_password":"äääääää"}`, 400, "at least 8")
		r.insecure = true
		r.expect("POST /password", session, newPassword, 403, "insecure")
		r.insecure = false
		var fresh struct{ Token string }
		_ = json.Unmarshal(r.expect("POST /password", session, newPassword, 200, "Ann"), &fresh)
		expectEnded()
		r.start(r.cfg)
		r.expect("GET", session, "", 401, "has logged out")
		r.expect("GET", "Bearer "+fresh.Token, "", 200, "Ann")
		r.expect("POST", "", credentials, 401, "wrong")
		r.expect("POST", "", `{"name":"ann","password":"battery staple"}`, 200, "Ann")
	})
}

func TestPasswordChangesAreThrottledAndSaved(t *testing.T) {
	withRig(t, func(r *rig) {
		session := r.logIn()
		for range 10 {
			r.expect("POST /password", session, `{"password":"a guess"}`, 403, "wrong")
		}
		r.expect("POST /password", session, newPassword, 429, "Retry-After")
		r.expect("POST", "", credentials, 429, "Retry-After")
		time.Sleep(time.Minute)
		r.records.Close()
		r.expect("POST /password", session, newPassword, 503, "could not save")
	})
}

func TestOperatorsPasswordIsALogout(t *testing.T) {
	withRig(t, func(r *rig) {
		session := r.logIn()
		expectEnded := r.hold(session)
		testfile.Write(r.t, r.login.Accounts(), must(account.New("ann", "correct horse", nil, "")).String())
		r.reload()
		expectEnded()
		r.expect("GET", session, "", 401, "has logged out")
		r.hold(r.logIn())
	})
}

func TestReturningNameRevivesNoConnection(t *testing.T) {
	withRig(t, func(r *rig) {
		expectEnded := r.hold(r.logIn())
		for _, text := range []string{"", must(account.New("ann", "correct horse", nil, "")).String()} {
			must(r.login.SetAccounts(text))
			expectEnded()
		}
	})
}

func TestLogOutEverywhere(t *testing.T) {
	withRig(t, func(r *rig) {
		dated := func(claim string) func() string {
			return func() string { return r.jwt(map[string]any{"user_id": "ann", claim: time.Now().Unix()}) }
		}
		for _, logIn := range []func() string{r.logIn, r.logIn, dated("iat"), dated("iat"), dated("nbf")} {
			other := logIn()
			expectEnded := r.hold(other)
			r.expect("DELETE /all", logIn(), "", 204, "")
			expectEnded()
			r.expect("GET", other, "", 401, "has logged out")
			r.hold(logIn())
		}
		undated := r.jwt(map[string]any{"user_id": "ann"})
		expectEnded := r.hold(undated)
		r.expect("DELETE /all", undated, "", 204, "")
		expectEnded()
		r.hold(undated)
		r.hold(r.jwt(map[string]any{"user_id": "bob", "iat": time.Now().AddDate(-1, 0, 0).Unix()}))
		r.expect("DELETE /all", r.jwt(map[string]any{}), "", 403, "names no user")
		r.records.Close()
		r.expect("DELETE /all", undated, "", 503, "unavailable")
	})
}
