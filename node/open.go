package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/conference/transports"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/dns/dnszone"
	"github.com/atoll-mesh/atoll/node/dns/namecheck"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/homing/placement"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/login/access"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/login/logout"
	"github.com/atoll-mesh/atoll/node/login/people"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/pressure"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/turnserver"
	"github.com/atoll-mesh/atoll/node/web/listeners"
)

// open acquires everything that another process could hold: the data folder and the ports. It continues after an error where it can, so that the
// operator sees all problems at once. It reports whether the node knows of a peer.
func (n *Node) open(list []feature.Open) (hasPeers bool, err error) {
	// Files are watched before they are first read, so that no change is missed.
	n.files.Add(func() { n.certs.Reload() }, n.cfg.TLSCert, n.cfg.TLSKey)
	n.files.Add(func() { n.records.Reload() }, n.cfg.Records)

	n.addresses, err = discovery.ReadAddresses(addressConfig(&n.cfg), n.network)
	_, noKey := os.Stat(filepath.Join(n.cfg.Data, "node.key"))
	key, folderErr := n.openFolder()
	err = errors.Join(err, folderErr)
	n.cluster = cluster.NewView(cluster.Config{
		Name: n.name, Key: key, Keyring: n.keyring, Network: n.network, Join: n.cfg.Join, Standalone: n.standaloneMeta, Log: n.log,
	})
	if err == nil {
		n.openExpiry()
		n.openTrail()
		err = n.openFounding()
	}
	if err == nil {
		err = errors.Join(n.openTable(), n.openStore())
	}
	if err == nil {
		err = n.openSettings(noKey == nil)
	}
	if err == nil {
		n.founding.Attach(n.table, n.settings)
		hasPeers, err = n.bootstrap()
		n.offices.Set(n.cfg.Offices)
		err = errors.Join(err, n.openCertificates(hasPeers), n.openLogin())
	}
	err = errors.Join(err, n.openEdge(), n.openGeoIP(), n.openListeners(), n.openDNS())
	if err != nil {
		return false, err
	}

	n.sites = namecheck.NewChecker(namecheck.Config{
		Name: n.name, Domain: n.cfg.Domain, NodeURL: nodeURL(&n.cfg), HTTPSPort: n.listeners.Addr(listeners.HTTPS).Port(), HasTURNS: n.relay.Ports().TLS != 0,
		Addresses: n.addresses, Alive: n.cluster.Alive, Certificate: n.certs.Current,
	})
	n.zone = &dnszone.Zone{
		Domain: n.cfg.Domain, Server: n.dns, Alive: n.cluster.Alive, Describe: n.placement.Describe, Records: n.records, Challenges: n.acme.TXT,
		Ready: func() bool { return (n.cfg.Mesh.Off || n.cluster.Mesh() != nil) && n.gate.Err() == nil },
	}
	err = n.openFeatures(list)
	if err == nil && !n.cfg.Mesh.Off { // peers may call from here on
		n.servePeers()
		err = flagError("--mesh", n.joinMesh(key))
	}
	if err == nil && n.relay != nil {
		err = flagError("--turn", n.relay.Start(turnserver.Config{
			Realm: n.cfg.Domain, Keyring: n.keyring, AllowedPeers: n.cfg.TURNPeers, Listeners: n.listeners, Addresses: n.addresses,
			MediaSocket: n.edge.Addr(), Candidates: n.media.CandidateAddresses, Members: n.cluster.Gossiped, Log: n.log,
			Offices: n.offices,
		}))
	}
	return hasPeers, err
}

// openFeatures precedes the mesh, so that a node whose feature fails never joins the cluster.
func (n *Node) openFeatures(list []feature.Open) error {
	n.env = &feature.Env{
		Self: n.name, Domain: n.cfg.Domain, Build: Version, Network: n.network, Keyring: n.keyring, Log: n.log,
		Folder: n.folder, Expiry: n.expiry, Config: n.current, Settings: n.settings, Gate: n.gate, Offices: n.offices,
		Cluster: n.cluster, Table: n.table, Store: n.store, Registry: n.registry, Login: n.login, Trail: n.trail,
		Placement: n.placement, Listeners: n.listeners, Certificates: n.certs, Sites: n.sites,
		Candidates: n.media.CandidateAddresses, LinkOrigin: n.linkOrigin, Holders: n.holders,
	}
	feature.Provide(n.env, n.owners)
	feature.Provide(n.env, n.founding)
	n.features.Require = func(name string, version int) error { return n.mesh.RequireVersion(name, version) }
	return n.features.Open(n.env, list)
}

