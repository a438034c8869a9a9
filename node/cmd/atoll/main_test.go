package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// TestMain lets the test binary be the command: exit codes, signals and the environment are then the real ones.
func TestMain(m *testing.M) {
	if os.Getenv("TEST_AS_COMMAND") != "" {
		// The working directory replaces the root, so that no test touches an installed service.
		serviceUser, unitSettingsFile, defaultAccounts = "", "."+unitSettingsFile, "."+defaultAccounts
		unitSecretFile = "." + unitSecretFile
		// Names resolve only by /etc/hosts, so that no test queries this machine's DNS server.
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, errors.New("no dns server in tests")
		}}
		main()
	}
	os.Exit(m.Run())
}

// command returns atoll with arguments, in an environment with nothing but a home folder.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0], args...)
	c.Env = []string{"TEST_AS_COMMAND=1", "HOME=" + t.TempDir(), "XDG_STATE_HOME=" + t.TempDir()}
	c.Dir = t.TempDir()
	return c
}

// machine returns a folder with the given files, in which a command finds /etc/atoll and /var/lib/atoll.
func machine(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		testfile.WriteAll(t, path, text)
	}
	return root
}

// atollOn runs the command on a [machine], and returns the exit code and all output.
func atollOn(t *testing.T, root, input string, args []string, environ ...string) (int, string) {
	t.Helper()
	c := command(t, args...)
	c.Dir, c.Stdin, c.Env = root, strings.NewReader(input), append(c.Env, environ...)
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode(), string(out)
}

// atoll runs the command to completion.
func atoll(t *testing.T, args ...string) (code int, out, errs string) {
	t.Helper()
	c := command(t, args...)
	var stdout, stderr bytes.Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	if err := c.Run(); err != nil && c.ProcessState == nil {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode(), stdout.String(), stderr.String()
}

func TestCommandLine(t *testing.T) {
	cases := map[string]struct {
		args     []string
		code     int
		out, err string
	}{
		"nothing":            {nil, exitUsage, "", "atoll: "},
		"help":               {[]string{"--help"}, 0, "status", ""},
		"help of run":        {[]string{"run", "--help"}, 0, "--tls-cert FILE", ""},
		"help of check":      {[]string{"check", "-h"}, 0, "--tls-cert FILE", ""},
		"help of status":     {[]string{"status", "--help"}, 0, "127.0.0.1:9090", ""},
		"no such command":    {[]string{"fly"}, exitUsage, "", "fly"},
		"no such flag":       {[]string{"status", "--nope"}, exitUsage, "", "--nope"},
		"version":            {[]string{"version"}, 0, "atoll dev\n", ""},
		"--version":          {[]string{"--version"}, 0, "atoll dev\n", ""},
		"-v":                 {[]string{"-v"}, 0, "atoll dev\n", ""},
		"help in words":      {[]string{"help"}, 0, "status", ""},
		"help of one":        {[]string{"help", "run"}, 0, "--tls-cert FILE", ""},
		"a bare number":      {[]string{"drain", "--deadline", "5"}, exitUsage, "", "5: want a unit, such as 5s"},
		"no duration":        {[]string{"drain", "--deadline=soon"}, exitUsage, "", "\"soon\" is not a duration; want one such as 90s or 2m"},
		"notices":            {[]string{"version", "--notices"}, 0, country.Attribution, ""},
		"client notices":     {[]string{"version", "--notices"}, 0, "RNNoise", ""},
		"drain of nobody":    {[]string{"drain", "--admin", "127.0.0.1:1", "--deadline", "5s"}, exitFailure, "", "atoll: no node answers at 127.0.0.1:1: "},
		"doctor of nobody":   {[]string{"doctor", "--admin", "127.0.0.1:1"}, exitFailure, "", "atoll: no node answers at 127.0.0.1:1: dial tcp 127.0.0.1:1: connect: connection refused; check that it runs, and that this is its --admin"},
		"doctor, bad flag":   {[]string{"doctor", "--nope"}, exitUsage, "", "--nope"},
		"check":              {[]string{"check"}, 0, "the configuration is valid\n", ""},
		"check warns":        {[]string{"check", "--admin", ":9090"}, 0, "see the warnings", "atoll: warning: --admin: :9090 can be reached"},
		"check of bad flags": {[]string{"check", "--http", "x", "--nope"}, exitUsage, "", "atoll: --nope: unknown flag; want one of `atoll run --help`\natoll: --http: \"x\" is not a valid address; want host:port, :port or off\n"},
		"run with bad flags": {[]string{"run", "--http", "x", "--log=loud"}, exitUsage, "", "atoll: --http: \"x\" is not a valid address; want host:port, :port or off\natoll: --log: \"loud\" is not a log level; want debug, info, warn or error\n"},
		"run, port twice":    {[]string{"run", "--xmpp=:8080"}, exitUsage, "", "atoll: --xmpp: :8080 is already used by --http; want another port\n"},
		"status of nobody":   {[]string{"status", "--admin", "127.0.0.1:1"}, exitFailure, "", "atoll: no node answers at 127.0.0.1:1: "},
		"status of nowhere":  {[]string{"status", "--admin", "off"}, exitFailure, "", "not an address to connect to"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			code, out, err := atoll(t, c.args...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(err, c.err) {
				t.Errorf("code %d, out %q, err %q; want %d, %q, %q", code, out, err, c.code, c.out, c.err)
			}
			if c.err == "" && err != "" {
				t.Errorf("err %q", err)
			}
		})
	}
}

func TestCheckNamesFileAndLine(t *testing.T) {
	file := testfile.Temp(t, "atoll.yaml", "http: x\nnope: 1\n")
	code, _, errs := atoll(t, "check", "--config", file)
	want := "atoll: atoll.yaml:2: unknown setting \"nope\"; want the name of a flag without its --\natoll: atoll.yaml:1: http: \"x\" is not a valid address; want host:port, :port or off\n"
	if code != exitFailure || errs != want {
		t.Errorf("code %d, err %q; want %q", code, errs, want)
	}
	garbage := testfile.Temp(t, "x.pem", "x")
	if code, _, errs := atoll(t, "check", "--https", ":8443", "--tls-cert", garbage, "--tls-key", garbage); code != exitFailure || !strings.Contains(errs, "atoll: --tls-cert: certificate "+garbage) {
		t.Errorf("code %d, err %q", code, errs)
	}
}

// The systemd unit in deploy/ passes the secret only to the service.
func TestCheckOfServiceSettings(t *testing.T) {
	file := testfile.Temp(t, "atoll.yaml", "region: EU\njoin: [198.51.100.7]\n")
	code, out, errs := atoll(t, "check", "--config", file)
	if code != 0 || out != "the configuration is valid\n" || !strings.HasPrefix(errs, "atoll: note: atoll.yaml:2: join: no secret is given here") {
		t.Errorf("code %d, out %q, err %q", code, out, errs)
	}
	code, out, _ = atoll(t, "check", "--print", "--config", file)
	if code != 0 || !strings.Contains(out, "\nregion: eu ") || !strings.HasSuffix(out, "\n# the configuration is valid\n") {
		t.Errorf("code %d, out %q", code, out)
	}
	if code, _, _ := atoll(t, "run", "--config", file); code != exitFailure {
		t.Errorf("run without a secret: code %d", code)
	}
}

func TestCheckRefusesWhatBrowsersRefuse(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	pair := server.TLS.Certificates[0] // for example.com
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "both.pem")
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	testfile.Write(t, file, both)
	if code, out, errs := atoll(t, "check", "--domain", "example.com", "--tls-cert", file, "--tls-key", file); code != 0 || errs != "" {
		t.Errorf("code %d, out %q, err %q", code, out, errs)
	}
	code, out, errs := atoll(t, "check", "--domain", "example.org", "--tls-cert", file, "--tls-key", file)
	if code != exitFailure || out != "" || !strings.HasPrefix(errs, "atoll: --tls-cert: clients refuse "+file+": it is for other names: example.com") {
		t.Errorf("code %d, out %q, err %q", code, out, errs)
	}
}

