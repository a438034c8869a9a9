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

// fault is a misconfiguration and what the node's doctor must report about it.
type fault struct {
	name   string
	at     *doctorNode
	inject func()
	revert func()
	// cause and remedy must appear in one finding; | separates alternatives.
	cause, remedy []string
	// sideEffects lists the areas in which the fault may cause further findings.
	sideEffects string
}

// TestDoctorNamesFaults injects faults into clusters of two and three nodes, one at a time per cluster.
func TestDoctorNamesFaults(t *testing.T) {
	c := newDoctorLab(t, lab.Topology{Regions: []lab.Region{
		{Name: "walls", Nodes: 2},
		{Name: "told", Nodes: 3},
		{Name: "moved", Nodes: 3, NAT: true},
		{Name: "proxy", Nodes: 3},
		{Name: "cert", Nodes: 3},
		{Name: "zone", Nodes: 2},
		{Name: "twins", Nodes: 3},
		{Name: "deaf", Nodes: 2, Clients: 3},
	}, Seed: 1})
	clusters := [][]fault{firewallFaults(c), addressFaults(c), natFaults(c), proxyFaults(c), certificateFaults(c), dnsFaults(c), hostFaults(c), noMediaFaults(c)}
	var examining sync.WaitGroup
	for _, group := range clusters {
		examining.Go(func() {
			for _, f := range group {
				f.examine(t)
			}
		})
	}
	examining.Wait()
}

func (f fault) examine(t *testing.T) {
	if f.inject != nil {
		f.inject()
	}
	if f.revert != nil {
		defer f.revert()
	}
	started := time.Now()
	d, err := f.at.doctor()
	if err != nil {
		t.Errorf("%s: %v", f.name, err)
	}
	named := 0
	var report strings.Builder
	for _, line := range d.problems() {
		_, _ = fmt.Fprintf(&report, "\n%v", line)
		if containsAll(line.Text, f.cause) && containsAll(line.Do, f.remedy) {
			named++
		} else if !strings.Contains(f.sideEffects, line.Area) {
			t.Errorf("%s: unexpected finding: %v", f.name, line)
		}
	}
	t.Logf("%s, after %.1f s:%s", f.name, time.Since(started).Seconds(), report.String())
	if named != 1 {
		t.Errorf("%s: %d findings match, want one with %q and %q", f.name, named, f.cause, f.remedy)
	}
}

