// Package reach tests whether one node can reach the ports of another, because a node cannot see its own firewall. The
// requester sends a [Request] by node/mesh/rpc; the peer probes each port from its own sockets and returns the
// results.
//
//	requester ──Request{From, Probes}──▶ peer ──probes──▶ the requester's ports
//	          ◀────Response{Results}────
//
// The kinds of probes are:
//
//	tcp     a connection can be established
//	stun    a STUN binding request over UDP is answered (TURN)
//	ice     the same, with the credentials of an ICE session that the requester created for the probe (media)
//	dns     the domain's SOA query gets an authoritative answer over UDP
//	gossip  a gossip ping over UDP is answered
//	link    heartbeats flow in both directions
//
// The first four come from a port to which the requester has never sent, so that no stateful firewall passes them as
// replies. The last two come from the peer's gossip and link ports: they show that these two nodes can communicate, not
// that a third one could.
//
// Only the requester's own addresses are probed: the source of its request, and those that it announces in gossip.
package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
)

// Kind is the type of a probe.
type Kind string

// The kinds of probes.
const (
	TCP    Kind = "tcp"
	STUN   Kind = "stun"
	ICE    Kind = "ice"
	DNS    Kind = "dns"
	Gossip Kind = "gossip"
	Link   Kind = "link"
)

const (
	maxProbes    = 16
	probeTimeout = 4 * time.Second
)

// retransmitDelays are the waits after each transmission of a datagram.
var retransmitDelays = []time.Duration{500 * time.Millisecond, time.Second, 1500 * time.Millisecond}

// Probe is one port to test.
type Probe struct {
	Kind  Kind           `json:"kind"`
	Addr  netip.AddrPort `json:"addr"`
	Ufrag string         `json:"ufrag,omitempty"` // for ICE
	Pwd   string         `json:"pwd,omitempty"`
	Name  string         `json:"name,omitempty"` // for DNS: the domain
	Owner Owner          `json:"owner,omitempty"`
}

// Owner tells the peer how to verify that an open TCP port belongs to the requester, because a router may forward it to
// another machine.
type Owner string

// The ways to verify the owner of a TCP port.
const (
	OwnerHTTP   Owner = "pages"   // a node responds over HTTP
	OwnerHTTPS  Owner = "secured" // a node responds over HTTPS
	OwnerGossip Owner = "members" // the requester itself responds to gossip
)

// ErrOtherHost means that a port is reachable but does not belong to the requester. Nodes compare its text.
var ErrOtherHost = errors.New("another machine answers")

// Request asks a peer to run probes.
type Request struct {
	From   identity.Name `json:"from"` // only sent: the certificate names the caller
	Probes []Probe       `json:"probes"`
}

// Result is the outcome of a probe. Error is "" on success.
type Result struct {
	Error string `json:"error,omitempty"`
}

// Response holds one result per probe of a request.
type Response struct {
	Results []Result `json:"results"`
}

// Cluster is what the probing node knows about the requester.
type Cluster interface {
	// Addresses returns the addresses that a member announces.
	Addresses(name identity.Name) []netip.Addr
	// PingGossip pings a member by UDP gossip, and reports whether it answered.
	PingGossip(name identity.Name) bool
	// LinkUp reports whether heartbeats flow in both directions.
	LinkUp(name identity.Name) bool
	// Identify returns the node whose gossip listens at an address.
	Identify(ctx context.Context, at netip.AddrPort) (identity.Name, error)
}

