// Package diagnosis collects the facts about a running node that node/doctor evaluates. It reads the state of the node's parts, and runs the
// probes that need the network in parallel: ports, clocks, DNS, login servers, reverse proxies and the features' checks.
package diagnosis

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/doctor/machine"
	"github.com/atoll-mesh/atoll/node/doctor/portcheck"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
	"github.com/atoll-mesh/atoll/node/turnserver"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

const (
	examineTimeout = 9 * time.Second // for all probes together
	lookupTimeout  = 4 * time.Second
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	Members() []member.Member
	Alive() []member.Member
	Peers() []member.Member
	Policy() *binding.Policy
	Query(ctx context.Context, at netip.AddrPort) (member.Response, error)
	QuerySeeds(ctx context.Context) (member.Response, error)
}

// Mesh is the node's gossip and links.
type Mesh interface {
	Members() []member.Member
	Refused() []member.Refusal
	Links() []link.Report
	Shed(peer identity.Name) shed.Report
	DuplicateAddr() netip.AddrPort
}

// Addresses are the node's own addresses.
type Addresses interface {
	Config() address.Config
	Machine() address.Machine
	Plan() address.Plan
}

// Sites knows by which names clients reach this node.
type Sites interface {
	Own() address.Site
	TURNS(site address.Site, port uint16) []address.HostPort
}

// Certificates are those of the HTTPS listener.
type Certificates interface {
	Current() *tls.Certificate
	Facts() tlscert.Facts
	Orders() (last issuance.Order, next issuance.Plan)
}

// Rooms are the conferences of this node.
type Rooms interface {
	Counts() conference.Counts
	WithoutMedia() int
	UnreachableStreak() int
}

// Collector holds the settings and the read-only sources from which the facts come.
type Collector struct {
	Name      identity.Name
	Domain    string
	Join      []string
	Settings  func() *config.Config // the current ones
	HTTPSPort uint16                // as browsers reach it
	TURN      turnserver.Ports
	Admin     config.Addr
	DNSAddrs  []netip.AddrPort // of the node's DNS server; empty without one

	Cluster      Cluster
	Mesh         Mesh // nil when the mesh is off
	Addresses    Addresses
	Sites        Sites
	Certificates Certificates
	Rooms        Rooms
	Proxy        *forwarded.Diagnostics

	ClusterSettings ClusterSettings

	Candidates     func() []netip.AddrPort
	CheckPorts     func(context.Context) ([]portcheck.Report, error)
	Login          func(context.Context) []login.Probe
	Features       func(context.Context) []doctor.Check
	Secrets        func() doctor.Secrets
	Machine        func() machine.State
	ZoneNodes      func() []zone.Node
	RecordsProblem func() string
	ChannelBlocked func() time.Time

	Log *slog.Logger
}

// Examine collects the facts and returns the doctor's report.
func (c *Collector) Examine(ctx context.Context) doctor.Report {
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	f := doctor.Facts{
		Domain: c.Domain, Node: string(c.Name), AdvertiseSet: len(c.Addresses.Config().Advertise) > 0, IsPublic: address.Public, NoPage: !web.HasPage(),
	}
	for _, candidate := range c.Candidates() {
		f.Addresses = append(f.Addresses, candidate.Addr())
	}
	if c.Admin.Exposed() {
		f.ExposedAdmin = c.Admin.String()
	}
	var probes sync.WaitGroup // each writes its own fields
	probes.Go(func() {
		f.Ports = c.ports(ctx)
		f.Links = c.links()
	})
	probes.Go(func() { f.Clocks = c.clocks(ctx) })
	probes.Go(func() { f.DNS = c.dns(ctx) })
	probes.Go(func() {
		for _, p := range c.Login(ctx) {
			f.Login = append(f.Login, doctor.LoginProbe(p))
		}
	})
	probes.Go(func() { f.Features = c.Features(ctx) })
	probes.Go(func() { f.Proxy.Probes = c.probeSites(ctx) })
	f.Proxy.RedirectLoop = incident(c.Proxy.RedirectLoop())
	f.Proxy.UntrustedForwarder = incident(c.Proxy.UntrustedProxy())
	f.Proxy.RefusedOrigin = incident(c.Proxy.RejectedOrigin())
	f.Proxy.RefusedFrame = incident(c.Proxy.RejectedFrame())
	f.Proxy.LastTLS = c.Proxy.LastTLS()
	f.Proxy.ChannelBlocked = c.ChannelBlocked()
	f.Regions = Regions(c.Cluster.Policy(), c.Cluster.Members())
	f.Refusals = c.refusals()
	f.Secrets = c.Secrets()
	f.Settings = c.clusterSettings()
	f.Machine = c.machine()
	f.Advertised = c.advertised()
	f.Certificate = doctor.Certificate(c.Certificates.Facts())
	f.ACME.Last, f.ACME.Next = c.Certificates.Orders()
	f.Participants = c.Rooms.Counts().Participants
	f.WithoutMedia = c.Rooms.WithoutMedia()
	f.FailedSessions = c.Rooms.UnreachableStreak()
	probes.Wait()
	return doctor.Examine(time.Now(), f)
}

func incident(o forwarded.Observation) doctor.Incident {
	return doctor.Incident{At: o.At, From: o.From, URL: o.URL}
}

func (c *Collector) machine() doctor.Machine {
	state := c.Machine()
	f := doctor.Machine{FilesExhausted: state.FilesExhausted, ClockStepped: state.ClockStepped, ClockStep: state.ClockStep}
	if state.DiskErr != nil {
		f.DiskErr = state.DiskErr.Error()
	}
	if c.Mesh != nil {
		f.Clone = c.Mesh.DuplicateAddr()
	}
	return f
}
