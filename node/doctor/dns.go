package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// checkDNS checks that the domain leads to the cluster.
func checkDNS(_ time.Time, f Facts) []Check {
	if f.Domain == localhost {
		return []Check{{Status: OK, Text: "there is no --domain: clients use the address"}}
	}
	var all []Check
	if f.DNS.RecordsErr != "" {
		all = append(all, Check{Status: Warn, Text: "the records of --records are not in effect: " + f.DNS.RecordsErr, Remedy: "correct the file; in a cluster only one node needs it"})
	}
	if f.DNS.Serves {
		all = append(all, checkOwnDNS(f)...)
		one := checkDelegation(f)
		all = append(all, one)
		if one.Status == Fail && f.DNS.LookupErr != "" {
			return all // the lookup fails for the same reason
		}
	}
	return append(all, checkResolution(f))
}

// checkOwnDNS checks the node's own DNS server.
func checkOwnDNS(f Facts) []Check {
	var all []Check
	for _, network := range []string{"udp", "tcp"} {
		if trouble := f.DNS.SelfTest[network]; trouble != "" {
			all = append(all, Check{Status: Fail, Text: "the node's DNS server does not answer over " + network + ": " + trouble, Remedy: "check the node's log"})
		} else {
			all = append(all, Check{Status: OK, Text: "the node's DNS server answers over " + network})
		}
	}
	if f.DNS.Port != 53 {
		all = append(all, Check{Status: Warn, Text: fmt.Sprintf("DNS is on port %d, but resolvers query port 53", f.DNS.Port), Remedy: "forward port 53 to it, or set --dns :53"})
	}
	return all
}

func checkDelegation(f Facts) Check {
	records := make([]string, len(f.DNS.Listed))
	for i, n := range f.DNS.Listed {
		records[i] = fmt.Sprintf("%s. NS %s.", f.Domain, n)
	}
	do := "add to the parent zone, with the nodes' addresses as glue: " + strings.Join(records, "  ")
	switch {
	case f.DNS.ServerErr != "":
		return Check{Status: Fail, Text: f.Domain + " is not delegated to the nodes: its NS lookup fails: " + f.DNS.ServerErr, Remedy: do}
	case !slices.ContainsFunc(f.DNS.Servers, func(s string) bool { return slices.Contains(f.DNS.Nodes, strings.ToLower(s)) }):
		return Check{Status: Fail, Text: f.Domain + " is not delegated to the nodes: it is served by " + strings.Join(f.DNS.Servers, ", "), Remedy: do}
	}
	return Check{Status: OK, Text: f.Domain + " is delegated to " + strings.Join(f.DNS.Servers, ", ")}
}

// checkResolution checks the domain's addresses in the public DNS.
func checkResolution(f Facts) Check {
	const do = "point A and AAAA records of the domain at the nodes, or delegate it to them with --dns :53"
	var all, dead, deadAddrs, foreign []string
	for _, ip := range f.DNS.Addresses {
		all = append(all, ip.String())
		switch node := f.DNS.DeadNodes[ip]; {
		case slices.Contains(f.DNS.NodeAddresses, ip):
		case node != "":
			dead, deadAddrs = append(dead, fmt.Sprintf("%v, where the node %s is dead", ip, node)), append(deadAddrs, ip.String())
		default:
			foreign = append(foreign, ip.String())
		}
	}
	text := f.Domain + " resolves to " + strings.Join(all, ", ")
	site := slices.IndexFunc(f.Proxy.Probes, func(v SiteProbe) bool { return v.Site == "https://"+f.Domain && v.responded() })
	switch {
	case f.DNS.LookupErr != "":
		return Check{Status: Fail, Text: f.Domain + " does not resolve: " + f.DNS.LookupErr, Remedy: do}
	case len(dead) > 0:
		status := Warn
		if len(dead) == len(all) {
			status = Fail
		}
		return Check{
			Status: status, Text: "some users cannot load the page: " + f.Domain + " resolves to " + strings.Join(dead, ", and to "),
			Remedy: "restart that node, or remove " + strings.Join(deadAddrs, ", ") + " from the domain's records",
		}
	case len(foreign) == 0:
		return Check{Status: OK, Text: text}
	case site >= 0:
		return Check{Status: OK, Text: text + ", which is a proxy"}
	case len(foreign) < len(all):
		return Check{Status: Warn, Text: text + "; some of them are not nodes: " + strings.Join(foreign, ", "), Remedy: do}
	case !slices.ContainsFunc(f.DNS.NodeAddresses, f.IsPublic):
		return Check{Status: Warn, Text: text + "; the nodes know only private addresses, so this may be right", Remedy: "set --advertise to the public address"}
	}
	return Check{Status: Fail, Text: text + ", which is not a node", Remedy: do}
}
