package main

import (
	"bufio"
	"bytes"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// loopbackNode is the command line of a node that needs no fixed port.
func loopbackNode(t *testing.T, more ...string) []string {
	t.Helper()
	return append([]string{"run", "--http", freeport.Get(t), "--mesh", "off", "--turn", "off", "--media", "127.0.0.1:0", "--data", t.TempDir()}, more...)
}

// serveOn runs a node on a [machine] until kill is called or the test ends.
func serveOn(t *testing.T, root string, args ...string) (kill func()) {
	t.Helper()
	c := command(t, loopbackNode(t, args...)...)
	var log bytes.Buffer
	c.Dir, c.Stderr = root, &log
	out, err := c.StdoutPipe()
	if err = errors.Join(err, c.Start()); err != nil {
		t.Fatal(err)
	}
	kill = func() { _, _ = c.Process.Kill(), c.Wait() }
	t.Cleanup(kill)
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		kill()
		t.Fatalf("the node does not start: %s", &log)
	}
	return kill
}

// expectOn runs a command on a [machine], and checks its exit code and a part of its output.
func expectOn(t *testing.T, root string, code int, want string, args ...string) {
	t.Helper()
	if got, out := atollOn(t, root, "", args); got != code || !strings.Contains(out, want) {
		t.Errorf("%q: code %d, %q; want %d, %q", args, got, out, code, want)
	}
}

func getAs(t *testing.T, host, url string) (status int, body string) {
	t.Helper()
	request := testhttp.Request(t.Context(), t, http.MethodGet, url, nil)
	request.Host = host
	response, text := testhttp.Fetch(t, (&http.Transport{DisableKeepAlives: true}).RoundTrip, request)
	return response.StatusCode, text
}

func TestAdminSocket(t *testing.T) {
	root := machine(t, map[string]string{unitSettingsFile: "admin: unix:admin.sock\n", "precious": "x"})
	serveOn(t, root, "--config", "."+unitSettingsFile)()
	if info, err := os.Stat(filepath.Join(root, "admin.sock")); err != nil || info.Mode() != fs.ModeSocket|0o600 {
		t.Fatalf("the socket after a crash: %v, %v", info, err)
	}
	serveOn(t, root, "--admin", "./admin.sock")
	expectOn(t, root, exitFailure, "--admin: another process listens on admin.sock", loopbackNode(t, "--admin", "./admin.sock")...)
	expectOn(t, root, exitFailure, "--admin: precious exists and is not a socket", loopbackNode(t, "--admin", "./precious")...)
	expectOn(t, root, 0, "(this one)", "status")
	expectOn(t, root, 0, "no other clock", "doctor")
	expectOn(t, root, 0, "[]", "recordings", "list", "--json")
	expectOn(t, root, 0, "drained", "drain")
}

func TestAdminAddressSources(t *testing.T) {
	root := machine(t, map[string]string{"good": "admin: /file\nregoin: eu\n", "other": "admin: /other\n", "silent": "region: eu\n", "broken": "a: [\n"})
	t.Chdir(root)
	for _, c := range []struct {
		flags          adminFlags
		variable, file string
		want           string
	}{
		{adminFlags{Admin: "/flag"}, "/env", "good", "unix:/flag"},
		{adminFlags{}, "unix:///env", "good", "unix:/env"},
		{adminFlags{}, "", "good", "unix:/file"},
		{adminFlags{Config: "other"}, "", "good", "unix:/other"},
		{adminFlags{}, "", "silent", "127.0.0.1:9090"},
		{adminFlags{}, "", "broken", "atoll: warning: trying 127.0.0.1:9090"},
		{adminFlags{Config: "broken"}, "", "good", "broken:1: invalid YAML"},
		{adminFlags{Admin: "/" + strings.Repeat("x", 107)}, "", "good", "--admin: the path of the socket has 108 bytes; want at most 10"},
		{adminFlags{Admin: "unix:@a"}, "", "good", `--admin: "unix:@a" is an abstract socket`},
		{adminFlags{Admin: "unix:"}, "", "good", `--admin: "" is not a valid path`},
		{adminFlags{Admin: "9090"}, "", "good", `--admin: "9090" is not a valid address; want host:port, :port, unix:PATH or off`},
	} {
		t.Setenv("ATOLL_ADMIN", c.variable)
		t.Setenv("ATOLL_CONFIG", c.file)
		var warnings strings.Builder
		addr, err := c.flags.address(&warnings)
		got := warnings.String() + addr.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestMetricsListener(t *testing.T) {
	at := freeport.Get(t)
	serveOn(t, t.TempDir(), "--admin", "off", "--metrics", at)
	for path, want := range map[string]string{"/metrics": "atoll_participants 0", "/about/health": "ok"} {
		if status, body := getAs(t, "node1.example.org", "http://"+at+path); status != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: %d %s", path, status, body)
		}
	}
	for _, path := range []string{"/", "/config.js", "/api/v1/rooms", "/api/v1/recordings", "/api/v1/drain", "/debug/pprof/", "/colibri/stats"} {
		if status, _ := getAs(t, "localhost", "http://"+at+path); status != http.StatusNotFound {
			t.Errorf("%s: %d", path, status)
		}
	}
}

func TestCmdlineHidesSecrets(t *testing.T) {
	at, secret := freeport.Get(t), identity.NewSecret().Reveal()
	serveOn(t, t.TempDir(), "--secret", secret, "--secret="+secret, "--admin", at)
	_, body := getAs(t, "localhost", "http://"+at+"/debug/pprof/cmdline")
	if !strings.HasSuffix(body, "--secret\x00REDACTED\x00--secret=REDACTED\x00--admin\x00"+at) {
		t.Errorf("%q", body)
	}
}
