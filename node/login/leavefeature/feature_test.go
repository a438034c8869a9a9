package leavefeature_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const secret = "0123456789abcdef0123456789abcdef"

// site has two nodes. The operator is at a, and the users are at b.
type site struct {
	*testcluster.Cluster[*node.Node]
	a, b *testcluster.Machine[*node.Node]
}

func onSite(t *testing.T, test func(site)) {
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	login := fmt.Sprintf(`{"tokens": {"issuer": ["app", "lms"], "secret-file": %q},
		"rooms": [{"name": "board", "moderate": "board"}]}`, file)
	testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *testcluster.Cluster[*node.Node]) {
		a := c.Add("--login", login, "--audit", "on").Start()
		b := c.Add("--login", login, "--audit", "on").Start("--join", a.Addr())
		time.Sleep(5 * time.Second)
		test(site{c, a, b})
	})
}

func (s site) token(issuer, id, email string, groups ...string) string {
	return testtoken.Sign(s.T, testtoken.HS256(secret), map[string]any{
		"iss": issuer, "aud": "jitsi", "sub": "*", "room": "*", "iat": time.Now().Unix(), "groups": groups,
		"context": map[string]any{"user": map[string]string{"id": id, "email": email}},
	})
}

// want matches the status and the body of the response to "METHOD path body". Without a bearer the operator asks.
func (s site) want(pattern, bearer, request string) string {
	s.T.Helper()
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	url, headers := s.a.AdminURL("/api/v1/"+path), []string(nil)
	if bearer != "" {
		url, headers = s.b.URL("/api/v1/"+path), []string{"Authorization", "Bearer " + bearer}
	}
	response, text := s.Fetch(method, url, body, headers...)
	got := fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(text))
	if !regexp.MustCompile("(?s)^" + pattern).MatchString(got) {
		s.T.Errorf("%s: %s\nwant %s", request, got, pattern)
	}
	return text
}

func (s site) store(bearer, body string) (room api.Room) {
	s.T.Helper()
	if err := json.Unmarshal([]byte(s.want("201", bearer, "POST stored-rooms "+body)), &room); err != nil {
		s.T.Fatal(err)
	}
	time.Sleep(time.Second)
	return room
}

func (s site) wantFindings(pattern string) {
	s.T.Helper()
	var got string
	for _, f := range s.a.Node.Features().All {
		if f.Name == "owners" {
			got = fmt.Sprint(f.Checks(s.T.Context()))
		}
	}
	if !regexp.MustCompile(pattern).MatchString(got) {
		s.T.Errorf("the doctor says %s\nwant %s", got, pattern)
	}
}

func TestRemovalAndLaterSuccessor(t *testing.T) {
	onSite(t, func(s site) {
		ann, bob := s.token("app", "ann", "ann@example.org"), s.token("app", "bob", "")
		room := s.store(ann, `{"name":"maths","title":"Maths 7b"}`)
		s.store(bob, "{}")
		s.wantFindings(`^\[\]$`)
		s.want(`200 {"person":"token:app:ann".*7b"}\]}$`, "",
			`POST users/remove {"person":"Lee, Ann <Ann@example.org>"}`)
		s.want("401", ann, "GET session")
		s.want("40[14]", room.Keys.Host, "GET stored-rooms/"+room.ID)
		s.wantFindings(`has left: "Maths 7b" \(maths, \w+\) of token:app:ann`)
		s.want(`200.*"ownerless":"left"`, "", "GET stored-rooms/"+room.ID)

		s.want("200.*Maths", "", `POST users/remove {"person":"ann","successor":"bob"}`)
		s.want(`200.*bob"}$`, "", `POST users/remove {"person":"ann","successor":"bob"}`)
		time.Sleep(time.Second)
		s.want(`200.*"role":"owner"`, bob, "GET stored-rooms/"+room.ID)
		s.wantFindings(`^\[\]$`)

		s.want("401", s.token("app", "ann", ""), "GET session")
		s.want("400.*cannot log in", "", `POST users/remove {"person":"bob","successor":"ann"}`)
		s.want("200", "", `POST users/readmit {"person":"ann"}`)
		time.Sleep(5 * time.Second)
		s.want(`200 {"rooms":\[\]`, s.token("app", "ann", ""), "GET stored-rooms")
		s.want("200.*user.readmit.*to token:app:bob: rooms 1", "", "GET audit?actor=operator&target=ann")
	})
}

