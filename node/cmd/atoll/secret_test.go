package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config/secret"
)

func TestSecretSteps(t *testing.T) {
	type ring = []identity.Secret
	old, next := identity.NewSecret(), identity.NewSecret()
	first, added, used, last := ring{old}, ring{old, next}, ring{next, old}, ring{next}
	for name, c := range map[string]struct {
		own, peer ring
		command   string
		want      ring // nil: it is refused
		text      string
	}{
		"add":                  {first, first, "add", added, "signs with OLD, accepts NEXT"},
		"add twice":            {added, first, "add", added, ""},
		"use":                  {added, added, "use NEXT", used, "signs with NEXT, accepts OLD"},
		"use too early":        {added, first, "use NEXT", nil, "node b lacks the secret NEXT"},
		"use and evict":        {added, first, "use NEXT --evict b", used, "cut off"},
		"use of no such":       {first, first, "use NEXT", nil, "has no secret NEXT"},
		"use of the secret":    {added, added, "use " + next.Reveal(), nil, "not a fingerprint"},
		"remove":               {used, used, "remove OLD", last, ""},
		"remove too early":     {used, added, "remove OLD --evict c", nil, "node b signs with the secret OLD"},
		"remove by force":      {used, added, "remove OLD --force", last, "cut off"},
		"remove, a peer down":  {used, nil, "remove OLD", last, "cut off"},
		"remove, a link down":  {used, ring{}, "remove OLD", nil, "node b has not reported its secrets"},
		"remove, b evicted":    {used, first, "remove OLD", last, "cut off"},
		"remove of the signer": {added, added, "remove OLD --force", nil, "signs"},
		"list":                 {used, first, "list", used, "alive  signs with OLD\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var text strings.Builder
			for _, s := range c.own {
				text.WriteString(s.Reveal() + "\n")
			}
			// The node is a packaged one, which sees the file only after a reload.
			root := machine(t, map[string]string{unitSecretFile: text.String(), "copy": text.String()})
			script := "#!/bin/sh\n[ \"$*\" = 'reload atoll' ] && /bin/cp ." + unitSecretFile + " copy\n"
			if err := os.WriteFile(filepath.Join(root, "systemctl"), []byte(script), 0o700); err != nil {
				t.Fatal(err)
			}
			state := "alive"
			if c.peer == nil {
				state = "dead"
			}
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				f, _ := secret.Read(filepath.Join(root, "copy"))
				_ = json.NewEncoder(w).Encode(admin.Cluster{
					Members: []admin.Member{{Name: "a", Self: true, Secrets: identity.Fingerprints(f.Secrets)}, {Name: "b", State: state, Secrets: identity.Fingerprints(c.peer)}},
					Links:   []admin.Link{{To: "b", Up: slices.Contains(c.peer, c.own[0])}},
					Here:    admin.LocalStatus{SecretFile: "/run/credentials/atoll.service/secret"},
				})
			}))
			defer node.Close()
			names := strings.NewReplacer("OLD", old.Fingerprint().String(), "NEXT", next.Fingerprint().String())
			code, out := atollOn(t, root, next.Reveal(), strings.Fields("secret "+names.Replace(c.command)), "PATH="+root, "ATOLL_ADMIN="+node.Listener.Addr().String())
			if (code == 0) != (c.want != nil) || !strings.Contains(out, names.Replace(c.text)) || strings.Contains(out, "atoll1-") {
				t.Errorf("code %d: %s", code, out)
			}
			if c.want == nil {
				c.want = c.own
			}
			if f, err := secret.Read(root + unitSecretFile); err != nil || !slices.Equal(f.Secrets, c.want) {
				t.Errorf("the file has %v (%v)", identity.Fingerprints(f.Secrets), err)
			}
		})
	}
}
