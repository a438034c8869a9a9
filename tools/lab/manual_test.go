//go:build lab && long && linux

package lab_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// step is one shell block of a page and the machine that it is for.
type step struct{ where, text string }

const (
	here       = "here" // the machine with the repository
	everywhere = "each" // on all machines
)

var placed = regexp.MustCompile(`^On (eu|us|ap|each)\b`)

// steps returns the shell blocks of a page. The first words of the preceding paragraph name each block's machine.
func steps(t *testing.T, page string) (all []step) {
	t.Helper()
	paragraphs := strings.Split(page, "\n\n")
	for k, p := range paragraphs {
		commands, ok := strings.CutPrefix(p, "```sh\n")
		if !ok {
			continue
		}
		where := here
		if at := placed.FindStringSubmatch(paragraphs[k-1]); at != nil {
			where = at[1]
		} else if !strings.HasPrefix(paragraphs[k-1], "In a clone of this repository") {
			t.Fatalf("on which machine? %q", paragraphs[k-1])
		}
		all = append(all, step{where, strings.TrimSuffix(commands, "```")})
	}
	if len(all) != 5 {
		t.Fatalf("%d steps: %q", len(all), all)
	}
	return all
}

// addresses are those that the page uses.
var addresses = map[string]string{"eu": "192.0.2.7", "us": "198.51.100.7", "ap": "203.0.113.7"}

// fakeSCP replaces scp, because the lab's hosts run no sshd. It copies files into the folder of the addressed machine.
const fakeSCP = `#!/bin/sh
set -eu
for last; do :; done
case $last in %s*) echo "scp: no such machine: $last" >&2; exit 1;; esac
while [ $# -gt 1 ]; do cp -p "$1" "$folder"; shift; done
`

// TestThreeRegionsOfTheManual runs the page's commands verbatim, except for the certificate authority, on three
// machines with the page's addresses. Two people, near eu and near ap, must then meet by the domain's name. One node's
// metrics must pass promtool.
func TestThreeRegionsOfTheManual(t *testing.T) {
	text, err := os.ReadFile("../../deploy/docs/install/three-regions.md")
	if err != nil {
		t.Fatal(err)
	}
	manual := string(text)
	topology := lab.Mesh()
	for k, r := range topology.Regions {
		topology.Regions[k].Addr = netip.MustParseAddr(addresses[r.Name])
	}
	l := lab.New(t, topology.WithHomes(2*ms))
	hosts, homes := map[string]*lab.Namespace{}, map[string]*lab.Namespace{}
	for region := range addresses {
		hosts[region], homes[region] = l.Node(region), l.Client(lab.Home(region))
	}
	folder := func(region string) string { return l.Folder("machine-" + region) }
	for region, home := range homes {
		serveDNS(t, home, newDelegatingResolver(t, manual, home, addresses[region]))
		resolve(t, home, home)
	}
	for region, host := range hosts {
		resolve(t, host, homes[region])
	}
	url := startACME(t, hosts, newDelegatingResolver(t, manual, homes["eu"], ""))
	todo := steps(t, strings.ReplaceAll(manual, "--acme letsencrypt", "--acme "+url))
	programs := toolsDir(t, l, folder)

	started := time.Now()
	for _, s := range todo {
		switch s.where {
		case here:
			if out, err := shell(t, nil, clone(t, l), programs, s.text); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		case everywhere:
			for region, host := range hosts {
				var out string
				if err := lab.Eventually(t.Context(), 30*time.Second, func(context.Context) (err error) {
					out, err = shell(t, host, folder(region), programs, s.text)
					return err
				}); err != nil {
					t.Errorf("on %s: %v", region, err)
				}
				t.Logf("on %s after %.1f s:\n%s", region, time.Since(started).Seconds(), out)
				for other := range addresses {
					if !regexp.MustCompile(`(?m)^\w{10}( \(this one\))? +` + other + ` +alive`).MatchString(out) {
						t.Errorf("on %s no node of %s is alive", region, other)
					}
				}
			}
		default:
			if _, err := hosts[s.where].Start("atoll", "sh", "-euc", "cd "+folder(s.where)+"\n"+s.text); err != nil {
				t.Fatal(err)
			}
			started := map[string]int{"eu": 1, "us": 2, "ap": 3}[s.where]
			if err := lab.Eventually(t.Context(), 20*time.Second, func(ctx context.Context) error {
				return checkJoined(ctx, hosts[s.where], s.where, started)
			}); err != nil {
				t.Fatalf("on %s: %v", s.where, err)
			}
		}
	}
	var talking sync.WaitGroup
	talking.Go(func() {
		checkCall(t, l, homes)
		t.Logf("two people see each other after %.1f s", time.Since(started).Seconds())
	})
	for region, host := range hosts {
		if err := lab.Eventually(t.Context(), time.Minute, func(context.Context) error {
			out, err := shell(t, host, folder(region), programs, "./atoll doctor")
			if err == nil && strings.Contains(out, "warn ") {
				err = errors.New(out)
			}
			return err
		}); err != nil {
			t.Errorf("the doctor on %s: %v", region, err)
		}
	}
	t.Logf("the doctor finds nothing wrong, and browsers accept the certificate, after %.1f s", time.Since(started).Seconds())
	talking.Wait()
	var status struct{ Rooms []lab.RoomStatus }
	if body, err := hosts["eu"].Get(t.Context(), "http://127.0.0.1:9090/api/v1/rooms"); err != nil || json.Unmarshal(body, &status) != nil {
		t.Fatalf("%v: %s", err, body)
	}
	if len(status.Rooms) != 1 || len(status.Rooms[0].Participants) != 2 || status.Rooms[0].Participants[0].Node == status.Rooms[0].Participants[1].Node {
		t.Errorf("want two people at two nodes: %+v", status)
	}

	exposition, err := hosts["us"].Get(t.Context(), "http://127.0.0.1:9090/metrics")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(exposition, []byte("\natoll_link_up{")) {
		t.Error("no links among the metrics")
	}
	if out := runTool(t, ".", string(exposition), "promtool", "check", "metrics"); strings.TrimSpace(out) != "" {
		t.Errorf("promtool check metrics: %s", out)
	}
}