func TestUnclearRequestChangesNothing(t *testing.T) {
	onSite(t, func(s site) {
		ann := s.token("app", "1", "ann@example.org")
		s.store(ann, "{}")
		s.store(s.token("lms", "1", ""), "{}")
		for body, want := range map[string]string{
			`"1"`:                                "one of: token:app:1, token:lms:1",
			`"2"`:                                "nobody is known.*token:app:2",
			`""`:                                 "want one person",
			`"token:app:"`:                       "want a user name",
			`"token:app:1, token:lms:1"`:         "want one person",
			`"token:app:1","heir":"token:lms:1"`: "want",
			`"token:app:1","successor":"bob"`:    "successor: nobody",
			`"token:app:1","successor":"account:bob"`:     "cannot log in",
			`"token:app:1","successor":"ann@example.org"`: "the person who leaves",
		} {
			s.want("400.*"+want, "", `POST users/remove {"person":`+body+"}")
		}
		time.Sleep(time.Second)
		s.want("200", ann, "GET session")
	})
}

func TestWarnings(t *testing.T) {
	onSite(t, func(s site) {
		s.store(s.token("app", "ann.", "ann@example.org", "board"), `{"name":"board"}`)
		s.store(s.token("lms", "7", "ann@example.org"), "{}")
		s.store(s.token("app", "bob", ""), "{}")
		s.want("200.*no login of token:app:Bob", "", `POST users/remove {"person":"token:app:Bob"}`)
		s.b.Kill()
		s.want("200.*let token:app:bob host.*board.*not affected: token:lms:7.*not confirmed", "",
			`POST users/remove {"person":"token:app:ann.","successor":"token:app:bob"}`)
		s.wantFindings("do not let their owner host them: board")
	})
}

func TestDirectoryKeyInAnotherCase(t *testing.T) {
	onSite(t, func(s site) {
		s.store("", `{"name":"maths","owner":"token:app:ann"}`)
		s.store("", `{"name":"latin","owner":"directory:ALee"}`)
		s.wantFindings("cannot log in.*latin")
		s.want("200.*latin", "", `POST users/remove {"person":"directory:alee"}`)
		s.want("200.*latin", "", `POST users/remove {"person":"directory:ALEE","successor":"ann"}`)
	})
}

func TestLogoutKeepsRooms(t *testing.T) {
	onSite(t, func(s site) {
		ann := s.token("app", "ann", "")
		room := s.store(ann, "{}")
		s.want("200", "", `POST users/logout {"person":"ann"}`)
		time.Sleep(time.Second)
		s.want("401", ann, "GET session")
		s.want("200.*"+room.Keys.Host, s.token("app", "ann", ""), "GET stored-rooms/"+room.ID)
	})
}

func TestRoomsThatNeverHadAnOwner(t *testing.T) {
	onSite(t, func(s site) {
		for range 12 {
			s.store("", "{}")
		}
		s.wantFindings("host link owns them: .* and 2 more")
	})
	testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *testcluster.Cluster[*node.Node]) {
		withoutLogin := site{Cluster: c, a: c.Add().Start()}
		withoutLogin.store("", "{}")
		withoutLogin.wantFindings(`^\[\]$`)
	})
}

func TestReadmittedUserIsNoAwaitedCoHost(t *testing.T) {
	onSite(t, func(s site) {
		ann := s.token("app", "ann", "")
		at := " stored-rooms/" + s.store(ann, `{"co_hosts":["bob","cy@example.org"]}`).ID
		for _, id := range []string{"bob", "cy"} {
			s.want("200", "", `POST users/remove {"person":"token:app:`+id+`"}`)
			s.want(`200.*"co_hosts":\["cy@`, ann, "GET"+at)
			s.want("200", "", `POST users/readmit {"person":"token:app:`+id+`"}`)
			time.Sleep(5 * time.Second)
			s.want("404", s.token("app", id, id+"@example.org"), "GET"+at)
		}
		s.want("200", ann, "PATCH"+at+` {"co_hosts":["bob"]}`)
		s.want("200", s.token("app", "bob", ""), "GET"+at)
	})
}

func TestSuccessorGetsNoRoomOfAnEarlierNamesake(t *testing.T) {
	onSite(t, func(s site) {
		board := s.store(s.token("app", "ann", ""), "{}")
		s.want("200", "", `POST users/remove {"person":"ann"}`)
		s.want("200", "", `POST users/readmit {"person":"ann"}`)
		time.Sleep(5 * time.Second)
		s.store(s.token("app", "ann", ""), `{"name":"interns"}`)
		s.want("200.*interns", "", `POST users/remove {"person":"ann","successor":"token:app:carl"}`)
		s.want(`200.*"ownerless":"left"`, "", "GET stored-rooms/"+board.ID)
	})
}
