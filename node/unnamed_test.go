package node

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// Without node names, a page still learns where it can fail over to, and CORS allows its origin there.
func TestUnnamedNodesAreOfferedByIPAddress(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	here, there := freeport.Get(t), freeport.Get(t)
	one := startUnnamedNode(t, "--secret-file", secret, "--turn", "off", "--http", here)
	two := startUnnamedNode(t, "--secret-file", secret, "--turn", "off", "--http", there, "--join", one.mesh.Addr().String())
	call := func(method, url, origin string) *http.Response {
		t.Helper()
		r := testhttp.Request(ctx, t, method, url, strings.NewReader(`{"trips":[]}`))
		r.Header.Set("Origin", origin)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	offeredAddress := func() string {
		response := call(http.MethodGet, "http://"+here+"/api/v1/nearest", "http://"+here)
		defer func() { _ = response.Body.Close() }()
		var got web.Nearest
		if err := json.NewDecoder(response.Body).Decode(&got); err != nil {
			t.Fatal(err)
		}
		for _, c := range got.Candidates {
			if c.Node == string(two.name) && c.URL == "" {
				return c.Address
			}
		}
		return ""
	}
	eventually(ctx, t, "the peer's address to be offered", func() bool { return offeredAddress() == "http://"+there })
	for origin, want := range map[string]int{"http://" + here: http.StatusNoContent, "http://127.0.0.2:1": http.StatusForbidden} {
		eventually(ctx, t, "the response to origin "+origin, func() bool {
			response := call(http.MethodPost, "http://"+there+"/api/v1/nearest", origin)
			_ = response.Body.Close()
			return response.StatusCode == want
		})
	}
}
