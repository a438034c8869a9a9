package node

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/metrics"
	"github.com/atoll-mesh/atoll/node/admin/operator"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/admin/status"
	"github.com/atoll-mesh/atoll/node/admin/survey"
	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/conference/preview"
	"github.com/atoll-mesh/atoll/node/conference/transports"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor/diagnosis"
	"github.com/atoll-mesh/atoll/node/doctor/machine"
	"github.com/atoll-mesh/atoll/node/doctor/portcheck"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/drain"
	"github.com/atoll-mesh/atoll/node/handover/failover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/handover/turnwatch"
	"github.com/atoll-mesh/atoll/node/homing/census"
	"github.com/atoll-mesh/atoll/node/homing/placement"
	"github.com/atoll-mesh/atoll/node/login/access"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/registry/hosting"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/turnserver"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/node/web/streamproxy"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// codecs are the video codecs that are offered and forwarded, in order of preference. Clients may be configured to prefer others.
var codecs = []focus.Codec{focus.VP8, focus.VP9, focus.H264, focus.AV1}

// wireConferences creates the rooms, and the XMPP and bridge channel servers that lead to them.
func (n *Node) wireConferences(ctx context.Context, latencies metrics.Latencies, rand func() uint32) {
	n.modules = builtin.Modules.With(n.features.Modules()...)
	rooms := conference.Config{
		Domain: n.cfg.Domain, Node: string(n.name), Region: n.cfg.Region, Codecs: codecs, Settings: n.cfg.Modules, Rand: rand, Log: n.log,
		IDKeys: n.keyring.Keys("conference id"), TicketKeys: n.keyring.Keys("room ticket"), Checkpoints: n.checkpoints,
		RoundTrips: latencies.RoundTrips, ConnectTimes: latencies.ConnectTimes,

		Modules:    n.modules,
		Media:      n.media,
		Offices:    n.offices,
		Governor:   n.load,
		Login:      n.login,
		IsRetired:  n.registry.IsRetired,
		StoredRoom: hosting.Config{Registry: n.registry, Login: n.login}.NewPart,
		Policy:     n.cluster.Policy,
		Serving:    n.cluster.ServingSince,
		Standby:    remoteSessions{n}.pusher,
		Busy:       func() bool { return n.streams.Busy() },

		DataChannels: transports.DataChannels{Server: func() *bridge.Server { return n.channels }},
		PreferSCTP:   func() bool { return n.current().Client.PreferSCTP },
		NoDTX:        func() bool { return !n.current().Client.UsesDTX() },
	}
	if n.mesh != nil {
		rooms.Mesh = n.mesh
		rooms.DirectSocket = n.directSocket
		rooms.Datagrams = n.mesh.Datagrams()
		rooms.Renew = func(jid string, endpoint room.EndpointID) { n.mover.RestartICE(jid, endpoint) }
		rooms.OnHandOver = func(jid string, to identity.Name) { n.resume.NoteDeparture(jid, to) }
	}
	n.rooms = conference.NewRooms(rooms)
	for _, f := range n.features.All {
		n.rooms.AddParts(f.Parts...)
	}
	_ = n.applyRegions(&n.cfg) // it never fails
	n.keyring.Watch(n.rooms.RenewTickets)

	n.offers = &turnserver.Offers{
		Name: n.name, Region: n.cfg.Region, Keyring: n.keyring, Ports: n.relay.Ports(), Addresses: n.addresses, Cluster: n.cluster, Sites: n.sites,
		Candidates: n.media.CandidateAddresses,
		SocketURL: func(client string) string {
			if s := n.streams.Session(client); s != nil {
				return s.SocketURL()
			}
			return ""
		},
	}
	server := domain.New(domain.Config{
		Modules: n.modules,
		Name:    n.cfg.Domain,
		Items:   []string{"conference." + n.cfg.Domain, "focus." + n.cfg.Domain}, Rooms: mapper.Mapper{Domain: n.cfg.Domain}.Serves, Services: n.offers.Services,
	})
	router := conference.NewRouter(n.rooms, server, focus.RequestHandler{Domain: n.cfg.Domain})
	previews := preview.Finder{Self: n.name, Cluster: n.cluster, Local: n.rooms.Preview, Holders: n.holders}
	previews.Serve(n.cluster)
	router.SetPreviews(preview.NewService(n.offices, previews.Find))
	n.env.Router = router
	n.streamProxy = &streamproxy.Proxy{
		Name: n.name, ClientHeaderKeys: n.keyring.Keys("client introduction"), Network: n.network, Cluster: n.cluster,
		Site: n.sites.Own, Nearest: n.placement.NearestAllowed, Stop: ctx.Done(), Log: n.log,
	}
	n.gatherer = &streamproxy.Gatherer{Proxy: n.streamProxy, Rooms: n.placement, IsTranslated: n.isTranslated}
	n.boshProxy = streamproxy.NewBOSH(n.streamProxy, remoteSessions{n}, n.placement.Nodes)
	n.streams = stream.NewServer(stream.Config{
		Domain:    n.cfg.Domain,
		Node:      string(n.name),
		Handler:   streamHandler{n, router},
		Log:       n.log,
		Offices:   n.offices,
		Elsewhere: remoteSessions{n},
		Standby:   remoteSessions{n},
		Holders:   n.boshProxy,
		Origins:   []string{"*"}, // node/web has already checked the origin
		Coming:    func() bool { return n.mover != nil && n.mover.ExpectsArrival() },
		Forwarded: streamproxy.IsForwarded,
		Instead:   n.gatherer.Route,
		Label:     n.gatherer.Expect,
		Divert: (&streamproxy.Diverter{
			Proxy: n.streamProxy, Gatherer: n.gatherer, Peers: n.cluster, IsFull: n.load.IsFull,
			Route: remoteSessions{n}.route, Order: n.placement.Order, Region: n.cfg.Region,
		}).Divert,
		Exhausted: func() bool { return n.load.State() == overload.Exhausted },
		Login:     n.login,
	})
	n.channels = bridge.NewServer(bridge.Config{Lookup: n.rooms.Lookup, Elsewhere: remoteSessions{n}, Version: Version, Log: n.log})
}