func TestSecretIsValid(t *testing.T) {
	code, out, _ := atoll(t, "secret")
	if _, err := identity.ParseSecret(out); code != 0 || err != nil || strings.Count(out, "\n") != 1 {
		t.Errorf("code %d, %v", code, err)
	}
}

// fakeAdmin serves responses by path until the test ends, and returns its address.
func fakeAdmin(t *testing.T, answers map[string]string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, answers[r.URL.Path])
	}))
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestStatus(t *testing.T) {
	answers := map[string]string{
		"/api/v1/cluster": `{"self":"ubiig7mfa4","members":[{"name":"ubiig7mfa4","region":"","state":"alive","address":"192.0.2.7:7946","version":"v1"}],"links":[{"to":"abcdefghij","up":true,"rtt_ms":12.34,"loss":0.015},{"to":"klmnopqrst","up":true,"rtt_ms":99,"carrier":{"estimate_bps":1000000,"loss_before_repair":0.02,"loss_after_repair":0.001,"shed_layers":9,"shed_sources":1,"shed_bps":8500000}}]}`,
		"/api/v1/rooms":   `{"rooms":[{"name":"demo\u001b[2J@conference.localhost","nodes":["ubiig7mfa4"],"participants":[{"id":"478dfae7","node":"ubiig7mfa4"}],"sources":[]}]}`,
	}
	address := fakeAdmin(t, answers)

	code, out, errs := atoll(t, "status", "--admin", address)
	want := `0 participants and 1 room at this node

NODE                   REGION  STATE  VERSION  ADDRESS
ubiig7mfa4 (this one)  -       alive  v1       192.0.2.7

LINK TO     RTT      LOSS   AFTER REPAIR  ESTIMATE    SHED
abcdefghij  12.3 ms  1.5 %  -             -           -
klmnopqrst  99.0 ms  2.0 %  0.1 %         1.0 Mbit/s  8.5 Mbit/s: 9 layers, 1 source

ROOM                           PARTICIPANTS  SOURCES  NODES
demo?[2J@conference.localhost  1             0        ubiig7mfa4
`
	if code != 0 || errs != "" {
		t.Errorf("code %d, err %q", code, errs)
	}
	if diff := cmp.Diff(want, out); diff != "" {
		t.Error(diff)
	}

	code, out, _ = atoll(t, "status", "--admin", address, "--json")
	var got struct {
		Cluster struct{ Self string }
		Rooms   []struct{ Name string }
	}
	if err := json.Unmarshal([]byte(out), &got); code != 0 || err != nil || got.Cluster.Self != "ubiig7mfa4" || len(got.Rooms) != 1 {
		t.Errorf("code %d, %v, %+v", code, err, got)
	}

	other := fakeAdmin(t, map[string]string{"/api/v1/cluster": answers["/api/v1/cluster"], "/api/v1/rooms": "<html>"})
	if code, _, errs := atoll(t, "status", "--admin", other); code != exitFailure || !strings.Contains(errs, "the response is not from an Atoll node") {
		t.Errorf("code %d, err %q", code, errs)
	}
}

