//go:build lab && linux

package clusterrules_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load"
)

const (
	domain = "meet.example.org"
	// timeout bounds every wait for something that must happen.
	timeout = 30 * time.Second
)

var current = cmp.Or(os.Getenv("ATOLL_LAB_BINARY"), "../../../bin/atoll")

// TestMain moves to new namespaces, so that the nodes' lookups of their domain reach nobody, and their certificates do
// not name this machine.
func TestMain(m *testing.M) {
	if os.Getenv("TEST_ISOLATED") != "" {
		os.Exit(m.Run())
	}
	runtime.LockOSThread() // for Pdeathsig
	const prepare = `ip link set lo up && hostname localhost && exec "$@"`
	c := exec.CommandContext(context.Background(), "sh", append([]string{"-c", prepare, "sh"}, os.Args...)...)
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), "TEST_ISOLATED=1"), os.Stdout, os.Stderr
	const namespaces = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: namespaces, Pdeathsig: syscall.SIGKILL}
	if err := c.Run(); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "run the tests in a namespace:", err)
		os.Exit(1)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, check func() error) {
	t.Helper()
	must(t, lab.Eventually(t.Context(), timeout, func(context.Context) error { return check() }))
}

// node is one machine: a folder, addresses, and the process that runs there.
type node struct {
	t                                    *testing.T
	region, folder, program              string
	ip                                   netip.Addr
	http, https, media, mesh, admin, dns string
	flags                                []string // besides its addresses
	process                              *load.Process
}

var machines atomic.Uint32

func newNode(t *testing.T, region string) *node {
	t.Helper()
	return newNodeAt(t, region, netip.AddrFrom4([4]byte{127, 0, 1, byte(1 + machines.Add(1)%250)}))
}

func newNodeAt(t *testing.T, region string, ip netip.Addr) *node {
	t.Helper()
	n := &node{t: t, region: region, folder: t.TempDir(), program: current, ip: ip}
	for _, addr := range []*string{&n.http, &n.https, &n.media, &n.admin, &n.dns} {
		*addr = freeport.At(t, n.ip)
	}
	n.mesh = n.ip.String() + ":7946"
	t.Cleanup(func() {
		if t.Failed() && n.process != nil {
			t.Logf("log of %s:\n%s", region, n.process.Log())
		}
		n.signal(syscall.SIGKILL)
	})
	return n
}

