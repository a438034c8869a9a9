//go:build lab && linux

package clusterrules_test

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"
)

const (
	title      = "Example Meetings"
	origin     = "https://intranet.example.org"
	webhookKey = "fedcba9876543210fedcba9876543210"

	settingsFile = `domain: ` + domain + `
login:
  accounts: HERE/accounts
  tokens: {issuer: app, secret-file: HERE/token-secret}
  rooms:
    - {name: staff-*, enter: staff, moderate: staff}
    - {name: clinic-*, enter: everybody, open: staff, moderate: staff}
    - {enter: users}
lobby: clinic-*
recordings: STORE
record: minutes-*
webhook-url: RECEIVER
webhook-secret-file: HERE/webhook-secret
embed: ` + origin + `
client:
  title: ` + title + `
regions:
  rooms:
    - {name: europe-*, region: eu}
`
)

var (
	rooms      = []string{"staff", "clinic", "team"}
	wantRights = rights{
		"guest opens staff": refused, "bob opens staff": refused, "tom opens staff": refused, "ann opens staff": moderates,
		"guest joins staff": refused, "bob joins staff": refused, "tom joins staff": refused, "ann joins staff": moderates,
		"guest opens clinic": refused, "bob opens clinic": refused, "tom opens clinic": refused, "ann opens clinic": moderates,
		"guest joins clinic": waits, "bob joins clinic": waits, "tom joins clinic": waits, "ann joins clinic": moderates,
		"guest opens team": refused, "bob opens team": moderates, "tom opens team": moderates, "ann opens team": moderates,
		"guest joins team": refused, "bob joins team": moderates, "tom joins team": moderates, "ann joins team": moderates,
	}
)

// organisation is what lies outside its nodes: a store of recordings and a receiver of webhooks.
type organisation struct {
	t               *testing.T
	store, receiver string
	events          sync.Map // "type room" of those with a valid signature
}

func newOrganisation(t *testing.T) *organisation {
	t.Helper()
	o := &organisation{t: t, store: t.TempDir()}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		signature := sign(webhookKey, r.Header.Get("Webhook-Id")+"."+r.Header.Get("Webhook-Timestamp")+"."+string(body))
		var event struct {
			Type string
			Data struct{ Room string }
		}
		if json.Unmarshal(body, &event) == nil && r.Header.Get("Webhook-Signature") == "v1,"+base64.StdEncoding.EncodeToString(signature) {
			o.events.Store(event.Type+" "+event.Data.Room, true)
		}
	}))
	t.Cleanup(server.Close)
	o.receiver = server.URL
	return o
}

// configure gives a machine the settings and the files that they name, which are all in its folder etc.
func (o *organisation) configure(n *node) {
	o.t.Helper()
	must(o.t, os.Mkdir(n.path("etc"), 0o700))
	n.write("atoll.yaml", strings.NewReplacer("HERE", n.path("etc"), "STORE", o.store, "RECEIVER", o.receiver).Replace(settingsFile))
	n.write("etc/token-secret", tokenKey)
	n.write("etc/webhook-secret", "whsec_"+base64.StdEncoding.EncodeToString([]byte(webhookKey)))
	n.atoll("user", "add", ann, "--groups", "staff,board", "--file", n.path("etc/accounts"))
	n.atoll("user", "add", bob, "--file", n.path("etc/accounts"))
}

// edit changes the machine's settings file.
func (n *node) edit(old, replacement string) {
	n.t.Helper()
	text := n.read("atoll.yaml")
	if !strings.Contains(text, old) {
		n.t.Fatalf("%q is not in %s", old, text)
	}
	n.write("atoll.yaml", strings.Replace(text, old, replacement, 1))
}

// requireRules checks, from a node's first answer on and without a second attempt, the settings that show at once.
func (o *organisation) requireRules(n *node) {
	o.t.Helper()
	page := n.await("/team", http.StatusOK)
	if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(page.body, "<title>"+title+"<") || !strings.Contains(policy, origin) {
		o.t.Fatalf("the first page of %s lacks the title or the embedding origin: %s\n%s", n.region, policy, page.body)
	}
	must(o.t, n.checkOpening(guest, "team", refused))
	if n.region == "eu" {
		must(o.t, n.checkOpening(ann, "europe", moderates))
	} else {
		must(o.t, n.checkOpening(ann, "europe", elsewhere))
	}
	o.requireRights(n, n)
	conn, err := (&tls.Dialer{Config: &tls.Config{ServerName: domain, InsecureSkipVerify: true}}).DialContext(o.t.Context(), "tcp", n.https)
	must(o.t, err)
	must(o.t, errors.Join(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].VerifyHostname(domain), conn.Close()))
}

func (o *organisation) requireRights(n, host *node) {
	o.t.Helper()
	if diff := cmp.Diff(wantRights, n.rights(host, rooms...)); diff != "" {
		o.t.Fatalf("rights at %s, with the host at %s (-want +got):\n%s", n.region, host.region, diff)
	}
}

func (o *organisation) requireAll(n *node) {
	o.t.Helper()
	o.requireRules(n)
	o.requireServices(n)
}

// requireServices checks that a node records a meeting, reports it by webhook, and resolves the domain.
func (o *organisation) requireServices(n *node) {
	o.t.Helper()
	room := newRoom("minutes")
	p := n.open(room)
	defer p.Leave()
	eventually(o.t, func() error {
		if _, ok := o.events.Load("participant.joined " + p.RoomJID()); !ok {
			return fmt.Errorf("no signed webhook for %s at %s", room, n.region)
		}
		if r, err := n.get(n.admin + "/api/v1/recordings"); !strings.Contains(r.body, room) {
			return errors.Join(err, fmt.Errorf("%s does not record %s: %s", n.region, room, r.body))
		}
		return n.checkAnswer(dns.TypeA, "")
	})
}