func (n *Node) holders(room string) []identity.Name {
	if n.mesh == nil {
		return nil
	}
	return n.mesh.ListedHolders(room)
}

// seededNetwork is a simulation that decides the names and the load of its nodes.
type seededNetwork interface {
	NewKey() identity.Key
	CPUTime() time.Duration
}

// openFolder locks the data folder and loads the node's key and the cluster's secrets.
func (n *Node) openFolder() (key identity.Key, err error) {
	folder, err := data.Open(n.cfg.Data)
	if err != nil {
		return key, flagError("--data", err)
	}
	n.folder = folder
	n.checkpoints = checkpoint.Open(folder, n.log)
	newKey := identity.NewKey
	if seeded, ok := n.network.(seededNetwork); ok {
		newKey = seeded.NewKey
	}
	key, keyErr := identity.LoadKey(folder, newKey)
	if keyErr == nil {
		n.name = key.Name()
	}
	if n.secrets, err = secret.Open(&n.cfg, folder, n.files, n.log); err == nil {
		n.keyring = n.secrets.Keyring()
	}
	return key, errors.Join(keyErr, err)
}

// openExpiry precedes everything that deletes by age.
func (n *Node) openExpiry() {
	onRefusal := func(err error) { n.gate.Set("clock", err) }
	n.expiry = expiry.Open(expiry.Config{Folder: n.folder, IsJoining: !n.isAlone(), OnRefusal: onRefusal, Log: n.log})
}

// openTable opens the replicated table.
func (n *Node) openTable() (err error) {
	cfg := table.Config{
		Folder: n.folder, Now: n.expiry.Now, Log: n.log,
		MustExist: settings.HasVersion(n.folder.Path()) || n.founding.HadSettings(),
		Founding:  func() string { return n.settings.Founding() },
		OnPartial: func(reason error) { n.gate.Set("table", reason) },
	}
	if !n.cfg.Mesh.Off {
		cfg.Cluster = n.cluster
	}
	if n.table, err = table.Open(cfg); err == nil {
		n.accounts = accountsync.NewRecords(n.table)
		wasAlone := n.isAlone() // it reads the disk, which a room's loop must not
		isAlone := func() bool { return wasAlone && len(n.cluster.Gossiped()) <= 1 }
		n.registry = registry.Open(registry.Config{
			Table: n.table, Expiry: n.expiry, IsAlone: isAlone, Rank: n.rank, Audit: n.trail.Post, Log: n.log,
		})
		n.logouts = logout.Open(logout.Config{Table: n.table, Expiry: n.expiry, IsComplete: n.registry.IsComplete, Log: n.log})
		n.people = people.Open(people.Config{
			Table: n.table, Expiry: n.expiry, Node: string(n.name), IsCurrent: n.registry.MayExpire, Log: n.log,
			Holds: func(key string, handles []string) bool {
				return n.registry.Mentions(key, handles) || n.owners.Mentions(key)
			},
		})
		n.owners = recordings.Open(n.table, n.registry, n.log)
	}
	return err
}

// rank returns how many living nodes sort before this one.
func (n *Node) rank() (before int) {
	for _, m := range n.cluster.Alive() {
		if m.Name < n.name {
			before++
		}
	}
	return before
}

// isAlone reports whether no peer will complete the table.
func (n *Node) isAlone() bool {
	seeds := n.cluster.Seeds()
	seeds.Folder = n.folder
	return len(n.cfg.Join) == 0 && !seeds.KnowsMembers()
}

// bootstrap asks the cluster for its settings and for this node's public address. It reports whether the node knows of a peer.
func (n *Node) bootstrap() (hasPeers bool, err error) {
	cfg := discovery.BootstrapConfig{Domain: n.cfg.Domain, PublicDomain: hasPublicDomain(&n.cfg), Log: n.log}
	var learned settings.Bootstrap
	if !n.cfg.Mesh.Off {
		seeds := n.cluster.Seeds()
		seeds.Folder = n.folder
		if len(n.cfg.Join) > 0 { // the node would serve apart from the cluster that it was told to join
			seeds.Oldest = wire.OldestVersion
			seeds.Newest = wire.Version
		}
		seeds.Prefer = n.founding.Prefers
		cfg.QueryCluster = seeds.Query
		learned.KnowsMembers = seeds.KnowsMembers()
		if !n.cfg.Given("domain") && len(n.cfg.Join) > 0 {
			cfg.QueryCluster = seeds.QueryWithRetry
		}
	}
	result := n.addresses.Bootstrap(context.Background(), cfg)
	if result.Refusal != nil {
		return true, flagError("--join", result.Refusal)
	}
	learned.Answer, err = n.founding.Meet(context.Background(), result.Answer, result.Failure)
	if err != nil {
		return true, err
	}
	if learned.Answer.From != "" {
		n.expiry.Compare(learned.Answer)
	}
	n.cfg, err = n.settings.Start(context.Background(), learned)
	if err == nil && n.settings.Ready() == nil {
		n.setTrail(&n.cfg)
	}
	n.founding.Start()
	if !result.HasPeers && n.cfg.Domain != cfg.Domain { // only the data folder has the domain, from which a single node learns its address
		n.addresses.Bootstrap(context.Background(), discovery.BootstrapConfig{Domain: n.cfg.Domain, PublicDomain: hasPublicDomain(&n.cfg), Log: n.log})
	}
	return result.HasPeers, err
}

