// Package doctor diagnoses a node: it reports what is wrong and how to fix it. It is an engine: the node gathers
// [Facts], and the findings follow from them alone. The areas of a report are:
//
//	page         whether the binary includes the web client; silent if it does
//	settings     the version of the cluster's settings, and the nodes that lack it or depart from it
//	ports        which ports a peer can reach (node/address/reach)
//	admin        whether the admin API listens beyond loopback; silent if it does not
//	links        whether the wanted links carry rooms and media, not only heartbeats; their loss and congestion
//	regions      whether bound rooms have nodes and all nodes have the same rules; silent if no room is bound
//	releases     the nodes that this one refuses, or that refuse it, as too old; silent if there is none
//	secret       whether the secret file is in effect and a rotation is finished; silent if so
//	addresses    whether remote clients can use the advertised addresses
//	media        whether participants lack audio and video; silent if none does
//	clock        the offset from the peers' clocks; above a minute, gossip rejects the node
//	certificate  whether browsers accept it, and for how long
//	machine      file descriptors, a writable disk, a steady clock and a unique node key; silent if all is well
//	proxy        whether a reverse proxy passes pages and WebSockets and sets the forwarding headers
//	             (node/doctor/httpprobe); silent if there is none
//	login        whether directories, providers and key servers work, and what is doubtful in settings and accounts
//	...          the areas of the node's features, which examine themselves (node/feature)
//	dns          whether the domain resolves to the cluster, through the nodes' DNS servers or external records
package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Status is the result of a check.
type Status string

// The statuses, from best to worst.
const (
	OK   Status = "ok"
	Warn Status = "warn"
	Fail Status = "fail"
)

// Check is one line of the report.
type Check struct {
	Area   string `json:"area"`
	Status Status `json:"status"`
	Text   string `json:"text"`
	Remedy string `json:"do,omitempty"` // "" if nothing needs to be done
}

// Report is the result of all checks.
type Report struct {
	Status Status  `json:"status"` // the worst of the checks
	Checks []Check `json:"checks"`
}

// Facts are what a node knows about itself and what its peers have reported.
type Facts struct {
	Domain string // "localhost" if there is none
	Node   string

	NoPage bool // the binary lacks the web client

	ExposedAdmin string // the address of the admin API, if it listens beyond loopback

	Ports Ports
	Links []Link
	// Refusals name the running nodes whose release is too far from this node's, and which of the two is too old.
	Refusals []string

	Participants   int // at this node
	WithoutMedia   int // participants who should have audio and video but have neither
	FailedSessions int // media sessions that never received a packet, since the last one that connected

	Addresses    []netip.Addr // advertised to clients, best first
	AdvertiseSet bool         // the operator set --advertise
	IsPublic     func(netip.Addr) bool
	Advertised   Advertised

	Clocks []Clock
	Login  []LoginProbe

	Certificate Certificate
	ACME        ACME
	DNS         DNS
	Proxy       Proxy
	Machine     Machine
	Regions     Regions
	Secrets     Secrets
	Settings    Settings

	Features []Check // what the features have found, each with its area
}

// Clock is how far a peer's clock is ahead of this node's, within a tolerance.
type Clock struct {
	Node      string
	Offset    time.Duration
	Tolerance time.Duration
	Err       string
}

// DNS describes how the domain resolves.
type DNS struct {
	Serves        bool
	Port          uint16
	SelfTest      map[string]string // by protocol, the error of querying this node's own server; "" if none
	RecordsErr    string            // why the records of --records are not in effect; "" if they are
	Listed        []string          // those of Nodes that the zone lists as its name servers
	Servers       []string          // the domain's name servers in the public DNS
	ServerErr     string
	Addresses     []netip.Addr // the domain's addresses in the public DNS
	LookupErr     string
	Nodes         []string              // full names of the nodes that serve DNS
	NodeAddresses []netip.Addr          // of all live nodes
	DeadNodes     map[netip.Addr]string // unresponsive nodes, by their last address
}

// Thresholds of the clock offset.
const (
	clockWarn = 2 * time.Second
	clockFail = time.Minute
)

// Examine returns the report.
func Examine(now time.Time, f Facts) Report {
	r := Report{Status: OK}
	for _, area := range []struct {
		name  string
		check func(time.Time, Facts) []Check
	}{
		{"page", checkPage},
		{"settings", checkSettings},
		{"ports", checkPorts},
		{"admin", checkAdmin},
		{"links", checkLinks},
		{"regions", checkRegions},
		{"releases", checkRefusals},
		{"secret", checkSecrets},
		{"media", checkMedia},
		{"addresses", checkAddresses},
		{"addresses", checkAdvertised},
		{"clock", checkClocks},
		{"certificate", checkCertificate},
		{"machine", checkMachine},
		{"proxy", checkProxy},
		{"login", checkLogin},
		{"", sortFeatures},
		{"dns", checkDNS},
	} {
		for _, c := range area.check(now, f) {
			c.Area = cmp.Or(c.Area, area.name)
			r.Checks = append(r.Checks, c)
			if c.Status == Fail || c.Status == Warn && r.Status == OK {
				r.Status = c.Status
			}
		}
	}
	return r
}