// directSocket tells a forwarded page where to resume. At its forwarder, it would pull the session from its meeting.
func (n *Node) directSocket(jid string) string {
	s := n.streams.Session(jid)
	if s == nil || !s.IsForwarded() {
		return ""
	}
	return n.sites.SocketURL()
}

func (n *Node) isTranslated(host string) bool {
	_, ok := n.addresses.Dialed("//"+host, address.IPs(n.addresses.Plan().Media), n.addresses.Config().Media)
	return ok
}

// gathers is false at a node with access rules of its own, which a forwarded client would bypass or run into.
func (n *Node) gathers() bool {
	return bool(n.current().Gather) && len(n.settings.Status().Access) == 0
}

func (n *Node) countClients() census.Count {
	sessions, viewers := n.sdp.CountSessions()
	return n.placement.Weigh(placement.Clients{
		Streams: n.streams.CountLabels(), Participants: n.rooms.CountStreams(), Viewers: sessions,
		NoViewers: viewers >= n.current().MaxViewers,
	})
}

func (n *Node) watchRelays(ctx context.Context) {
	turnwatch.Watcher{
		Mesh: n.mesh, Remotes: n.edge.Remotes,
		Restart: func(ctx context.Context, relay []netip.Addr, silence time.Duration) {
			n.mover.RestartICEBehind(ctx, n.rooms.Participants(ctx), relay, silence)
		},
	}.Run(ctx)
}

// wireHandover creates the parts that move sessions between nodes: the mover, the failover and resume services and the drainer.
func (n *Node) wireHandover() {
	if n.mesh == nil {
		n.drainer = drain.New(drain.Config{Rooms: n.rooms, RefuseStreams: n.refuseStreams, Log: n.log})
		return
	}
	pinSessions := n.cfg.Handover == config.HandoverOff
	n.mover = handover.New(handover.Config{
		Mesh: n.mesh, Tunnels: n.mesh.Datagrams(), Edge: n.edge, Rooms: n.rooms, Self: n.name, SocketURL: n.sites.SocketURL, PinSessions: pinSessions, Log: n.log,
		Gate: n.gate,
		Import: func(value session.Stream, dead bool) (handover.Stream, error) {
			s, err := n.streams.Arrive(value, dead)
			if err != nil {
				return nil, err
			}
			return s, nil
		},
		AcceptTransfer: func(token string) bool { return n.resume != nil && n.resume.AcceptTransfer(token) },
		KeysArePinned:  func(endpoint room.EndpointID) bool { return n.resume.KeysArePinned(endpoint) },
		TakeWarmPath:   func(v *session.Participant, dead bool) *edge.ICESession { return n.failover.Take(v, dead) },
	})
	n.failover = failover.New(failover.Config{
		Mesh: n.mesh, Edge: n.edge, Mover: n.mover, Records: remoteSessions{n}, Rooms: n.rooms, SocketURL: n.sites.SocketURL, Log: n.log,
	})
	n.resume = resume.New(resume.Config{
		Self: n.name, Standby: n.cfg.Handover == config.HandoverStandby, PinSessions: pinSessions,
		Mesh: n.mesh, Streams: n.streams, Rooms: n.rooms, Channels: n.channels, Mover: n.mover, WarmPaths: n.failover, Log: n.log,
		OnUnclaimed: n.features.OnSessionLost, Order: n.placement.Order,
	})
	if n.cfg.Handover == config.HandoverStandby {
		n.offers.Standby = n.resume.StandbyOf
	}
	n.drainer = drain.New(drain.Config{
		Rooms: n.rooms, RefuseStreams: n.refuseStreams, Log: n.log,
		Cluster: n.cluster, Mover: n.mover, Announce: n.mesh.SetDraining, PinSessions: pinSessions,
		Order: n.placement.Order,
	})
}