// newNodes returns machines with one secret. All but the first join the first.
func newNodes(t *testing.T, regions ...string) (nodes []*node) {
	t.Helper()
	secret := identity.NewSecret().Reveal()
	for i, region := range regions {
		n := newNode(t, region)
		n.flags = []string{"--secret-file", n.write("secret", secret)}
		if i > 0 {
			n.flags = append(n.flags, "--join", nodes[0].mesh)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func (n *node) path(name string) string { return filepath.Join(n.folder, name) }

func (n *node) write(name, text string) (path string) {
	n.t.Helper()
	must(n.t, os.WriteFile(n.path(name), []byte(text), 0o600))
	return n.path(name)
}

func (n *node) read(name string) string {
	n.t.Helper()
	text, err := os.ReadFile(n.path(name))
	must(n.t, err)
	return string(text)
}

// spawn starts the process, with the machine's atoll.yaml if it has one.
func (n *node) spawn() {
	n.t.Helper()
	argv := append([]string{
		n.program, "run", "--data", n.path("data"), "--region", n.region, "--turn", "off",
		"--http", n.http, "--https", n.https, "--media", n.media, "--mesh", n.mesh, "--admin", n.admin, "--dns", n.dns,
	}, n.flags...)
	if n.ip.IsValid() {
		argv = append(argv, "--advertise", n.ip.String())
	}
	_, err := os.Stat(n.path("atoll.yaml"))
	if err == nil {
		argv = append(argv, "--config", n.path("atoll.yaml"))
	}
	n.process, err = load.Spawn(n.region, nil, argv...)
	must(n.t, err)
}

func (n *node) start() {
	n.t.Helper()
	n.spawn()
	n.await("/about/health", http.StatusOK)
}

// await polls closely, and returns the first response with a status. Before it, the node may answer only 503.
func (n *node) await(path string, status int) response {
	n.t.Helper()
	for deadline := time.After(timeout); ; {
		r, err := n.get(n.http + path)
		if r.status == status {
			return r
		} else if err == nil && r.status != http.StatusServiceUnavailable {
			n.t.Fatalf("%s answers %s with %d, want %d", n.region, path, r.status, status)
		}
		select {
		case <-n.process.Ended():
			n.t.Fatalf("%s has exited", n.region)
		case <-deadline:
			n.t.Fatalf("%s answers %s with %d, %v; want %d", n.region, path, r.status, err, status)
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// signal ends the process, if there is one.
func (n *node) signal(s syscall.Signal) {
	n.t.Helper()
	if n.process == nil {
		return
	}
	select {
	case <-n.process.Ended():
	default:
		_ = syscall.Kill(n.process.PID(), s) // it may have just ended
	}
	select {
	case <-n.process.Ended():
	case <-time.After(timeout):
		n.t.Fatalf("%s does not stop", n.region)
	}
}

func powerCut(nodes ...*node) {
	for _, n := range nodes {
		n.signal(syscall.SIGKILL)
	}
}

// atoll runs a command on the machine, and returns its standard output.
func (n *node) atoll(args ...string) string {
	n.t.Helper()
	c := exec.CommandContext(n.t.Context(), n.program, args...)
	var problems strings.Builder
	c.Env = []string{"ATOLL_ADMIN=" + n.admin, "ATOLL_DATA=" + n.path("data"), "ATOLL_CONFIG=" + os.DevNull}
	c.Stdin, c.Stderr = strings.NewReader(password+"\n"), &problems
	out, err := c.Output()
	if err != nil {
		n.t.Fatalf("%s: atoll %q: %v: %s%s", n.region, args, err, out, &problems)
	}
	return string(out)
}

type response struct {
	status int
	header http.Header
	body   string
}

func (n *node) get(target string) (response, error) {
	return n.request(http.MethodGet, target, "", "")
}

func (n *node) request(method, target, bearer, payload string) (response, error) {
	request, err := http.NewRequestWithContext(n.t.Context(), method, "http://"+target, strings.NewReader(payload))
	if err != nil {
		return response{}, err
	}
	if bearer != "" {
		request.Header.Set("Authorization", "Bearer "+bearer)
	}
	r, err := (&http.Transport{DisableKeepAlives: true, ResponseHeaderTimeout: timeout}).RoundTrip(request)
	if err != nil {
		return response{}, err
	}
	defer func() { _ = r.Body.Close() }()
	body, err := io.ReadAll(r.Body)
	return response{r.StatusCode, r.Header, string(body)}, err
}

// checkAnswer checks that the node's DNS server has a value among its records for the domain.
func (n *node) checkAnswer(kind uint16, value string) error {
	client := dns.Client{Timeout: 300 * time.Millisecond}
	reply, _, err := client.Exchange(new(dns.Msg).SetQuestion(domain+".", kind), n.dns)
	if err == nil && !slices.ContainsFunc(reply.Answer, func(r dns.RR) bool { return strings.HasSuffix(r.String(), value) }) {
		err = fmt.Errorf("%s answers without %s: %v", n.region, value, reply)
	}
	return err
}

// awaitCluster waits until all nodes see each other alive.
func awaitCluster(nodes ...*node) {
	for _, n := range nodes {
		n.t.Helper()
		eventually(n.t, func() error {
			r, err := n.get(n.admin + "/api/v1/cluster")
			if err == nil && strings.Count(r.body, `"state": "alive"`) != len(nodes) {
				err = fmt.Errorf("%s sees %s", n.region, r.body)
			}
			return err
		})
	}
}