// openStore opens the replicated store.
func (n *Node) openStore() (err error) {
	onChange := func() {
		if n.acme != nil {
			n.secrets.Retire(n.acme.Retired)
		}
		if n.zone != nil {
			n.zone.Refresh()
		}
	}
	n.store, err = store.Open(store.Config{Self: n.name, Folder: n.folder, Cluster: n.cluster, OnChange: onChange, Log: n.log})
	return err
}

// openCertificates opens the parts that keep their state in the replicated store: certificates and DNS records.
func (n *Node) openCertificates(hasPeers bool) error {
	n.acme = acme.New(acme.Config{
		Options: acmeOptions(&n.cfg), Domain: n.cfg.Domain, Self: n.name, ExpectPeers: hasPeers || len(n.cfg.Join) > 0, Store: n.store, Log: n.log,
		Nodes: func() []issuance.Node { return tlscert.ACMENodes(n.cluster.Alive()) }, Custody: n.custody,
	})
	n.secrets.Retire(n.acme.Retired)
	n.certs = tlscert.New(tlscert.Config{
		Name: n.name, Domain: n.cfg.Domain, NodeURL: n.cfg.NodeURL, CertFile: n.cfg.TLSCert, KeyFile: n.cfg.TLSKey,
		ACME: n.acme, Folder: n.folder, MeshCertificate: n.cluster.Certificate, Log: n.log,
	})
	n.records = dnszone.NewRecords(dnszone.RecordsConfig{Path: n.cfg.Records, Domain: n.cfg.Domain, Name: n.name, Store: n.store, Folder: n.folder, Log: n.log})
	if n.awaitsDomain() {
		return nil
	}
	return flagError("--records", n.records.Open())
}

// openLogin restores the accounts and applies the login settings.
func (n *Node) openLogin() (err error) {
	n.login = login.New(n.cfg.Domain, n.keyring, n.log)
	n.login.SetLogouts(n.logouts)
	n.login.SetPeople(n.people)
	n.login.SetOffices(n.offices)
	n.login.SetTrail(n.trail)
	n.access, err = access.Open(access.Config{
		Login: n.login, Settings: n.cfg.Login, Folder: n.folder, IsAlone: n.isAlone(), Log: n.log,
		Records:          n.accounts,
		Audit:            n.trail.Record,
		OnAccountsChange: func() { n.rooms.RefreshRights() },
	})
	n.registry.SetPeople(n.login)
	n.login.WatchKeys(n.registry.Review)
	return err
}

// openEdge opens the media port.
func (n *Node) openEdge() (err error) {
	n.edge, err = edge.Listen(edge.Config{
		Listen: n.cfg.Media.String(), ListenPacket: n.network.ListenPacket, Advertise: n.addresses.Advertised(),
		Shards: n.cfg.Shards, AudioPayloadType: sfu.AudioPayloadType, NoShedding: !bool(n.cfg.Shedding), Log: n.log,
	})
	n.load = pressure.NewMonitor(n.edge, n.log)
	if simulated, ok := n.network.(seededNetwork); ok {
		n.load.SetCPUTime(simulated.CPUTime)
	}
	n.media = transports.Transports{Edge: n.edge, Addresses: n.addresses}
	return flagError("--media", err)
}

// openGeoIP opens the GeoIP table, fills in the region and location that the operator has not set, and creates the placement service.
func (n *Node) openGeoIP() error {
	var geoIP *country.Database
	n.files.Add(func() { geoIP.Reload() }, n.cfg.GeoIP)
	geoIP, err := country.Open(n.cfg.GeoIP, n.log)
	if err != nil {
		return flagError("--geoip", err)
	}
	if ip, where, ok := placement.LocateNode(geoIP, n.addresses.Plan()); ok && (n.cfg.Region == "" || n.cfg.Location == nil) {
		defaultLocation(&n.cfg, where)
		n.log.Info("located the node by its public address", "addr", ip.String(), "country", where.Country, "table", geoIP.String())
	}
	n.placement = placement.New(placement.Config{
		Name: n.name, Region: n.cfg.Region, GeoIP: geoIP, Cluster: n.cluster, Plan: n.addresses.Plan,
		Site:     func(m member.Member) address.Site { return n.sites.Site(m) },
		Draining: func() bool { return n.drainer.Started() },
		Gathers:  n.gathers,
		RoomKeys: n.keyring.Keys("room placement"),
		Unalias:  n.registry.Unalias,
	})
	return nil
}