// wireSDP creates the server behind the connection test, WHIP and WHEP.
func (n *Node) wireSDP() {
	n.sdp = rtc.NewServer(rtc.Config{
		Name: n.name, Domain: n.cfg.Domain, Edge: n.edge, Peers: n.cluster, Offices: n.offices, Log: n.log,
		Candidates: n.media.Candidates, ICEServers: n.offers.Services, Place: n.placement.Redirect,
		Gatherer: n.gatherer,
	})
	n.sdp.Serve(n.cluster)
	feature.Provide(n.env, n.sdp)
}

// wireFeatures completes the features, and only then lets peers bring participants and meetings to this node.
func (n *Node) wireFeatures() {
	n.env.Rooms = n.rooms
	n.env.Mesh = n.mesh
	n.env.IsRelay = func(from netip.AddrPort) bool { return n.relay.IsRelay(from) || n.offers.IsPeer(from.Addr()) }
	n.env.Streams = n.streams
	n.env.Drainer = n.drainer
	n.features.Wire()
	for pattern, handler := range n.features.Peers() {
		n.cluster.Handle(pattern, handler)
	}
	if n.mesh != nil {
		n.mesh.SetMover(n.mover)
		n.mesh.SetSessions(n.resume)
	}
}

// refuseStreams turns new clients away, and ends the streams that cannot move to another node.
func (n *Node) refuseStreams() {
	n.streams.Refuse()
	n.features.Drain()
}

// wireDiscovery creates the parts that check the node's ports and follow its addresses.
func (n *Node) wireDiscovery(hasPeers bool) {
	ports := portcheck.Listeners{
		HTTP:  portcheck.Listener{Host: n.cfg.HTTP.Host, Port: n.listeners.Addr(listeners.HTTP).Port()},
		HTTPS: portcheck.Listener{Host: n.cfg.HTTPS.Host, Port: n.listeners.Addr(listeners.HTTPS).Port()},
		Media: portcheck.Listener{Host: n.cfg.Media.Host, Port: publicMediaPort(&n.cfg, n.edge.Addr().Port())},
		TURN:  portcheck.Listener{Host: n.cfg.TURN.Host, Port: n.relay.Ports().Plain},
		XMPP:  portcheck.Listener{Host: n.cfg.XMPP.Host, Port: n.listeners.Addr(listeners.XMPP).Port()},
	}
	if n.mesh != nil {
		ports.Gossip = portcheck.Listener{Host: n.cfg.Mesh.Host, Port: n.mesh.Addr().Port()}
		ports.Links = portcheck.Listener{Host: n.cfg.Mesh.Host, Port: n.mesh.LinkPort()}
	}
	for i, a := range n.cfg.DNS {
		if n.dns != nil { // nil while the node waits for its domain
			ports.DNS = append(ports.DNS, portcheck.Listener{Host: a.Host, Port: n.dns.Addrs()[i].Port()})
		}
	}
	n.ports = &portcheck.Checker{
		Name: n.name, Domain: n.cfg.Domain, Listeners: ports, Addresses: n.addresses, Cluster: n.cluster, Edge: n.edge, Log: n.log,
	}

	watcher := discovery.WatcherConfig{
		Name: n.name, HasPeers: hasPeers, Addresses: n.addresses, Cluster: n.cluster, Edge: n.edge, Prober: n.ports, Log: n.log,
		Announce:     n.announceAddresses,
		RecoverMedia: func(ctx context.Context) { transports.Recover(ctx, n.rooms, n.log) },
		ResetConns:   n.listeners.ResetConns,
	}
	if (n.cfg.Given("domain") || len(n.cfg.Join) == 0) && hasPublicDomain(&n.cfg) {
		watcher.Domain = n.cfg.Domain
		watcher.ServesDNS = n.dns != nil
	}
	if n.cfg.NodeURL != nil {
		watcher.Host = n.cfg.NodeURL.Hostname()
	}
	n.discovery = discovery.NewWatcher(watcher)
}

