package node

import (
	"net/http"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// A portal's page sends a CORS preflight before and after its origin is allowed.
func TestOriginsChangeWhileTheNodeRuns(t *testing.T) {
	t.Parallel()
	n, socket := startNode(t, "--mesh", "off")
	preflight := func() int {
		r := testhttp.Request(t.Context(), t, http.MethodOptions, "http"+strings.TrimPrefix(socket, "ws"), nil)
		r.Header.Set("Origin", "https://portal.example")
		response, _ := testhttp.Fetch(t, http.DefaultClient.Do, r)
		return response.StatusCode
	}
	if got := preflight(); got != http.StatusForbidden {
		t.Errorf("before the origin is allowed: %d", got)
	}
	_, err := n.settings.Apply(settings.Request{Settings: "origins: https://portal.example"})
	if err != nil {
		t.Fatal(err)
	}
	if preflight() != http.StatusNoContent {
		t.Error("the portal is refused after its origin was allowed")
	}
}
