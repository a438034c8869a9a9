// Package doctor says what is wrong with a node and what to do about it. It is an engine: the node gathers [Facts], the verdicts
// follow from them alone.
//
//	page         whether the program holds it; nothing is said when it does
//	ports        what another node reaches (node/doctor/reach)
//	links        whether rooms and media can pass between nodes that have some in common, not heartbeats alone; loss and congestion
//	regions      whether bound rooms have nodes, and all nodes the same rules; nothing is said when no room is bound
//	addresses    whether clients elsewhere can use what they are told
//	media        whether participants have no sound and pictures; nothing is said when all have
//	clock        how far it is from those of others: more than a minute and gossip refuses the node
//	certificate  whether browsers take it, and for how long
//	machine      whether it has file descriptors, a disk to write to, a steady clock and a key of its own; nothing is said when it has
//	proxy        whether one in front lets pages and sockets through and says how clients come (node/doctor/httpprobe); nothing is said when none is there
//	login        whether directory, providers and key servers work, and what is doubtful in the settings and accounts
//	dns          whether the domain leads to the cluster: by its own servers, or by records that somebody else serves
package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Status is how a check went.
type Status string

// What a check can come to, the worst last.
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
	Remedy string `json:"do,omitempty"` // what would help; "" when nothing is to be done
}

// Report is all of them.
type Report struct {
	Status Status  `json:"status"` // the worst
	Checks []Check `json:"checks"`
}

// Facts are what a node knows of itself and what others told it.
type Facts struct {
	Domain string // "localhost": none
	Node   string

	NoPage bool // the program holds none

	Ports Ports
	Links []Link

	Participants   int // that the node serves
	WithoutMedia   int // of them, who should have sound and pictures and have none
	FailedSessions int // media sessions that nothing ever came to, since the last one that stood

	Addresses    []netip.Addr // that clients are told, the best first
	AdvertiseSet bool         // by the operator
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
}

// Clock is how far the clock of another node is ahead of the own one, give or take.
type Clock struct {
	Node      string
	Offset    time.Duration
	Tolerance time.Duration
	Err       string
}

// DNS is how the domain is found.
type DNS struct {
	Serves        bool
	Port          uint16
	SelfTest      map[string]string // by protocol: what is wrong with the own answers, "" for nothing
	RecordsErr    string            // why the records of --records do not count, "" when they do
	Servers       []string          // names that the rest of the world says serve the domain
	ServerErr     string
	Addresses     []netip.Addr // that the rest of the world gets for the domain
	LookupErr     string
	Nodes         []string              // names of nodes that serve DNS, with the domain
	NodeAddresses []netip.Addr          // addresses of all nodes
	DeadNodes     map[netip.Addr]string // nodes that were at an address and do not answer
}

// Limits of what is well.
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
	}{{"page", page}, {"ports", ports}, {"links", links}, {"regions", regions}, {"media", media}, {"addresses", addresses}, {"addresses", told}, {"clock", clock}, {"certificate", certificate}, {"machine", machine}, {"proxy", proxy}, {"login", login}, {"dns", names}} {
		for _, c := range area.check(now, f) {
			c.Area = area.name
			r.Checks = append(r.Checks, c)
			if c.Status == Fail || c.Status == Warn && r.Status == OK {
				r.Status = c.Status
			}
		}
	}
	return r
}

func page(_ time.Time, f Facts) []Check {
	if !f.NoPage {
		return nil
	}
	return []Check{{Status: Fail, Text: "this program holds no page: browsers get an error", Remedy: "build it with `make build`, which puts the page inside"}}
}

func addresses(_ time.Time, f Facts) []Check {
	var texts []string
	for _, ip := range f.Addresses {
		texts = append(texts, ip.String())
	}
	told := "clients are told " + strings.Join(texts, ", ")
	switch {
	case len(f.Addresses) == 0:
		return []Check{{Status: Fail, Text: "clients are told no address", Remedy: "give --advertise"}}
	case f.AdvertiseSet, slices.ContainsFunc(f.Addresses, f.IsPublic):
		return []Check{{Status: OK, Text: told}}
	case !slices.ContainsFunc(f.Addresses, func(ip netip.Addr) bool { return !ip.IsLoopback() }):
		status, do := OK, ""
		if f.Domain != localhost {
			status, do = Fail, "let --media listen on every address (:10000), or give --advertise"
		}
		return []Check{{Status: status, Text: told + ": only this machine reaches it", Remedy: do}}
	case f.Domain == localhost, f.Ports.elsewhere(),
		slices.ContainsFunc(f.DNS.Addresses, func(ip netip.Addr) bool { return slices.Contains(f.Addresses, ip) }): // the domain is for that network
		return []Check{{Status: OK, Text: told + ": only its own network reaches it"}}
	}
	return []Check{{Status: Warn, Text: told + ": only its own network reaches it", Remedy: "give --advertise with the public address if clients come from elsewhere"}}
}

const localhost = "localhost"

func clock(_ time.Time, f Facts) []Check {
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
		case c.Err != "" && (f.Ports.ProbeErr != "" || slices.ContainsFunc(astray(f), func(s AddressMismatch) bool { return s.Node == c.Node })): // which says the same
		case c.Err != "":
			all = append(all, Check{Status: Warn, Text: c.Node + " takes no question from this node: " + c.Err, Remedy: "let TCP in at the port of its --mesh; atoll doctor there says more"})
		case off >= clockFail:
			all = append(all, Check{Status: Fail, Text: text + ": nodes refuse each other", Remedy: "run NTP at both, e.g. systemd-timesyncd or chrony"})
		case off >= clockWarn:
			all = append(all, Check{Status: Warn, Text: text, Remedy: "run NTP at both, e.g. systemd-timesyncd or chrony"})
		default:
			all = append(all, Check{Status: OK, Text: text})
		}
	}
	return all
}
