//go:build lab && long && linux

package clusterrules_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
)

// withdrawalTime is what the manual promises.
const withdrawalTime = 2 * time.Second

var access = []string{oldSession, newLogin, connection, hostLink, streamKey, viewersLink, recordingLink}

// startWithDirectory starts slapd and the nodes.
func startWithDirectory(nodes []*node, recheck time.Duration, login string) *ldap.Server {
	first := nodes[0]
	directory := ldap.Host{IP: first.ip.String()}.OpenLDAP(first.t)
	const section = "  directory: {servers: %q, base: %q, bind: %q, password-file: %s, ca-file: %s, recheck: %.0fs}\n"
	first.configureHolders(login + fmt.Sprintf(section, directory.URL, ldap.Base, ldap.Reader,
		first.write("reader", "look"), first.write("ca.pem", string(directory.Certificate)), recheck.Seconds()))
	for _, n := range nodes {
		n.start()
	}
	awaitCluster(nodes...)
	return directory
}

func byProvider(provider *oidc.Glewlwyd) login {
	return func(n *node) string {
		response, page := provider.Visit("http://" + n.http + "/api/v1/login/id?room=any")
		token, ok := strings.CutPrefix(response.Request.URL.Fragment, "jwt=")
		if !ok && response.StatusCode != http.StatusForbidden {
			n.t.Fatalf("%s: %s: %s", response.Request.URL, response.Status, page)
		}
		return strings.Trim(token, `"`)
	}
}

func TestLeavingByCommand(t *testing.T) {
	nodes := newLocalNodes(t, "eu", "us", "ap")
	first, last := nodes[0], nodes[2]
	var callbacks []string
	for _, n := range nodes {
		callbacks = append(callbacks, "http://"+n.http+"/api/v1/login/id/callback")
	}
	provider := oidc.StartGlewlwyd(t, callbacks...)
	first.addAccount(ann, "staff")
	first.addAccount("heir", "staff")
	const section = "  openid: {name: id, issuer: %q, client-id: %s, client-secret-file: %s}\n"
	secret := first.write("client-secret", oidc.GlewlwydSecret)
	startWithDirectory(nodes, time.Hour, fmt.Sprintf(section, provider.URL, oidc.ClientID, secret))

	for method, logIn := range map[string]login{
		"directory": byPassword("carl", "carl"),
		"openid":    byProvider(provider),
		"token":     byToken("app", "id", tom),
		"account":   byPassword(ann, password),
	} {
		h := first.newHolder(method, logIn)
		personal := first.record(h.token, newRoom(method))
		var session struct{ User struct{ Handle string } }
		first.public().Must(h.token, "GET session", "", &session)
		meeting := h.meet(first)
		h.loseAccess(nodes, withdrawalTime, func() {
			last.atoll("user", "remove", session.User.Handle, "--successor", "heir", "--admin", last.admin)
		})
		for _, n := range nodes {
			eventually(t, func() error { return n.checkHeir(h, personal) })
		}
		h.requireEnded(nodes, access...)
		meeting.EndMeeting()
	}
}

func (n *node) checkHeir(h *holder, personal string) error {
	at := n.public()
	heir := at.LogIn("heir", password)
	room := at.Show(heir, h.room)
	if room.Role != "owner" || !at.Hosts(heir, room.Name, "") || !at.Streams(room) {
		return fmt.Errorf("at %s, the successor cannot use %s: %+v", n.region, h.room.Name, room)
	}
	for _, id := range []string{h.recording, personal} {
		r := at.Recording(heir, id)
		if r.Role != "owner" || !at.Plays(r.Token) {
			return fmt.Errorf("at %s, the successor lacks a recording of %s: %+v", n.region, h.room.Name, r)
		}
	}
	return nil
}

// loseAccess shows that all access works, and then measures from the start of a cause until every node has refused it.
func (h *holder) loseAccess(nodes []*node, limit time.Duration, cause func()) {
	t := nodes[0].t
	for _, n := range nodes {
		h.seats[n] = n.public().Connect(h.token).Join(h.room.Name, "")
	}
	for _, right := range access {
		h.await(right, true, nodes)
	}
	began := time.Now()
	cause()
	t.Logf("%-9s  %-15s  %.2f s", h.room.Name, "(the command)", time.Since(began).Seconds())
	var probes sync.WaitGroup
	for _, right := range access {
		probes.Go(func() {
			for h.check(right, false, nodes) != nil && time.Since(began) < timeout {
				time.Sleep(limit / 20)
			}
			took := time.Since(began)
			t.Logf("%-9s  %-15s  %.2f s", h.room.Name, right, took.Seconds())
			if took > limit {
				t.Errorf("%s: the %s has lasted for more than %s", h.room.Name, right, limit)
			}
		})
	}
	probes.Wait()
}

func (h *holder) requireEnded(nodes []*node, ended ...string) {
	nodes[0].t.Helper()
	for _, right := range ended {
		must(nodes[0].t, h.check(right, false, nodes))
	}
}

func TestLeavingOnlyTheDirectory(t *testing.T) {
	const (
		recheck = 10 * time.Second
		entry   = "dn: uid=carl,ou=people," + ldap.Base + "\n"
	)
	nodes := newLocalNodes(t, "eu", "us", "ap")
	directory := startWithDirectory(nodes, recheck, "")
	at := nodes[0].public()
	h := nodes[0].newHolder("directory", byPassword("carl", "carl"))
	coHosted := at.Store(at.LogIn(sue, password), "sues", "carl")
	at.Must(h.token, "GET "+coHosted.Route(), "", nil)
	h.meet(nodes[0])
	h.loseAccess(nodes, recheck, func() { directory.Modify(entry + "changetype: delete\n") })

	t.Log("a new entry gets the uid")
	directory.Modify(entry + "changetype: add\nobjectClass: inetOrgPerson\ncn: Carl\nsn: New\nuserPassword: carl\n")
	for range 2 {
		h.await(newLogin, true, nodes)
		h.requireEnded(nodes, oldSession, connection, ownership, hostLink, streamKey, viewersLink, recordingLink)
		for _, n := range nodes {
			if n.public().Hosts(h.logIn(n), coHosted.Name, "") {
				t.Errorf("at %s, the new user is a co-host", n.region)
			}
		}
		time.Sleep(recheck)
	}
}
