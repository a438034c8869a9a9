package node

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

// TestUnnamedNodesAreToldByAddress: where nodes have no names a page knows all the same where it could go on, and may.
func TestUnnamedNodesAreToldByAddress(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(identity.NewSecret().Reveal()), 0o600); err != nil {
		t.Fatal(err)
	}
	here, there := freeport.Get(t), freeport.Get(t)
	one := startPlain(t, "--secret-file", secret, "--turn", "off", "--http", here)
	two := startPlain(t, "--secret-file", secret, "--turn", "off", "--http", there, "--join", one.mesh.Addr().String())
	call := func(method, url, origin string) *http.Response {
		t.Helper()
		r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(`{"trips":[]}`))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Origin", origin)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	told := func() string {
		answer := call(http.MethodGet, "http://"+here+"/api/v1/nearest", "http://"+here)
		defer func() { _ = answer.Body.Close() }()
		var got web.Nearest
		if err := json.NewDecoder(answer.Body).Decode(&got); err != nil {
			t.Fatal(err)
		}
		for _, c := range got.Candidates {
			if c.Node == string(two.name) && c.URL == "" {
				return c.Address
			}
		}
		return ""
	}
	eventually(ctx, t, "the other node's address is told", func() bool { return told() == "http://"+there })
	for origin, want := range map[string]int{"http://" + here: http.StatusNoContent, "http://127.0.0.2:1": http.StatusForbidden} {
		eventually(ctx, t, "the answer to a page of "+origin, func() bool {
			answer := call(http.MethodPost, "http://"+there+"/api/v1/nearest", origin)
			_ = answer.Body.Close()
			return answer.StatusCode == want
		})
	}
}
