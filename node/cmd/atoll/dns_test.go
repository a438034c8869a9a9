package main

import (
	"bytes"
	"context"
	"encoding/json"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const testDomain = "meet.example"

// waitTimeout bounds the wait for an expected event on a busy machine.
const waitTimeout = time.Minute

// promisedTimeout returns the timeout for a duration that operators rely on. Only the long tier enforces it.
func promisedTimeout(d time.Duration) time.Duration {
	if !tier.Long() {
		return waitTimeout
	}
	return d
}

// process is a node that runs on an address of its own.
type process struct {
	ip     netip.Addr
	dns    netip.AddrPort
	admin  string
	mesh   string
	secret string // file
	cmd    *exec.Cmd
	log    syncBuffer
}

// syncBuffer collects the log of a running process.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (j *syncBuffer) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.b.Write(b)
}

func (j *syncBuffer) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.b.String()
}

// processes starts a cluster of n nodes on 127.0.0.2 and up. The later ones join through the first.
func processes(t *testing.T, n int, more ...string) []*process {
	t.Helper()
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	var all []*process
	for i := range n {
		ip := netip.AddrFrom4([4]byte{127, 0, 0, byte(2 + i)})
		p := &process{ip: ip, dns: netip.MustParseAddrPort(freeport.At(t, ip)), admin: freeport.Get(t), mesh: freeport.At(t, ip), secret: secret}
		args := []string{
			"run", "--http", freeport.At(t, ip), "--https", "off", "--turn", freeport.At(t, ip), "--admin", p.admin, "--media", freeport.At(t, ip), "--data", t.TempDir(), "--secret-file", secret,
			"--domain", testDomain, "--dns", p.dns.String(), "--mesh", p.mesh,
		}
		if i > 0 {
			args = append(args, "--join", all[0].mesh)
		}
		p.start(t, append(args, more...)...)
		all = append(all, p)
		waitFor(t, waitTimeout, "it serves DNS", func() bool { return len(p.answers(t)) > 0 })
	}
	return all
}

// start runs a process until the test ends.
func (p *process) start(t *testing.T, args ...string) {
	t.Helper()
	p.cmd = command(t, args...)
	p.cmd.Stderr = &p.log
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.cmd.Process.Kill()
		_ = p.cmd.Wait()
		if t.Failed() {
			t.Logf("log of %v:\n%s", p.ip, p.log.String())
		}
	})
}

// answers returns the addresses that a node gives for the domain, nil when it does not answer.
func (p *process) answers(t *testing.T) []netip.Addr {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	reply, err := dns.Query(ctx, "udp", p.dns, testDomain, zone.TypeA)
	if err != nil {
		return nil
	}
	return reply.Addresses
}

func waitFor(t *testing.T, d time.Duration, what string, holds func() bool) time.Duration {
	t.Helper()
	for start := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		took := time.Since(start)
		if holds() {
			return took
		}
		if took > d {
			t.Fatalf("%s: not within %v", what, d)
		}
	}
}

// This tests the zone's guarantee with three real processes.
func TestKilledNodeLeavesDNSAnswers(t *testing.T) {
	all := processes(t, 3)
	for i, p := range all {
		waitFor(t, waitTimeout, "node "+strconv.Itoa(i)+" gives all three", func() bool { return len(p.answers(t)) == 3 })
	}
	victim := all[1]
	if err := victim.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = victim.cmd.Wait()
	for _, p := range []*process{all[0], all[2]} {
		took := waitFor(t, promisedTimeout(5*time.Second), "the killed node is in no answer", func() bool {
			got := p.answers(t)
			return len(got) == 2 && !slices.Contains(got, victim.ip)
		})
		t.Logf("%v after %v", p.ip, took)
	}
	// A node that stops cleanly is removed immediately.
	if err := all[2].cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	took := waitFor(t, promisedTimeout(4*time.Second), "the stopped node is in no answer", func() bool { return slices.Equal(all[0].answers(t), []netip.Addr{all[0].ip}) })
	t.Logf("stopped: after %v", took)
}

func TestReachabilityIsLoggedPerPort(t *testing.T) {
	for _, p := range processes(t, 2) {
		want := []string{"http TCP", "media UDP", "turn UDP", "turn TCP", "dns UDP", "dns TCP", "mesh TCP", "mesh UDP", "mesh links UDP"}
		lines := func() (found []string) {
			for line := range strings.Lines(p.log.String()) {
				if strings.Contains(line, "another node reaches this port") {
					_, rest, _ := strings.Cut(line, `"port":"`)
					name, _, _ := strings.Cut(rest, `"`)
					found = append(found, name)
				}
			}
			return found
		}
		waitFor(t, waitTimeout, "each port has its line", func() bool { return len(lines()) >= len(want) })
		if got := lines(); !slices.Equal(got, want) || strings.Contains(p.log.String(), "cannot reach this port") {
			t.Errorf("%q", got)
		}
	}
}

