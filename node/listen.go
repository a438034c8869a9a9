package node

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
	"github.com/atoll-mesh/atoll/node/web"
)

// connectionLimit bounds the connections of one listener; a client holds two.
const connectionLimit = 20_000

// listeners are the open TCP ports of a node, each nil when it is off.
type listeners struct {
	http, https, admin net.Listener
	tls                *tls.Config
	turn               turnSockets
}

// listener is one of them with what serves it.
type listener struct {
	name     string
	listener net.Listener
	tls      *tls.Config
	admin    bool
}

func (l listeners) all() []listener {
	var all []listener
	for _, one := range []listener{{"http", l.http, nil, false}, {"https", l.https, l.tls, false}, {"admin", l.admin, nil, true}} {
		if one.listener != nil {
			all = append(all, one)
		}
	}
	return all
}

func (l listeners) close() {
	for _, one := range l.all() {
		_ = one.listener.Close() // nothing was served yet
	}
	l.turn.close()
}

// listen opens every port and reads the certificate. The error names each that failed.
func (n *Node) listen() (listeners, error) {
	var l listeners
	var problems []error
	for _, port := range []struct {
		flag string
		addr config.Addr
		into *net.Listener
		most int
	}{
		{"--http", n.cfg.HTTP, &l.http, connectionLimit},
		{"--https", n.cfg.HTTPS, &l.https, connectionLimit},
		{"--admin", n.cfg.Admin, &l.admin, 100},
	} {
		if port.addr.Off {
			continue
		}
		opened, err := n.network.Listen("tcp", port.addr.String())
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", port.flag, err))
			continue
		}
		*port.into = n.limit(opened, port.most)
		if port.into != &l.admin {
			*port.into = proxy.NewListener(*port.into, n.cfg.Proxies)
		}
	}
	if !n.cfg.TURN.Off {
		var err error
		if l.turn, err = listenTURN(n.cfg.TURN.Host, n.cfg.TURN.Port); err != nil {
			problems = append(problems, fmt.Errorf("--turn: %w", err))
		}
	}
	if !n.cfg.HTTPS.Off && n.certs != nil {
		var err error
		l.tls, err = n.certs.Open(append(address.IPs(n.cfg.Advertise), n.addresses.Public()...))
		problems = append(problems, flagError("certificate", err))
	}
	return l, errors.Join(problems...)
}

// limit bounds the connections of a listener, and has them end when the machine loses the address that they came to.
func (n *Node) limit(l net.Listener, most int) net.Listener {
	limited := web.LimitListener(l, most, func() { n.full.Add(1) })
	n.doors = append(n.doors, limited)
	return limited
}

// securePort is the port by which browsers reach HTTPS, 0 when it is off. Where the operator names the node's address, that tells it: a
// port may be forwarded.
func (n *Node) securePort() uint16 {
	switch u := n.cfg.NodeURL; {
	case n.opened.https == nil:
		return 0
	case u == nil || u.Scheme != "https":
		return uint16(tcpPort(n.opened.https))
	case u.Port() == "":
		return 443
	default:
		port, _ := strconv.ParseUint(u.Port(), 10, 16) // the configuration has seen to it
		return uint16(port)
	}
}
