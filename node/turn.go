package node

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/turn"
	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/offer"
	"github.com/atoll-mesh/atoll/turn/tlsport"
)

const (
	// peersInterval is how often the relay is told who is alive.
	peersInterval = 500 * time.Millisecond
	// refusalInterval is the least time between two warnings of refused clients.
	refusalInterval = time.Minute
	// turnBuffer holds some ten milliseconds of what all clients send.
	turnBuffer = 4 << 20
)

// turnSockets are the ports of TURN in clear, nil when it is off.
type turnSockets struct {
	udp net.PacketConn
	tcp net.Listener
}

func (s turnSockets) close() {
	if s.udp != nil {
		_ = s.udp.Close() // nothing was served yet
	}
	if s.tcp != nil {
		_ = s.tcp.Close()
	}
}

// listenTURN opens one port for both.
func listenTURN(host string, port uint16) (s turnSockets, err error) {
	for tries := 0; ; tries++ {
		if s.tcp, err = net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(int(port)))); err != nil {
			return turnSockets{}, err
		}
		if s.udp, err = socket.ListenPacket("udp", net.JoinHostPort(host, strconv.Itoa(tcpPort(s.tcp)))); err == nil {
			if conn, ok := s.udp.(interface{ SetReadBuffer(bytes int) error }); ok {
				_ = conn.SetReadBuffer(turnBuffer) // as far as the system lets
			}
			return s, nil
		}
		if err = errors.Join(err, s.tcp.Close()); port != 0 || tries == 9 {
			return turnSockets{}, err
		}
	}
}

func tcpPort(l net.Listener) int {
	if l == nil {
		return 0
	}
	if a, ok := l.Addr().(*net.TCPAddr); ok {
		return a.Port
	}
	return 0
}

// turnPorts are the ports that TURN is told by: in clear and over TLS, 0 for none.
func (l listeners) turnPorts() (clear, tls uint16) {
	if l.turn.tcp == nil {
		return 0, 0
	}
	return uint16(tcpPort(l.turn.tcp)), uint16(tcpPort(l.https))
}

// gossipedTURNPorts are the ports that other nodes tell their clients, at the first address of media. A listener that is bound to another is
// left out.
func (n *Node) gossipedTURNPorts(l listeners) (clear, tls uint16) {
	clear, tls = l.turnPorts()
	plan := n.addresses.Plan()
	if first := address.ForTURN(address.IPs(plan.Media)); len(first) > 0 && !slices.Contains(plan.TURN, first[0]) {
		clear = 0
	}
	return clear, tls
}

// relay is the TURN server of the node.
type relay struct {
	*turn.Server

	port       *tlsport.Port // nil without HTTPS
	clear, tls uint16
	stop       chan struct{}
	telling    sync.WaitGroup
	told       []netip.AddrPort
	refused    uint64 // at the last warning
	warned     time.Time
}

// warnOfRefusals logs that clients have met a limit, at most once in refusalInterval.
func (r *relay) warnOfRefusals(now time.Time, log *slog.Logger) {
	s := r.Stats()
	refused := s.OverStreams + s.OverAddress
	if r.port != nil {
		refused += r.port.Stats().TooMany
	}
	if refused > r.refused && now.Sub(r.warned) >= refusalInterval {
		log.Warn("TURN or TLS connections were refused: too many from one address, or in all", "refused", refused-r.refused)
		r.refused, r.warned = refused, now
	}
}

// startTURN starts the relay, if there is one, and takes the port of HTTPS over to share it.
func (n *Node) startTURN(l *listeners) error {
	if l.turn.tcp == nil {
		return nil
	}
	r := &relay{stop: make(chan struct{})}
	r.clear, r.tls = l.turnPorts()
	cfg := turn.Config{
		Realm: n.cfg.Domain, Key: n.turnKey(), UDP: l.turn.udp, TCP: proxy.NewListener(n.limit(l.turn.tcp, connectionLimit), n.cfg.Proxies),
		Relays: n.relayAddresses(), Opened: n.cfg.TURNPeers, Own: n.addresses.Machine().BehindNAT(n.media.CandidateAddresses(), n.edge.Addr()),
	}
	if l.https != nil {
		r.port = tlsport.Listen(l.https, l.tls)
		cfg.TLS = r.port.TURN()
		l.https, l.tls = r.port.HTTP(), nil
	}
	var err error
	if r.Server, err = turn.Start(cfg); err != nil {
		if r.port != nil {
			err = errors.Join(err, r.port.Close())
		}
		return fmt.Errorf("--turn: %w", err)
	}
	l.turn = turnSockets{} // the server's from now on
	n.relay = r
	n.tellPeers()
	r.telling.Go(func() {
		ticker := time.NewTicker(peersInterval)
		defer ticker.Stop()
		for {
			select {
			case now := <-ticker.C:
				n.tellPeers()
				r.warnOfRefusals(now, n.log)
			case <-r.stop:
				return
			}
		}
	})
	return nil
}

