//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestDoctorFindsNothing runs the doctor on healthy setups.
func TestDoctorFindsNothing(t *testing.T) {
	topology := lab.Mesh()
	for _, name := range []string{"site", "dual", "six", "router", "proxy", "zone", "records", "ports"} {
		topology.Regions = append(topology.Regions, lab.Region{Name: name, Nodes: 4})
	}
	topology.Regions[0].Nodes, topology.Regions[1].Nodes, topology.Seed = 2, 2, 1 // for two clusters
	c := newDoctorLab(t, topology)
	later := time.Now().Add(80 * 24 * time.Hour)
	// domain returns the flags of a node with a domain and a certificate for it.
	domain := func(name string, also ...string) []string {
		chain, _, key := c.authority.issue(t, name, later, append(also, name)...)
		return []string{"--domain", name, "--tls-cert", chain, "--tls-key", key}
	}
	wild := func(name string) []string { return domain(name, "*."+name) }
	// together starts a cluster with one node on each host.
	together := func(cluster string, hosts []*lab.Namespace, flags func(k int, host *lab.Namespace) []string) (all []*doctorNode) {
		for k, host := range hosts {
			own := flags(k, host)
			if k > 0 && !strings.Contains(strings.Join(own, " "), "--join") {
				own = append(own, "--join", addrOf(hosts[0]))
			}
			all = append(all, c.start(cluster, host, own...))
		}
		return all
	}
	advertised := func(more ...string) func(int, *lab.Namespace) []string {
		return func(_ int, host *lab.Namespace) []string {
			return append([]string{"--advertise", addrOf(host)}, more...)
		}
	}
	untold := func(more ...string) func(int, *lab.Namespace) []string {
		return func(int, *lab.Namespace) []string { return more }
	}
	setups := map[string][]*doctorNode{}

	setups["one node on localhost"] = together("alone", c.Nodes("site")[:1], untold())
	c.dns.set("site.example.org", "A", addrOf(c.Nodes("site")[1]))
	setups["one node with a domain and a certificate"] = together("site", c.Nodes("site")[1:2], untold(domain("site.example.org")...))
	setups["three regions"] = together("three", []*lab.Namespace{c.Node("eu"), c.Node("us"), c.Node("ap")}, advertised())
	setups["two regions"] = together("two", []*lab.Namespace{c.Nodes("eu")[1], c.Nodes("us")[1]}, advertised())
	setups["dual stack"] = together("dual", c.Nodes("dual")[:2], untold())

	six := c.Nodes("six")[:2]
	for _, host := range six {
		c.run(host, "ip -4 addr flush dev eth0")
	}
	c.dns.set("six.example.org", "AAAA", six[0].Addr6().String(), six[1].Addr6().String())
	sixth := wild("six.example.org")
	setups["IPv6 only"] = together("six", six, func(k int, _ *lab.Namespace) []string {
		if k == 0 { // it would wait for the second
			return sixth
		}
		return append([]string{"--join", six[0].Addr6().String()}, sixth...)
	})

	a, b := c.Nodes("router")[0], c.Nodes("router")[1]
	c.run(c.Router("router"), router, addrOf(b))
	setups["behind a router that forwards ports"] = together("router", []*lab.Namespace{a, b}, func(k int, host *lab.Namespace) []string {
		return []string{"--advertise", []string{addrOf(a), "203.0.113.5"}[k]}
	})

	inner, outer, first, second := c.Nodes("proxy")[0], c.Nodes("proxy")[1], c.Nodes("proxy")[2], c.Nodes("proxy")[3]
	c.nginx(inner, c.site(addrOf(inner), "one.example.org", fmt.Sprintf(passed, addrOf(first)+":8080")+secure+socket),
		"server { listen 8081; location / { "+strings.Replace(fmt.Sprintf(passed, addrOf(second)+":8080"), "$remote_addr", "$proxy_add_x_forwarded_for", 1)+socket+" } }")
	c.nginx(outer, c.site(addrOf(outer), "two.example.org", fmt.Sprintf(passed, addrOf(inner)+":8081")+secure+socket))
	c.dns.set("one.example.org", "A", addrOf(inner))
	c.dns.set("two.example.org", "A", addrOf(outer))
	setups["behind a proxy"] = together("one", []*lab.Namespace{first}, advertised("--domain", "one.example.org", "--https", "off", "--proxies", addrOf(inner)))
	setups["behind two proxies"] = together("two proxies", []*lab.Namespace{second}, advertised("--domain", "two.example.org", "--https", "off", "--proxies", addrOf(inner)+","+addrOf(outer)))

	setups["own DNS"] = together("zone", c.Nodes("zone")[:2], advertised(append(wild("zone.example.org"), "--dns", ":53")...))
	var servers, addresses []string
	for _, p := range setups["own DNS"] {
		status, err := p.status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		servers, addresses = append(servers, status.Self+".zone.example.org."), append(addresses, addrOf(p.host))
	}
	c.dns.set("zone.example.org", "NS", servers...)
	c.dns.set("zone.example.org", "A", addresses...)

	records := c.Nodes("records")[:2]
	c.dns.set("records.example.org", "A", addrOf(records[0]), addrOf(records[1]))
	setups["records served by somebody else"] = together("records", records, advertised(wild("records.example.org")...))
	setups["other ports, and no TURN"] = together("ports", c.Nodes("ports")[:2], func(_ int, host *lab.Namespace) []string {
		return []string{"--turn", "off", "--media", ":20000", "--http", ":8081", "--mesh", ":8946", "--join", addrOf(c.Nodes("ports")[0]) + ":8946"}
	})

	var examining sync.WaitGroup
	for name, nodes := range setups {
		examining.Go(func() {
			for _, p := range nodes {
				p.awaitMembers(len(nodes))
				started := time.Now()
				d, err := p.doctor()
				if problems := d.problems(); err != nil || len(problems) > 0 || len(d.Checks) < 5 {
					t.Errorf("%s: %v, %v", name, err, problems)
				}
				tried := slices.ContainsFunc(d.Checks, func(f finding) bool { return f.Area == "ports" && strings.HasSuffix(f.Text, " it") })
				if tried != (len(nodes) > 1) {
					t.Errorf("%s: another node tried the ports: %v", name, tried)
				}
				t.Logf("%s: %d lines after %.1f s", name, len(d.Checks), time.Since(started).Seconds())
			}
		})
	}
	examining.Wait()
}