// wireHTTP creates the public handler, and the admin API with its metrics, status and doctor.
func (n *Node) wireHTTP(latencies metrics.Latencies) {
	proxyDiagnostics := new(forwarded.Diagnostics)
	httpsPort := publicHTTPSPort(&n.cfg, n.listeners.Addr(listeners.HTTPS).Port())
	n.public = newPublicHandler(n.features, web.Config{
		Domain: n.cfg.Domain, Region: n.cfg.Region, Origins: n.cfg.Origins, Login: n.access.Methods(), Codecs: codecNames(), Client: n.cfg.Client,
		Modules: n.modules,
		Offices: n.offices,
		Proxies: n.cfg.Proxies, ClientHeaderKeys: n.streamProxy.ClientHeaderKeys, HTTPPort: n.cfg.HTTP.Port, HTTPSPort: httpsPort,
		PublicURL: n.cfg.PublicURL, Embed: n.cfg.Embed, Folder: n.cfg.Web, Diagnostics: proxyDiagnostics, Log: n.log,
	}, web.Services{
		XMPP:       n.streamProxy.Guard(n.streams),
		BOSH:       n.streamProxy.Guard(http.HandlerFunc(n.streams.ServeBOSH)),
		Bridge:     n.channels,
		Conference: access.ConferenceHandler{Domain: n.cfg.Domain, Login: n.login, Rooms: n.rooms},
		Homing:     n.placement,
		Bindings:   n.placement,
		Login:      n.login,
		Session:    access.SessionHandler{Login: n.login, Accounts: n.access.Accounts(), Visitor: n.streams.Visitor},
		Challenge:  n.acme,
		Routes:     n.features.Public(),
		Health:     n.publicHealth,

		ConnectionTest: n.sdp.NewConnectionTest(),
	})

	n.machine = machine.New(n.folder.Probe, n.log)
	reporter := status.Reporter{Name: n.name, Region: n.cfg.Region, Version: Version, Secrets: n.secrets, Settings: n.settings, Rooms: n.rooms}
	sources := metrics.Sources{
		Node: string(n.name), Region: n.cfg.Region, Version: Version,
		Rooms: n.rooms, Latencies: latencies, Listeners: n.listeners, Edge: n.edge.Stats, Shards: n.edge.Shards(), Load: n.load.Status,
		Streams: n.streams.Stats, Channels: n.channels.Stats,
		LoginRefusals: n.login.Refusals, Draining: n.cluster.Draining, Certificate: n.certs.Current,
		Settings:      n.settings.Status,
		LinksByRegion: func() bool { return bool(n.current().MetricsByRegion) },
	}
	facts := &diagnosis.Collector{
		Name: n.name, Domain: n.cfg.Domain, Join: n.cfg.Join, Settings: n.current,
		HTTPSPort: httpsPort, TURN: n.relay.Ports(), ClusterSettings: n.settings, Admin: n.cfg.Admin, Log: n.log,
		Cluster: n.cluster, Addresses: n.addresses, Sites: n.sites, Certificates: n.certs, Rooms: n.rooms, Proxy: proxyDiagnostics,
		Candidates: n.media.CandidateAddresses, CheckPorts: n.ports.Check, Login: n.access.Facts, Machine: n.machine.State, Secrets: n.secretFacts,
		ZoneNodes: n.zone.Nodes, RecordsProblem: n.records.Problem, ChannelBlocked: n.channels.LastBlocked,
		Features: n.features.Checks,
	}
	if n.mesh != nil {
		reporter.Mesh = n.mesh
		sources.Mesh = n.mesh
		sources.Resume = n.resume.Stats
		facts.Mesh = n.mesh
		sources.Failover = n.failover.Stats
	}
	if n.relay != nil {
		sources.Relay = n.relay
	}
	if n.dns != nil {
		sources.DNS = n.dns.Stats
		facts.DNSAddrs = n.dns.Addrs()
	}
	local := operator.LocalRooms{Rooms: n.rooms, FlushAudit: n.trail.Flush}
	rooms := &operator.Service{Self: n.name, Domain: n.cfg.Domain, Rooms: local, Cluster: n.cluster, Log: n.log}
	rooms.Serve(n.cluster)
	surveys := survey.New(survey.Config{
		Cluster: n.cluster, Status: reporter.Cluster, Counts: n.rooms.Counts, Room: n.rooms.Report, Settings: n.shownSettings, Doctor: facts.Examine, Log: n.log,
	})
	n.admin = admin.Config{
		Host:    n.cfg.Admin.Host,
		Version: Version,
		Metrics: metrics.NewRegistry(sources, n.features.Metrics()...),
		Health:  web.HealthHandler(n.health),
		Live:    web.HealthHandler(n.failure.get),
		Ready:   web.HealthHandler(n.readiness),
		Cluster: reporter.Cluster,
		Rooms:   reporter.RoomList,
		Titles:  roomname.Finder{Domain: n.cfg.Domain, Registry: n.registry},
		Drain:   n.drainer.Drain,
		Backup:  n.backupHandler(),
		Doctor:  facts.Examine,
		Log:     n.log,

		Settings: n.settings,
		Operator: rooms,
		Survey:   surveys,
		Routes:   n.features.Admin(),
		Audit:    n.trail.Record,
	}
}