// openListeners opens the HTTP, XMPP and TURN ports and loads the certificate.
func (n *Node) openListeners() error {
	var httpErr, turnErr, certErr error
	n.listeners, httpErr = listeners.Open(listeners.Config{
		Network: n.network, HTTP: n.cfg.HTTP, HTTPS: n.cfg.HTTPS, Admin: n.cfg.Admin, Metrics: n.cfg.Metrics, XMPP: n.cfg.XMPP,
		Proxies: n.cfg.Proxies, Log: n.log,
	})
	if !n.cfg.TURN.Off {
		n.relay, turnErr = turnserver.Listen(n.cfg.TURN.Host, n.cfg.TURN.Port, n.listeners.Addr(listeners.HTTPS).Port())
	}
	if needsCertificate(&n.cfg) && n.certs != nil {
		var ips []netip.Addr
		for _, a := range n.cfg.Advertise {
			ips = append(ips, a.Addr())
		}
		var tlsConfig *tls.Config
		tlsConfig, certErr = n.certs.Open(append(ips, n.addresses.Public()...))
		n.listeners.SetTLS(tlsConfig)
	}
	return errors.Join(httpErr, flagError("--turn", turnErr), flagError("certificate", certErr))
}

// openDNS opens the DNS ports.
func (n *Node) openDNS() (err error) {
	if len(n.cfg.DNS) == 0 || n.awaitsDomain() || n.placement == nil { // without placement, openGeoIP has reported an error
		return nil
	}
	if n.cfg.Domain == "localhost" {
		return errors.New("--dns: there is no domain to answer for, and the cluster named none; want --domain NAME beside it")
	}
	var listen []string
	for _, a := range n.cfg.DNS {
		listen = append(listen, a.String())
	}
	n.dns, err = dns.Listen(dns.Config{
		Listen: listen, ListenPacket: socket.ListenPacket, Domain: n.cfg.Domain, Name: string(n.name), Locate: n.placement.Homing().Locate, Log: n.log,
	})
	return flagError("--dns", err)
}

// joinMesh opens the gossip and link ports and joins the cluster.
func (n *Node) joinMesh(key identity.Key) error {
	place, err := n.meshPlace()
	if err != nil {
		return err
	}
	turnPorts := n.relay.GossipedPorts(n.addresses.Plan())
	cfg := mesh.Config{
		Network: n.network, Host: n.cfg.Mesh.Host, Port: n.cfg.Mesh.Port, Key: key, Keyring: n.keyring,
		Join: n.cluster.Seeds().Join, Resolver: net.DefaultResolver, Folder: n.folder, Checkpoints: n.checkpoints, Log: n.log,

		// What the node gossips about itself.
		Domain: n.cfg.Domain, Region: n.cfg.Region, Build: Version, URL: nodeURL(&n.cfg),
		Advertise: place.Advertise, Media: place.Media, DNS: n.dns != nil, DNSAt: place.DNSAt, TURN: turnPorts.Plain, TURNS: turnPorts.TLS,
		HTTP: n.listeners.PortAt(listeners.HTTP, place.Advertise[0]), HTTPS: n.listeners.PortAt(listeners.HTTPS, place.Advertise[0]),
		XMPP:      n.listeners.PortAt(listeners.XMPP, place.Advertise[0]),
		Authority: tlscert.DirectoryHash(n.cfg.Domain, n.cfg.ACME), Login: n.cfg.Login.On, Draining: n.gate.Err() != nil,
		Bindings: n.cfg.Regions.Rules, OwnBindings: n.cfg.Regions.Own,

		AcceptRPC: n.cluster.Accept, Clock: n.expiry, Admission: n.founding, Census: n.placement.Census(),
	}
	if l := n.cfg.Location; l != nil {
		cfg.Location = [2]float64{l.Lat, l.Lon}
		cfg.Located = true
	}
	n.mesh, err = mesh.Start(cfg)
	if err != nil {
		return err
	}
	n.cluster.Attach(n.mesh)
	return nil
}

// flagError prefixes an error with the flag that caused it. It returns nil for nil.
func flagError(flag string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", flag, err)
}
