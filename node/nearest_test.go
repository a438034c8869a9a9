package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// A region or location that is not configured comes from the GeoIP entry of the public address.
func TestLocationDefaultsToGeoIP(t *testing.T) {
	for name, c := range map[string]struct {
		flags  []string
		region string
		lat    float64
		known  bool
	}{
		"nothing given":        {[]string{"--advertise", "141.20.1.1"}, "de", 52.5, true},
		"IPv6":                 {[]string{"--advertise", "2001:268::1"}, "jp", 35.65, true},
		"first public address": {[]string{"--advertise", "10.0.0.1,141.20.1.1"}, "de", 52.5, true},
		"region given":         {[]string{"--advertise", "141.20.1.1", "--region", "eu"}, "eu", 52.5, true},
		"both given":           {[]string{"--advertise", "141.20.1.1", "--region", "eu", "--location", "1,2"}, "eu", 1, true},
		"no public address":    {[]string{"--advertise", "10.0.0.1"}, "", 0, false},
		"loopback":             {nil, "", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			n, _ := startNode(t, c.flags...)
			self := n.placement.Nodes()[0]
			if self.Region != c.region || self.Located != c.known || self.Location.Lat < c.lat-0.1 || self.Location.Lat > c.lat+0.1 {
				t.Errorf("%+v, want %q and %v", self, c.region, c.lat)
			}
		})
	}
}

// The nearer of two nodes is offered first, and a measured RTT takes precedence over GeoIP.
func TestNearestOfTwo(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	eu, socket := startNode(t, "--secret-file", secret, "--region", "eu", "--location", "50,9", "--node-url", "http://eu.example:1")
	us, _ := startNode(t, "--secret-file", secret, "--region", "us", "--location", "39,-77", "--node-url", "http://us.example:2", "--join", eu.mesh.Addr().String())
	api := strings.NewReplacer("ws://", "http://", "/xmpp-websocket", "/api/v1/nearest").Replace(socket)
	ask := func(client string) web.Nearest {
		t.Helper()
		r := testhttp.Request(ctx, t, http.MethodGet, api, nil)
		r.Header.Set("X-Forwarded-For", client)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }()
		var got web.Nearest
		if err := json.NewDecoder(response.Body).Decode(&got); err != nil {
			t.Fatal(err)
		}
		return got
	}
	const berlin, boston = "141.20.1.1", "18.9.22.69"
	eventually(ctx, t, "both to be alive", func() bool { // polling the API would hit its rate limit
		return eu.countAlive() == 2
	})
	eventually(ctx, t, "both are candidates", func() bool { return len(ask(berlin).Candidates) == 2 })
	first := func(client string) web.Candidate { return ask(client).Candidates[0] }
	if got := first(berlin); got != (web.Candidate{Node: string(eu.name), Region: "eu", URL: "http://eu.example:1"}) {
		t.Errorf("the first for Berlin is %+v", got)
	}
	if got := first(boston); got != (web.Candidate{Node: string(us.name), Region: "us", URL: "http://us.example:2"}) {
		t.Errorf("the first for Boston is %+v", got)
	}

	// The page at the other node has measured that Boston is near the node in Europe.
	r := testhttp.Request(ctx, t, http.MethodPost, api, strings.NewReader(`{"trips":[{"node":"`+string(eu.name)+`","rtt_ms":5}]}`))
	r.Header.Set("Origin", "http://us.example:2")
	r.Header.Set("X-Forwarded-For", boston)
	response, _ := testhttp.Fetch(t, http.DefaultClient.Do, r)
	if response.StatusCode != http.StatusNoContent {
		t.Errorf("the report is answered with %s", response.Status)
	}
	if got := first(boston); got.Node != string(eu.name) {
		t.Errorf("the first for Boston, measured, is %+v", got)
	}
}

func TestInvalidGeoIPFileFailsTheStart(t *testing.T) {
	path := testfile.Temp(t, "table.mmdb", "no table")
	cfg, err := config.Load([]string{
		"--geoip", path, "--data", t.TempDir(), "--http", "127.0.0.1:0", "--media", "127.0.0.1:0", "--mesh", "off", "--admin", "off", "--turn", "off",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	n, err := Start(cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		t.Fatal("the node started", n)
	}
	if want := "--geoip: read " + path + ": not an mmdb file"; !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}