// checkCall has two people open the page's link from their homes, and waits until they see each other.
func checkCall(t *testing.T, l *lab.Lab, homes map[string]*lab.Namespace) {
	t.Helper()
	var talking sync.WaitGroup
	for k, region := range []string{"eu", "ap"} {
		talking.Go(func() {
			b, err := l.Browser(homes[region], lab.BrowserOptions{Media: lab.Media{Participant: uint8(k + 1)}, Window: lab.Window{Width: 800, Height: 600}})
			if err != nil {
				t.Error(err)
				return
			}
			page, err := b.Open("https://" + zoneName + "/demo")
			if err == nil {
				err = page.Click("[data-testid=join]")
			}
			if err == nil {
				err = page.WaitVideos(1, 30*time.Second)
			}
			if err != nil {
				t.Errorf("near %s: %v", region, err)
			}
		})
	}
	talking.Wait()
}

// toolsDir returns a folder with stand-ins for programs that a reader has and this machine lacks.
func toolsDir(t *testing.T, l *lab.Lab, folder func(string) string) (programs string) {
	t.Helper()
	var cases strings.Builder
	for region, a := range addresses {
		fmt.Fprintf(&cases, "root@%s:) folder=%s/;; ", a, folder(region))
	}
	programs = l.Folder("programs")
	if err := os.WriteFile(filepath.Join(programs, "scp"), fmt.Appendf(nil, fakeSCP, cases.String()), 0o700); err != nil {
		t.Fatal(err)
	}
	// kdig accepts dig's arguments.
	if kdig, err := exec.LookPath("kdig"); err != nil {
		t.Fatal(err)
	} else if err := os.Symlink(kdig, filepath.Join(programs, "dig")); err != nil {
		t.Fatal(err)
	}
	return programs
}

// clone returns a copy of the repository, so that build output stays out of the real one.
func clone(t *testing.T, l *lab.Lab) string {
	t.Helper()
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(repository)
	if err != nil {
		t.Fatal(err)
	}
	at := l.Folder("repository")
	for _, entry := range entries {
		if err := os.Symlink(filepath.Join(repository, entry.Name()), filepath.Join(at, entry.Name())); err != nil {
			t.Fatal(err)
		}
	}
	return at
}

// shell runs a block of commands on a host, or locally, and returns its output.
func shell(t *testing.T, host *lab.Namespace, folder, programs, text string) (string, error) {
	t.Helper()
	argv := []string{"sh", "-euc", text}
	if host != nil {
		argv = append([]string{"ip", "netns", "exec", host.Name}, argv...)
	}
	c := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	c.Dir, c.Env = folder, append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
	out, err := c.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return string(out), err
}

// checkJoined returns an error unless a node reports its region and want live members, including itself, one per region and all linked.
func checkJoined(ctx context.Context, host *lab.Namespace, region string, want int) error {
	body, err := host.Get(ctx, "http://127.0.0.1:9090/api/v1/cluster")
	if err != nil {
		return err
	}
	var status lab.ClusterStatus
	if err := json.Unmarshal(body, &status); err != nil {
		return err
	}
	alive := map[string]bool{}
	for _, m := range status.Members {
		if m.State == "alive" {
			alive[m.Region] = true
		}
		if m.Self && m.Region != region {
			return fmt.Errorf("the node reports region %q", m.Region)
		}
	}
	up := 0
	for _, l := range status.Links {
		if l.Up {
			up++
		}
	}
	if len(alive) != want || len(status.Members) != want || up != want-1 {
		return fmt.Errorf("%d members, alive in %v, %d links are up; want %d", len(status.Members), alive, up, want)
	}
	return nil
}