// relayAddresses are those at which peers see clients.
func (n *Node) relayAddresses() []netip.Addr {
	if ip := n.addresses.Config().TURN; ip.IsValid() {
		return []netip.Addr{ip}
	}
	return address.IPs(n.media.CandidateAddresses())
}

// close ends the relay. There may be none.
func (r *relay) close() error {
	if r == nil {
		return nil
	}
	close(r.stop)
	r.telling.Wait()
	err := r.Close()
	if r.port != nil {
		err = errors.Join(err, r.port.Close())
	}
	return err
}

// turnKey is the key of every node's credentials.
func (n *Node) turnKey() credential.Key { return credential.NewKey(n.cfg.Secret.Derive("turn")) }

// tellPeers tells the relay where the media of live nodes is.
func (n *Node) tellPeers() {
	peers := n.media.CandidateAddresses()
	if n.mesh != nil {
		for _, m := range n.mesh.Members() {
			if m.State == member.Alive && !m.Self {
				peers = append(peers, m.Media...)
			}
		}
	}
	if !slices.Equal(peers, n.relay.told) {
		n.relay.told = peers
		n.relay.SetPeers(peers)
	}
}

// services are the TURN servers for a client, by its full JID, the one to use first first: see turn/offer.
func (n *Node) services(client string) []domain.Service {
	var nodes []offer.Node
	if n.relay != nil {
		self := offer.Node{Name: string(n.name), Self: true, Addresses: n.addresses.Plan().TURN, TURN: n.relay.clear, TURNS: n.relay.tls, Names: n.turnsNames(n.sites.Own(), n.relay.tls)}
		if s := n.streams.Session(client); s != nil {
			self.Used, _ = n.addresses.Dialed(s.SocketURL(), self.Addresses, n.addresses.Config().TURN)
		}
		nodes = append(nodes, self)
	}
	if n.mesh != nil {
		own := address.IPs(n.media.CandidateAddresses())
		rtt := make(map[identity.Name]time.Duration)
		for _, l := range n.mesh.Links() {
			if l.Alive {
				rtt[l.Name] = l.RTT
			}
		}
		for _, m := range n.mesh.Members() {
			media := address.IPs(m.Media)
			// Clients ask before they name a room.
			if m.State == member.Alive && !m.Self && !address.Internal(media, own) && n.cluster.Policy().MayRelay(m.Name, n.name) {
				nodes = append(nodes, offer.Node{
					Name: string(m.Name), RTT: rtt[m.Name], Drain: m.Drain, Addresses: address.ForTURN(media),
					TURN: m.TURN, TURNS: m.TURNS, Names: n.turnsNames(n.sites.Site(m), m.TURNS),
				})
			}
		}
	}
	var services []domain.Service
	username, password := n.turnKey().Issue(time.Now(), n.turnUser(client))
	for _, s := range offer.Servers(nodes) {
		one := domain.Service{Type: s.Type, Host: s.Host, Port: int(s.Port), Transport: s.Transport}
		if s.Type != "stun" {
			one.Username, one.Password = username, password
		}
		services = append(services, one)
	}
	return services
}

// turnUser is what a client's allocations are counted by, the same at every node. It says nothing of the client to whoever reads it
// on the wire.
func (n *Node) turnUser(client string) string {
	mac := hmac.New(sha256.New, n.cfg.Secret.Derive("turn user"))
	mac.Write([]byte(client))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// turnsNames returns where clients find TURN over TLS of a node by name.
func (n *Node) turnsNames(site address.Site, port uint16) (all []offer.Name) {
	for _, at := range n.sites.TURNS(site, port) {
		all = append(all, offer.Name(at))
	}
	return all
}