// featureAreas have a fixed order in the report. Other areas of features precede them.
var featureAreas = []string{"recordings", "captions", "telephone", "history"}

func sortFeatures(_ time.Time, f Facts) []Check {
	return slices.SortedStableFunc(slices.Values(f.Features), func(a, b Check) int {
		return slices.Index(featureAreas, a.Area) - slices.Index(featureAreas, b.Area)
	})
}

func checkPage(_ time.Time, f Facts) []Check {
	if !f.NoPage {
		return nil
	}
	return []Check{{Status: Fail, Text: "this binary was built without the web client: browsers get an error", Remedy: "build it with `make build`, which embeds the web client"}}
}

func checkAdmin(_ time.Time, f Facts) []Check {
	if f.ExposedAdmin == "" {
		return nil
	}
	return []Check{{
		Status: Warn, Text: "the admin API at " + f.ExposedAdmin + " has no password: other machines that reach it can change the cluster's settings and download recordings",
		Remedy: "set --admin to a loopback address or a Unix socket, and use --metrics for monitoring",
	}}
}

func checkRefusals(_ time.Time, f Facts) (all []Check) {
	const remedy = "upgrade the older node: until then, the two hold separate meetings under the same names"
	for _, refusal := range f.Refusals {
		all = append(all, Check{Status: Fail, Text: refusal, Remedy: remedy})
	}
	return all
}

func checkAddresses(_ time.Time, f Facts) []Check {
	var texts []string
	for _, ip := range f.Addresses {
		texts = append(texts, ip.String())
	}
	text := "the node advertises " + strings.Join(texts, ", ")
	switch {
	case len(f.Addresses) == 0:
		return []Check{{Status: Fail, Text: "the node advertises no address", Remedy: "set --advertise"}}
	case f.AdvertiseSet, slices.ContainsFunc(f.Addresses, f.IsPublic):
		return []Check{{Status: OK, Text: text}}
	case !slices.ContainsFunc(f.Addresses, func(ip netip.Addr) bool { return !ip.IsLoopback() }):
		status, do := OK, ""
		if f.Domain != localhost {
			status, do = Fail, "make --media listen on all addresses (:10000), or set --advertise"
		}
		return []Check{{Status: status, Text: text + ": only this machine can reach it", Remedy: do}}
	case f.Domain == localhost, f.Ports.behindClosedNAT(),
		slices.ContainsFunc(f.DNS.Addresses, func(ip netip.Addr) bool { return slices.Contains(f.Addresses, ip) }): // the domain is meant for that network
		return []Check{{Status: OK, Text: text + ": only its own network can reach it"}}
	}
	return []Check{{Status: Warn, Text: text + ": only its own network can reach it", Remedy: "set --advertise to the public address if clients connect from other networks"}}
}

const localhost = "localhost"

func checkClocks(_ time.Time, f Facts) []Check {
	if len(f.Clocks) == 0 {
		return []Check{{Status: OK, Text: "no other clock to compare with"}}
	}
	var all []Check
	for _, c := range f.Clocks {
		off := max(0, c.Offset.Abs()-c.Tolerance)
		side := "ahead"
		if c.Offset < 0 {
			side = "behind"
		}
		switch text := fmt.Sprintf("%s is %s by %v (within %v)", c.Node, side, c.Offset.Abs().Round(time.Millisecond), c.Tolerance.Round(time.Millisecond)); {
		case c.Err != "" && (f.Ports.ProbeErr != "" || slices.ContainsFunc(unreachableGossip(f), func(s AddressMismatch) bool { return s.Node == c.Node })): // another finding covers this
		case c.Err != "":
			all = append(all, Check{Status: Warn, Text: c.Node + " does not answer this node's requests: " + c.Err, Remedy: "open its --mesh port for TCP; run atoll doctor there for details"})
		case off >= clockFail:
			all = append(all, Check{Status: Fail, Text: text + ": nodes refuse each other", Remedy: "run NTP on both machines, e.g. systemd-timesyncd or chrony"})
		case off >= clockWarn:
			all = append(all, Check{Status: Warn, Text: text, Remedy: "run NTP on both machines, e.g. systemd-timesyncd or chrony"})
		default:
			all = append(all, Check{Status: OK, Text: text})
		}
	}
	return all
}