// TestDoctor queries one of two nodes whose only problem is that the domain is not delegated.
func TestDoctor(t *testing.T) {
	all := processes(t, 2)
	waitFor(t, waitTimeout, "they know each other", func() bool { return len(all[0].answers(t)) == 2 })
	var code int
	var out, errs string
	waitFor(t, waitTimeout, "heartbeats go both ways", func() bool {
		code, out, errs = atoll(t, "doctor", "--admin", all[0].admin)
		return strings.Contains(out, "ok    ports        mesh links")
	})
	if code != exitFailure || !strings.Contains(errs, "at least one check failed") {
		t.Errorf("code %d, err %q", code, errs)
	}
	for _, want := range []string{
		"ok    ports        media UDP 127.0.0.2:", "ok    clock        ", "warn  certificate  --https is off",
		"ok    dns          the node's DNS server answers over udp", "ok    dns          the node's DNS server answers over tcp", "warn  dns          DNS is on port",
		"fail  dns          ", "-> add to the parent zone", ".meet.example.",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("without %q:\n%s", want, out)
		}
	}
	t.Logf("\n%s", out)
	code, out, _ = atoll(t, "doctor", "--admin", all[0].admin, "--json")
	var report doctor.Report
	if err := json.Unmarshal([]byte(out), &report); code != exitFailure || err != nil || report.Status != doctor.Fail || len(report.Checks) < 10 {
		t.Errorf("code %d, %v, %s", code, err, out)
	}
}

// One joining node has no --domain, and another has a different one.
func TestJoiningNodeLearnsDomain(t *testing.T) {
	first := processes(t, 1)[0]
	ip := netip.MustParseAddr("127.0.0.9")
	joiner := &process{ip: ip, dns: netip.MustParseAddrPort(freeport.At(t, ip)), admin: freeport.Get(t)}
	args := func(more ...string) []string {
		return append([]string{
			"run", "--http", freeport.At(t, ip), "--https", "off", "--turn", "off", "--media", freeport.At(t, ip), "--mesh", freeport.At(t, ip), "--join", first.mesh,
			"--secret-file", first.secret, "--data", t.TempDir(),
		}, more...)
	}
	joiner.start(t, args("--admin", joiner.admin, "--dns", joiner.dns.String())...)
	waitFor(t, waitTimeout, "it answers for a domain that it was not told", func() bool { return len(joiner.answers(t)) == 2 })

	code, _, errs := atoll(t, args("--admin", freeport.Get(t), "--domain", "other.example")...)
	if code != exitFailure || errs != "atoll: --domain: other.example is not the cluster's domain; want meet.example\n" {
		t.Errorf("another domain: code %d, err %q", code, errs)
	}
}

// A node that has its settings, and whose seeds do not resolve, still serves, and logs that once.
func TestUnresolvableSeedIsLoggedOnce(t *testing.T) {
	first, ip := processes(t, 1)[0], netip.MustParseAddr("127.0.0.3")
	p := &process{ip: ip, dns: netip.MustParseAddrPort(freeport.At(t, ip))}
	args := []string{
		"run", "--http", freeport.At(t, ip), "--https", "off", "--turn", "off", "--admin", "off", "--media", freeport.At(t, ip), "--data", t.TempDir(),
		"--secret-file", first.secret, "--domain", testDomain, "--dns", p.dns.String(), "--mesh", freeport.At(t, ip), "--join",
	}
	p.start(t, append(args, first.mesh)...)
	waitFor(t, waitTimeout, "it has the settings", func() bool { return len(p.answers(t)) == 2 })
	for _, one := range []*process{first, p} {
		_ = one.cmd.Process.Kill()
		_ = one.cmd.Wait()
	}
	p.start(t, append(args, "nobody.invalid")...)
	waitFor(t, waitTimeout, "it says what it misses", func() bool { return strings.Contains(p.log.String(), `"seed":"nobody.invalid"`) })
	time.Sleep(3 * time.Second) // half a dozen tries
	if got := strings.Count(p.log.String(), `"seed":"nobody.invalid"`); got != 1 {
		t.Errorf("%d lines", got)
	}
	waitFor(t, waitTimeout, "it serves", func() bool { return len(p.answers(t)) == 1 })
}