func TestWildcardAdminUsesLoopback(t *testing.T) {
	for text, want := range map[string]string{":9090": "http://127.0.0.1:9090", "0.0.0.0:1": "http://127.0.0.1:1", "[::]:1": "http://[::1]:1", "10.0.0.1:1": "http://10.0.0.1:1"} {
		client, err := adminFlags{Admin: text}.client(streams{})
		if got := client.baseURL(); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestURLsToOpen(t *testing.T) {
	cases := map[string]struct {
		args []string
		want []string
	}{
		"defaults":        {nil, []string{"http://localhost:8080/"}},
		"a domain":        {[]string{"--domain", "meet.example.org"}, []string{"http://localhost:8080/", "https://meet.example.org/"}},
		"other ports":     {[]string{"--http", ":80", "--https", ":8443"}, []string{"http://localhost/", "https://localhost:8443/"}},
		"addresses":       {[]string{"--http", "192.0.2.1:80", "--https", "[2001:db8::1]:443"}, []string{"http://192.0.2.1/", "https://[2001:db8::1]/"}},
		"everywhere":      {[]string{"--http", "0.0.0.0:8080", "--https", "[::]:8443"}, []string{"http://localhost:8080/", "https://localhost:8443/"}},
		"off, and chosen": {[]string{"--http", "off", "--https", ":0"}, nil},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			cfg, err := config.Load(c.args, []string{"HOME=/home/op"})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, urls(cfg)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestRunServesAndStops(t *testing.T) {
	httpAt, adminAt := freeport.Get(t), freeport.Get(t)
	c := command(t, "run", "--http", httpAt, "--admin", adminAt, "--mesh", "127.0.0.1:0", "--turn", "127.0.0.1:0", "--media", freeport.Get(t), "--data", t.TempDir())
	var log bytes.Buffer
	c.Stderr = &log
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "open http://"+httpAt+"/\n" {
		_ = c.Process.Kill()
		_ = c.Wait()
		t.Fatalf("first line %q, %v; log %s", line, err, log.String())
	}
	for _, url := range []string{"http://" + httpAt + "/about/health", "http://" + adminAt + "/about/health"} {
		response, err := http.Get(url)
		if err != nil {
			t.Error(err)
			continue
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", url, response.Status)
		}
	}
	if code, out, errs := atoll(t, "status", "--admin", adminAt); code != 0 || !strings.Contains(out, "(this one)") || !strings.Contains(out, "0 rooms") {
		t.Errorf("status: code %d, %q, %q", code, out, errs)
	}
	if err := c.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := c.Wait(); err != nil {
		t.Errorf("end: %v; log %s", err, log.String())
	}
	for _, line := range strings.Split(strings.TrimSpace(log.String()), "\n") {
		if !json.Valid([]byte(line)) {
			t.Errorf("a log line that is no JSON: %q", line)
		}
	}
}

func TestRunReportsAllStartupErrors(t *testing.T) {
	taken := testconn.Listen(t)
	media := testconn.ListenUDP(t)
	inTheWay := testfile.Temp(t, "file", "")
	code, _, errs := atoll(t, "run", "--http", taken.Addr().String(), "--admin", freeport.Get(t), "--mesh", "127.0.0.1:0", "--turn", "127.0.0.1:0", "--media", media.LocalAddr().String(), "--data", inTheWay)
	if code != exitFailure {
		t.Errorf("code %d", code)
	}
	for _, want := range []string{"--http: ", "--media: ", "--data: "} {
		if strings.Count(errs, "atoll: "+want) != 1 {
			t.Errorf("err %q, want one line for %s", errs, want)
		}
	}
}
