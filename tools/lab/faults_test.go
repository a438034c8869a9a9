//go:build lab && long && linux

package lab_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// fault is something that is wrong with a node, and what its doctor has to say of it.
type fault struct {
	name  string
	at    *patient
	plant func()
	lift  func()
	// cause and remedy are what one line of the report has to say; alternatives are divided by |.
	cause, remedy []string
	// beside are the areas in which more may be wrong: what one fault entails.
	beside string
}

// TestDoctorNamesFaults plants faults in clusters of two and three nodes. Those of one cluster come one after the other.
func TestDoctorNamesFaults(t *testing.T) {
	c := newClinic(t, lab.Topology{Regions: []lab.Region{
		{Name: "walls", Nodes: 2},
		{Name: "told", Nodes: 3},
		{Name: "moved", Nodes: 3, NAT: true},
		{Name: "proxy", Nodes: 3},
		{Name: "cert", Nodes: 3},
		{Name: "zone", Nodes: 2},
		{Name: "twins", Nodes: 3},
		{Name: "deaf", Nodes: 2, Clients: 3},
	}, Seed: 1})
	wards := [][]fault{firewalls(c), wrongAddress(c), translation(c), proxies(c), certificates(c), zones(c), machinesOwn(c), unheard(c)}
	var examining sync.WaitGroup
	for _, ward := range wards {
		examining.Go(func() {
			for _, f := range ward {
				f.examine(t)
			}
		})
	}
	examining.Wait()
}

func (f fault) examine(t *testing.T) {
	if f.plant != nil {
		f.plant()
	}
	if f.lift != nil {
		defer f.lift()
	}
	began := time.Now()
	d, err := f.at.doctor()
	if err != nil {
		t.Errorf("%s: %v", f.name, err)
	}
	named := 0
	var report strings.Builder
	for _, line := range d.wrong() {
		_, _ = fmt.Fprintf(&report, "\n%v", line)
		if says(line.Text, f.cause) && says(line.Do, f.remedy) {
			named++
		} else if !strings.Contains(f.beside, line.Area) {
			t.Errorf("%s: another line beside the cause: %v", f.name, line)
		}
	}
	t.Logf("%s, after %.1f s:%s", f.name, time.Since(began).Seconds(), report.String())
	if named != 1 {
		t.Errorf("%s: %d lines name it, want one with %q and %q", f.name, named, f.cause, f.remedy)
	}
}

