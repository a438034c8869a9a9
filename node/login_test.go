package node

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// A host whose node is drained remains the host at the next node, and other participants see no change. The host resumes there without its token.
func TestHostMovesWithItsLogin(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	accounts := testfile.Temp(t, "accounts", "")
	secret := identity.NewSecret()
	flags := []string{"--secret", secret.Reveal(), "--login", fmt.Sprintf(`{"accounts": %q, "openid": {"name": "id", "issuer": "https://id.example.org", "client-id": "atoll"}, "rooms": {"enter": "everybody"}}`, accounts)}
	first, _ := startNode(t, flags...)
	second, _ := startNode(t, append(flags, "--join", first.mesh.Addr().String())...)
	awaitLinked(ctx, t, first, second)

	now := time.Now()
	sessionToken, err := token.Sessions{Keys: identity.NewKeyring(secret).Keys("login pass"), Domain: "localhost"}.Issue(&rights.Person{Method: "openid", ID: "id:ann", Name: "Ann", Since: now.Unix()}, now, now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	quiet := func(c *participant.Config) { c.SignallingOnly = true }
	host := join(ctx, t, first.url()+"?token="+sessionToken, "host", 1000, quiet)
	defer host.Abort()
	sees := func(name string, node *Node) (*client, func() string) {
		var seen atomic.Value
		g := join(ctx, t, node.url(), name, 2000, quiet, func(c *participant.Config) {
			c.OnStanza = func(_ []byte, st *stanza.Element) {
				if x := st.Child("http://jabber.org/protocol/muc#user", "x"); st.Local == "presence" && st.Attr("from") == "moving@conference.localhost/"+host.Endpoint() && x != nil {
					seen.Store(st.Attr("type") + x.Child("*", "item").Attr("affiliation"))
				}
			}
		})
		return g, func() string { text, _ := seen.Load().(string); return text }
	}
	early, seen := sees("early", second)
	defer early.Abort()
	eventually(ctx, t, "the host to be seen", func() bool { return seen() == "owner" })
	followed := make(chan error, 1)
	go func() { followed <- host.Follow(ctx, second.url()) }()
	first.Drain(ctx)
	if err := <-followed; err != nil {
		t.Fatal(err)
	}
	late, seenLate := sees("late", second)
	defer late.Abort()
	eventually(ctx, t, "a later participant to see the host", func() bool { return seenLate() == "owner" })
	if seen() != "owner" {
		t.Errorf("the earlier participant sees %q", seen())
	}
}

// An account that is added at one node appears at its peer.
func TestAccountsAreReplicated(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	secret := identity.NewSecret().Reveal()
	files := []string{filepath.Join(t.TempDir(), "accounts"), filepath.Join(t.TempDir(), "accounts")}
	flags := func(i int) []string {
		return []string{"--secret", secret, "--login", fmt.Sprintf(`{"accounts": %q}`, files[i])}
	}
	first, _ := startNode(t, flags(0)...)
	second, _ := startNode(t, append(flags(1), "--join", first.mesh.Addr().String())...)
	awaitLinked(ctx, t, first, second)
	ann, err := account.New("ann", "secret", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, files[0], "\ufeff"+ann.String()+"\r\n")
	first.Reload()
	eventually(ctx, t, "the account at the other node", func() bool {
		f, err := account.Open(files[1], nil)
		return err == nil && f.Find("ann") != nil && f.Check("ann", "secret") != nil
	})
}