// announceAddresses passes the current addresses to the edge, the TURN relay and the mesh, and reports whether the ICE candidates have changed.
func (n *Node) announceAddresses() (changed bool) {
	changed, err := n.edge.SetAdvertised(n.addresses.Advertised())
	if err != nil {
		n.log.Warn("cannot advertise this node's addresses to clients", "error", err)
		return false
	}
	if changed {
		n.log.Info("the addresses advertised to clients have changed", "addresses", n.media.CandidateAddresses())
	}
	if n.relay != nil {
		n.relay.UpdateAddresses()
	}
	if n.mesh == nil {
		return changed
	}
	place, err := n.meshPlace()
	if err == nil {
		err = n.mesh.SetAddresses(place)
	}
	if err != nil {
		n.log.Warn("cannot advertise this node's addresses to peers", "error", err)
	}
	return changed
}

// readiness tells an orchestrator whether the node counts as available. A full node does, or overload would block upgrades.
func (n *Node) readiness() error {
	if n.drainer.Started() {
		return errDraining
	}
	return n.health()
}

// publicHealth tells load balancers whether to send clients here. A full node stays healthy while no peer could serve them better.
func (n *Node) publicHealth() error {
	switch {
	case n.drainer.Started():
		return errDraining
	case n.load.State() == overload.Exhausted, n.load.IsFull() && len(n.cluster.Spare()) > 0:
		return errOverloaded
	}
	return n.failure.get()
}

// announceLoad tells the peers, if the node has a mesh.
func (n *Node) announceLoad(load uint8) error {
	if n.mesh == nil {
		return nil
	}
	return n.mesh.SetLoad(load)
}

// meshPlace returns the addresses that the node gossips.
func (n *Node) meshPlace() (mesh.Addresses, error) {
	place := mesh.Addresses{Advertise: n.addresses.Plan().Mesh, Media: n.media.CandidateAddresses()}
	if len(place.Advertise) == 0 {
		return mesh.Addresses{}, errors.New("this machine has no address")
	}
	place.DNSAt = n.zone.NameServerAddresses(place.Media)
	return place, nil
}

// standaloneMeta returns what the node would gossip about itself if it had a mesh.
func (n *Node) standaloneMeta() member.Meta {
	meta := member.Meta{
		Region: n.cfg.Region, Build: Version, Started: uint64(n.started.UnixMilli()), Authority: tlscert.DirectoryHash(n.cfg.Domain, n.acme.Directory()),
		URL: nodeURL(&n.cfg), Media: n.media.CandidateAddresses(), XMPP: n.listeners.Addr(listeners.XMPP).Port(),
	}
	if l := n.cfg.Location; l != nil {
		meta.Located = true
		meta.Lat = int16(math.Round(100 * l.Lat))
		meta.Lon = int16(math.Round(100 * l.Lon))
	}
	meta.DNSAt = n.zone.NameServerAddresses(meta.Media)
	meta.DNS = len(meta.DNSAt) > 0
	return meta
}