// says reports whether a text has all of some parts.
func says(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

// wall has a host drop what comes to a port, until it is lifted.
func (c *clinic) wall(host *lab.Namespace, ports string) (plant, lift func()) {
	return func() {
			c.run(host, "nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }; add rule inet wall in iifname eth0 %s drop'", ports)
		}, func() {
			c.run(host, "nft delete table inet wall")
		}
}

func firewalls(c *clinic) (all []fault) {
	a, b := c.Nodes("walls")[0], c.Nodes("walls")[1]
	node := c.start("walls", a, "--advertise", at(a))
	other := c.start("walls", b, "--advertise", at(b), "--join", at(a))
	other.sees(2)
	for _, w := range []struct {
		name, ports   string
		cause, remedy []string
	}{
		{"the media port is closed", "udp dport 10000", []string{"media", "10000"}, []string{"UDP port 10000", "firewall"}},
		{"the TURN port is closed", "meta l4proto { tcp, udp } th dport 3478", []string{"TURN", "3478"}, []string{"port 3478", "firewall"}},
		{"gossip by UDP is closed", "udp dport 7946", []string{"7946", "UDP"}, []string{"UDP port 7946", "firewall"}},
		{"gossip by TCP is closed", "tcp dport 7946", []string{"7946", "TCP"}, []string{"TCP port 7946", "firewall"}},
		{"the port of links is closed", "udp dport 7947", []string{"7947"}, []string{"UDP port 7947", "firewall"}},
	} {
		plant, lift := c.wall(a, w.ports)
		f := fault{name: w.name, at: node, plant: plant, lift: lift, cause: w.cause, remedy: w.remedy}
		if w.ports == "udp dport 7947" {
			f.plant = func() {
				plant()
				node.await(2, 0)
			}
		}
		all = append(all, f)
	}
	plant, lift := c.wall(a, "tcp dport 7946")
	return append(all, fault{
		name: "gossip by TCP is closed at the other node", at: other, plant: plant, lift: lift, cause: []string{at(a) + ":7946"}, remedy: []string{"TCP", "--mesh"},
	})
}

func wrongAddress(c *clinic) []fault {
	a, b, third := c.Nodes("told")[0], c.Nodes("told")[1], c.Nodes("told")[2]
	c.start("told", a, "--advertise", at(a))
	return []fault{
		{
			name: "--advertise names the address of nobody", at: c.start("told", b, "--advertise", "203.0.113.99", "--join", at(a)),
			cause: []string{"203.0.113.99", at(b)}, remedy: []string{"--advertise " + at(b)}, beside: "clock",
		},
		{
			name: "--advertise names the address of another node", at: c.start("told", third, "--advertise", at(a), "--join", at(a)),
			cause: []string{at(a), at(third)}, remedy: []string{"--advertise " + at(third)}, beside: "clock",
		},
	}
}

// router shows a host of a region as 203.0.113.5 and forwards its ports; what is planted comes first.
const router = `nft -f - <<'END'
table ip lab {
	chain planted {
	}
	chain in {
		type nat hook prerouting priority -100
		jump planted
		ip daddr 203.0.113.5 dnat to %[1]s
	}
	chain out {
		type nat hook postrouting priority 100
		ip saddr %[1]s snat to 203.0.113.5
	}
}
END`

func translation(c *clinic) (all []fault) {
	a, b, stranger := c.Nodes("moved")[0], c.Nodes("moved")[1], c.Nodes("moved")[2]
	c.run(c.Router("moved"), router, at(b))
	c.nginx(stranger, "server { listen 8080; location / { return 200 'a printer'; } }")
	c.start("moved", a, "--advertise", at(a))
	node := c.start("moved", b, "--advertise", "203.0.113.5", "--join", at(a))
	hidden := c.start("moved", c.NATClient("moved"), "--join", at(a))
	for _, one := range []struct{ name, protocol, port string }{{"media", "UDP", "10000"}, {"http", "TCP", "8080"}} {
		all = append(all, fault{
			name: "the port of " + one.name + " is forwarded to another machine", at: node, beside: "clock", // of the one that is hidden
			cause: []string{one.name + " " + one.protocol + " 203.0.113.5:" + one.port, "another machine"}, remedy: []string{"forward " + one.protocol + " port " + one.port + " to " + at(b)},
			plant: func() {
				c.run(c.Router("moved"), "nft add rule ip lab planted ip daddr 203.0.113.5 %s dport %s dnat to %s", strings.ToLower(one.protocol), one.port, at(stranger))
			},
			lift: func() { c.run(c.Router("moved"), "nft flush chain ip lab planted") },
		})
	}
	return append(all, fault{
		name: "a private address behind translation", at: hidden, cause: []string{"192.168.77.10", "10.3.3.10", "NAT"}, remedy: []string{"--advertise 10.3.3.10"},
	})
}

func proxies(c *clinic) (all []fault) {
	a, b, front := c.Nodes("proxy")[0], c.Nodes("proxy")[1], c.Nodes("proxy")[2]
	const name = "proxy.example.org"
	chain, _, key := c.authority.issue(c.T, "wild", time.Now().Add(80*24*time.Hour), name, "*."+name)
	node := c.start("proxy", a, "--advertise", at(a), "--domain", name, "--https", "off", "--proxies", strings.TrimSuffix(at(front), "10")+"0/24")
	loops := c.start("proxy", b, "--advertise", at(b), "--domain", name, "--tls-cert", chain, "--tls-key", key, "--join", at(a), "--proxies", strings.TrimSuffix(at(front), "10")+"0/24")
	loops.sees(2)
	address := func(k int) string { return strings.TrimSuffix(at(front), "10") + fmt.Sprint(20+k) }
	toNode := fmt.Sprintf(passed, at(a)+":8080")
	var servers []string
	for k, location := range []string{
		toNode + secure,
		toNode + secure + socket + "proxy_read_timeout 5s;",
		toNode + socket + "proxy_set_header X-Forwarded-Proto http;",
		fmt.Sprintf("proxy_http_version 1.1; proxy_pass http://%s:8080; proxy_set_header Host $host; ", at(b)) + socket,
	} {
		c.run(front, "ip addr add %s/24 dev eth0", address(k+1))
		servers = append(servers, c.site(address(k+1), name, location))
	}
	c.nginx(front, servers...)
	for k, f := range []fault{
		{name: "a proxy without upgrades", at: node, cause: []string{"proxy", "WebSocket"}, remedy: []string{"Upgrade"}},
		{name: "a proxy that cuts sockets", at: node, cause: []string{"proxy", "idle", "5"}, remedy: []string{"proxy_read_timeout"}},
		{name: "a proxy that says http", at: node, cause: []string{"proxy", "http"}, remedy: []string{"X-Forwarded-Proto"}},
		{name: "a redirect loop", at: loops, cause: []string{"redirect loop"}, remedy: []string{"X-Forwarded-Proto"}},
	} {
		f.plant = func() { c.names.set(name, "A", address(k+1)) }
		f.lift = func() { c.names.set(name, "A") }
		all = append(all, f)
	}
	return all
}

func certificates(c *clinic) (all []fault) {
	const name = "cert.example.org"
	later := time.Now().Add(80 * 24 * time.Hour)
	_, half, halfKey := c.authority.issue(c.T, "half", later, name, "*."+name)
	other, _, otherKey := c.authority.issue(c.T, "other", later, "shop.example.org")
	ended, _, endedKey := c.authority.issue(c.T, "ended", time.Now().Add(-24*time.Hour), name, "*."+name)
	hosts := c.Nodes("cert")
	c.names.set(name, "A", at(hosts[0]), at(hosts[1]), at(hosts[2]))
	for k, f := range []struct {
		name, cert, key string
		cause, remedy   []string
	}{
		{"half a chain", half, halfKey, []string{"chain", "Lab Middle"}, []string{"--tls-cert", "fullchain"}},
		{"a certificate for another name", other, otherKey, []string{"shop.example.org", name}, []string{"*." + name}},
		{"a certificate that ended", ended, endedKey, []string{"expired on"}, []string{"renew"}},
	} {
		flags := []string{"--advertise", at(hosts[k]), "--domain", name, "--tls-cert", f.cert, "--tls-key", f.key}
		if k > 0 {
			flags = append(flags, "--join", at(hosts[0]))
		}
		all = append(all, fault{name: f.name, at: c.start("cert", hosts[k], flags...), cause: f.cause, remedy: f.remedy})
	}
	all[2].at.sees(3)
	return all
}

func zones(c *clinic) []fault {
	const name = "zone.example.org"
	a, b := c.Nodes("zone")[0], c.Nodes("zone")[1]
	chain, _, key := c.authority.issue(c.T, "zone", time.Now().Add(80*24*time.Hour), name, "*."+name)
	common := []string{"--domain", name, "--tls-cert", chain, "--tls-key", key}
	node := c.start("zone", a, append(common, "--advertise", at(a))...)
	serves := c.start("zone", b, append(common, "--advertise", at(b), "--join", at(a), "--dns", ":53")...)
	serves.sees(2)
	c.names.set(name, "A", at(a), at(b))
	return []fault{
		{name: "the zone is not delegated", at: serves, cause: []string{name, "delegate"}, remedy: []string{name + ". NS "}},
		{
			name: "DNS names a dead node", at: node, cause: []string{at(b), "dead"}, remedy: []string{at(b)}, beside: "ports", // nobody is left to try them
			plant: func() {
				serves.process.Kill()
				node.sees(1)
			},
		},
	}
}

func machinesOwn(c *clinic) []fault {
	a, b, twin := c.Nodes("twins")[0], c.Nodes("twins")[1], c.Nodes("twins")[2]
	node := c.startOn("mount -t tmpfs -o size=1m disk $DATA", "twins", a, "--advertise", at(a))
	copied := c.start("twins", b, "--advertise", at(b), "--join", at(a))
	disk := filepath.Join("/proc", fmt.Sprint(node.process.PID()), "root", node.data)
	return []fault{
		{
			name: "a full disk", at: node, cause: []string{"no space left"}, remedy: []string{"free space"},
			plant: func() { c.run(a, "dd if=/dev/zero of=%s/filler bs=64k 2>/dev/null || true", disk) },
			lift:  func() { c.run(a, "rm %s/filler", disk) },
		},
		{
			name: "two machines with one identity", at: copied, cause: []string{at(twin), "copy"}, remedy: []string{"node.key"},
			plant: func() {
				c.run(twin, "cp %s/node.key %s/", copied.data, c.Folder("data-"+twin.Name))
				_, err := c.launch(":", "twins", twin, "--advertise", at(twin), "--join", at(a))
				if err == nil {
					err = lab.Eventually(c.Context(), 20*time.Second, func(context.Context) error {
						if !strings.Contains(copied.process.Log(), "copy of this node's key") {
							return errors.New("the copy is not noticed")
						}
						return nil
					})
				}
				if err != nil {
					c.Error(err)
				}
			},
		},
	}
}