func containsAll(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

// blockPorts returns functions that make a host drop packets to some ports, and revert that.
func (c *doctorLab) blockPorts(host *lab.Namespace, ports string) (inject, revert func()) {
	return func() {
			c.run(host, "nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }; add rule inet wall in iifname eth0 %s drop'", ports)
		}, func() {
			c.run(host, "nft delete table inet wall")
		}
}

func firewallFaults(c *doctorLab) (all []fault) {
	a, b := c.Nodes("walls")[0], c.Nodes("walls")[1]
	node := c.start("walls", a, "--advertise", addrOf(a))
	other := c.start("walls", b, "--advertise", addrOf(b), "--join", addrOf(a))
	other.awaitMembers(2)
	for _, w := range []struct {
		name, ports   string
		cause, remedy []string
	}{
		{"the media port is closed", "udp dport 10000", []string{"media", "10000"}, []string{"UDP port 10000", "firewall"}},
		{"the TURN port is closed", "meta l4proto { tcp, udp } th dport 3478", []string{"TURN", "3478"}, []string{"port 3478", "firewall"}},
		{"gossip by UDP is closed", "udp dport 7946", []string{"7946", "UDP"}, []string{"UDP port 7946", "firewall"}},
		{"gossip by TCP is closed", "tcp dport 7946", []string{"7946", "TCP"}, []string{"TCP port 7946", "firewall"}},
	} {
		inject, revert := c.blockPorts(a, w.ports)
		all = append(all, fault{name: w.name, at: node, inject: inject, revert: revert, cause: w.cause, remedy: w.remedy})
	}
	inject, revert := c.blockPorts(a, "tcp dport 7946")
	all = append(all, fault{
		name: "gossip by TCP is closed at the other node", at: other, inject: inject, revert: revert, cause: []string{addrOf(a) + ":7946"}, remedy: []string{"TCP", "--mesh"},
	})
	// This fault comes last, because the link reports its loss for another 10 s.
	inject, revert = c.blockPorts(a, "udp dport 7947")
	return append(all, fault{
		name: "the port of links is closed", at: node, revert: revert, cause: []string{"7947"}, remedy: []string{"UDP port 7947", "firewall"},
		inject: func() {
			inject()
			node.await(2, 0)
		},
	})
}

func addressFaults(c *doctorLab) []fault {
	a, b, third := c.Nodes("told")[0], c.Nodes("told")[1], c.Nodes("told")[2]
	c.start("told", a, "--advertise", addrOf(a))
	return []fault{
		{
			name: "--advertise names the address of nobody", at: c.start("told", b, "--advertise", "203.0.113.99", "--join", addrOf(a)),
			cause: []string{"203.0.113.99", addrOf(b)}, remedy: []string{"--advertise " + addrOf(b)}, sideEffects: "clock",
		},
		{
			name: "--advertise names the address of another node", at: c.start("told", third, "--advertise", addrOf(a), "--join", addrOf(a)),
			cause: []string{addrOf(a), addrOf(third)}, remedy: []string{"--advertise " + addrOf(third)}, sideEffects: "clock",
		},
	}
}

// router is a NAT that maps a host to 203.0.113.5 and forwards its ports. Injected rules come first.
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

func natFaults(c *doctorLab) (all []fault) {
	a, b, outsider := c.Nodes("moved")[0], c.Nodes("moved")[1], c.Nodes("moved")[2]
	c.run(c.Router("moved"), router, addrOf(b))
	c.nginx(outsider, "server { listen 8080; location / { return 200 'a printer'; } }")
	c.start("moved", a, "--advertise", addrOf(a))
	node := c.start("moved", b, "--advertise", "203.0.113.5", "--join", addrOf(a))
	hidden := c.start("moved", c.NATClient("moved"), "--join", addrOf(a))
	for _, one := range []struct{ name, protocol, port string }{{"media", "UDP", "10000"}, {"http", "TCP", "8080"}} {
		all = append(all, fault{
			name: "the port of " + one.name + " is forwarded to another machine", at: node, sideEffects: "clock", // of the hidden node
			cause: []string{one.name + " " + one.protocol + " 203.0.113.5:" + one.port, "another machine"}, remedy: []string{"forward " + one.protocol + " port " + one.port + " to " + addrOf(b)},
			inject: func() {
				c.run(c.Router("moved"), "nft add rule ip lab planted ip daddr 203.0.113.5 %s dport %s dnat to %s", strings.ToLower(one.protocol), one.port, addrOf(outsider))
			},
			revert: func() { c.run(c.Router("moved"), "nft flush chain ip lab planted") },
		})
	}
	return append(all, fault{
		name: "a private address behind translation", at: hidden, cause: []string{"192.168.77.10", "10.3.3.10", "NAT"}, remedy: []string{"--advertise 10.3.3.10"},
	})
}

func proxyFaults(c *doctorLab) (all []fault) {
	a, b, front := c.Nodes("proxy")[0], c.Nodes("proxy")[1], c.Nodes("proxy")[2]
	const name = "proxy.example.org"
	chain, _, key := c.authority.issue(c.T, "wild", time.Now().Add(80*24*time.Hour), name, "*."+name)
	node := c.start("proxy", a, "--advertise", addrOf(a), "--domain", name, "--https", "off", "--proxies", strings.TrimSuffix(addrOf(front), "10")+"0/24")
	loops := c.start("proxy", b, "--advertise", addrOf(b), "--domain", name, "--tls-cert", chain, "--tls-key", key, "--join", addrOf(a), "--proxies", strings.TrimSuffix(addrOf(front), "10")+"0/24")
	loops.awaitMembers(2)
	address := func(k int) string { return strings.TrimSuffix(addrOf(front), "10") + fmt.Sprint(20+k) }
	toNode := fmt.Sprintf(passed, addrOf(a)+":8080")
	var servers []string
	for k, location := range []string{
		toNode + secure,
		toNode + secure + socket + "proxy_read_timeout 5s;",
		toNode + socket + "proxy_set_header X-Forwarded-Proto http;",
		fmt.Sprintf("proxy_http_version 1.1; proxy_pass http://%s:8080; proxy_set_header Host $host; ", addrOf(b)) + socket,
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
		f.inject = func() { c.dns.set(name, "A", address(k+1)) }
		f.revert = func() { c.dns.set(name, "A") }
		all = append(all, f)
	}
	return all
}

func certificateFaults(c *doctorLab) (all []fault) {
	const name = "cert.example.org"
	later := time.Now().Add(80 * 24 * time.Hour)
	_, half, halfKey := c.authority.issue(c.T, "half", later, name, "*."+name)
	other, _, otherKey := c.authority.issue(c.T, "other", later, "shop.example.org")
	ended, _, endedKey := c.authority.issue(c.T, "ended", time.Now().Add(-24*time.Hour), name, "*."+name)
	hosts := c.Nodes("cert")
	c.dns.set(name, "A", addrOf(hosts[0]), addrOf(hosts[1]), addrOf(hosts[2]))
	for k, f := range []struct {
		name, cert, key string
		cause, remedy   []string
	}{
		{"half a chain", half, halfKey, []string{"chain", "Lab Middle"}, []string{"--tls-cert", "fullchain"}},
		{"a certificate for another name", other, otherKey, []string{"shop.example.org", name}, []string{"*." + name}},
		{"a certificate that ended", ended, endedKey, []string{"expired on"}, []string{"renew"}},
	} {
		flags := []string{"--advertise", addrOf(hosts[k]), "--domain", name, "--tls-cert", f.cert, "--tls-key", f.key}
		if k > 0 {
			flags = append(flags, "--join", addrOf(hosts[0]))
		}
		all = append(all, fault{name: f.name, at: c.start("cert", hosts[k], flags...), cause: f.cause, remedy: f.remedy})
	}
	all[2].at.awaitMembers(3)
	return all
}

func dnsFaults(c *doctorLab) []fault {
	const name = "zone.example.org"
	a, b := c.Nodes("zone")[0], c.Nodes("zone")[1]
	chain, _, key := c.authority.issue(c.T, "zone", time.Now().Add(80*24*time.Hour), name, "*."+name)
	common := []string{"--domain", name, "--tls-cert", chain, "--tls-key", key}
	node := c.start("zone", a, append(common, "--advertise", addrOf(a))...)
	serves := c.start("zone", b, append(common, "--advertise", addrOf(b), "--join", addrOf(a), "--dns", ":53")...)
	serves.awaitMembers(2)
	c.dns.set(name, "A", addrOf(a), addrOf(b))
	return []fault{
		{name: "the zone is not delegated", at: serves, cause: []string{name, "delegate"}, remedy: []string{name + ". NS "}},
		{
			name: "DNS names a dead node", at: node, cause: []string{addrOf(b), "dead"}, remedy: []string{addrOf(b)}, sideEffects: "ports", // no peer is left to probe them
			inject: func() {
				serves.process.Kill()
				node.awaitMembers(1)
			},
		},
	}
}

func hostFaults(c *doctorLab) []fault {
	a, b, twin := c.Nodes("twins")[0], c.Nodes("twins")[1], c.Nodes("twins")[2]
	node := c.startOn("mount -t tmpfs -o size=1m disk $DATA", "twins", a, "--advertise", addrOf(a))
	copied := c.start("twins", b, "--advertise", addrOf(b), "--join", addrOf(a))
	disk := filepath.Join("/proc", fmt.Sprint(node.process.PID()), "root", node.data)
	return []fault{
		{
			name: "a full disk", at: node, cause: []string{"no space left"}, remedy: []string{"free space"},
			inject: func() { c.run(a, "dd if=/dev/zero of=%s/filler bs=64k 2>/dev/null || true", disk) },
			revert: func() { c.run(a, "rm %s/filler", disk) },
		},
		{
			name: "two machines with one identity", at: copied, cause: []string{addrOf(twin), "copy"}, remedy: []string{"node.key"},
			inject: func() {
				c.run(twin, "cp %s/node.key %s/", copied.data, c.Folder("data-"+twin.Name))
				_, err := c.launch(":", "twins", twin, "--advertise", addrOf(twin), "--join", addrOf(a))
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