// Run runs the probes of a request that a node has sent from an address.
func Run(ctx context.Context, cluster Cluster, requester identity.Name, from netip.Addr, t Request) (Response, error) {
	if len(t.Probes) > maxProbes {
		return Response{}, fmt.Errorf("%d probes, at most %d", len(t.Probes), maxProbes)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	allowed := append(cluster.Addresses(requester), from)
	response := Response{Results: make([]Result, len(t.Probes))}
	var wg sync.WaitGroup
	for i, p := range t.Probes {
		if !p.Addr.IsValid() || !slices.Contains(allowed, p.Addr.Addr().Unmap()) {
			response.Results[i].Error = "not an address of the requesting node"
			continue
		}
		wg.Go(func() {
			if err := runProbe(ctx, cluster, requester, p); err != nil {
				response.Results[i].Error = err.Error()
			}
		})
	}
	wg.Wait()
	return response, nil
}

func runProbe(ctx context.Context, cluster Cluster, from identity.Name, p Probe) error {
	switch p.Kind {
	case TCP:
		var d net.Dialer
		conn, err := d.DialContext(ctx, "tcp", p.Addr.String())
		if err != nil {
			return simplifyError(err)
		}
		if err := conn.Close(); err != nil || mayBelongTo(ctx, cluster, from, p) {
			return err
		}
		return ErrOtherHost
	case STUN:
		return binding(ctx, p.Addr, nil)
	case ICE:
		return CheckICE(ctx, p.Addr, p.Ufrag, p.Pwd)
	case DNS:
		reply, err := dns.Query(ctx, "udp", p.Addr, p.Name, zone.TypeSOA)
		switch {
		case err != nil:
			return simplifyError(err)
		case !reply.Authoritative:
			return fmt.Errorf("another server answers for %s", p.Name)
		}
		return nil
	case Gossip:
		if !cluster.PingGossip(from) {
			return errors.New("no answer")
		}
		return nil
	case Link:
		if !cluster.LinkUp(from) {
			return errors.New("no heartbeats")
		}
		return nil
	}
	return fmt.Errorf("unknown probe kind %.16q", string(p.Kind))
}

// CheckICE checks that the media port at an address has the given ICE session. The response is signed with the
// session's password, so no other host can fake it.
func CheckICE(ctx context.Context, at netip.AddrPort, ufrag, pwd string) error {
	key := stun.NewShortTermIntegrity(pwd)
	return binding(ctx, at, key, stun.NewUsername(ufrag+":probe"), priority{}, key)
}

// simplifyError reduces a network error to the part that helps an operator.
func simplifyError(err error) error {
	var netErr net.Error
	if errors.As(err, &netErr) && netErr.Timeout() || errors.Is(err, context.DeadlineExceeded) {
		return errors.New("no answer")
	}
	var op *net.OpError
	if errors.As(err, &op) {
		return op.Err
	}
	return err
}

// priority is the attribute that every ICE connectivity check carries (RFC 8445 7.1.1).
type priority struct{}

// AddTo adds the attribute.
func (priority) AddTo(m *stun.Message) error {
	m.Add(stun.AttrPriority, []byte{110, 255, 255, 255})
	return nil
}

// binding retransmits a binding request until it is answered. If key is set, the response must be signed with it.
func binding(ctx context.Context, to netip.AddrPort, key stun.MessageIntegrity, more ...stun.Setter) error {
	request, err := stun.Build(append(append([]stun.Setter{stun.TransactionID, stun.BindingRequest}, more...), stun.Fingerprint)...)
	if err != nil {
		return err
	}
	var d net.Dialer
	conn, err := d.DialContext(ctx, "udp", to.String())
	if err != nil {
		return simplifyError(err)
	}
	defer func() { _ = conn.Close() }()
	deadline, _ := ctx.Deadline()
	_ = conn.SetReadDeadline(deadline)
	stop := make(chan struct{})
	var sending sync.WaitGroup
	sending.Go(func() {
		for _, pause := range retransmitDelays {
			_, _ = conn.Write(request.Raw) // the reader sees a refusal
			timer := time.NewTimer(pause)
			select {
			case <-timer.C:
			case <-stop:
				timer.Stop()
				return
			}
		}
	})
	defer sending.Wait()
	defer close(stop)
	b := make([]byte, 1500)
	for {
		n, err := conn.Read(b)
		if err != nil {
			return simplifyError(err)
		}
		reply := &stun.Message{Raw: b[:n]}
		if reply.Decode() != nil || reply.TransactionID != request.TransactionID {
			continue
		}
		if reply.Type == stun.BindingSuccess && (key == nil || key.Check(reply) == nil) {
			return nil
		}
	}
}
