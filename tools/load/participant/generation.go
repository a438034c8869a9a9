package participant

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
)

// unusedAttribute is a STUN attribute that no peer sends. An agent that looks for nominations in it knows only USE-CANDIDATE.
const unusedAttribute = 0xC0FF

// generation is one ICE session of a transport: the first, or that of a restart.
type generation struct {
	number int
	agent  *ice.Agent
	conn   *ice.Conn // nil until the checks have begun
	ctx    context.Context
	end    context.CancelFunc
}

// gather makes the next generation and waits for its candidates. It lasts until it fails, is ended, or the transport closes.
func (t *Transport) gather() (*generation, error) {
	g := &generation{number: int(t.generations.Add(1))}
	options := []ice.AgentOption{
		ice.WithNetworkTypes([]ice.NetworkType{ice.NetworkTypeUDP4}),
		ice.WithCandidateTypes([]ice.CandidateType{ice.CandidateTypeHost}),
		ice.WithMulticastDNSMode(ice.MulticastDNSModeDisabled),
		ice.WithIncludeLoopback(),
		ice.WithCheckInterval(20 * time.Millisecond),
		ice.WithMaxBindingRequests(500), // the default of 7 would give up after 140 ms at a busy node
		ice.WithHostAcceptanceMinWait(0),
		ice.WithPrflxAcceptanceMinWait(0),
	}
	if t.firefox {
		options = append(options, ice.WithNominationAttribute(unusedAttribute))
	} else {
		options = append(options, ice.WithBindingRequestHandler(func(m *stun.Message, _, _ ice.Candidate, pair *ice.CandidatePair) bool {
			return t.onCheck(g, pair, nominationOf(m))
		}))
	}
	closeSocket := func() {}
	if t.network != nil {
		socket, err := t.listen(g)
		if err != nil {
			return nil, err
		}
		mux := ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: socket})
		closeSocket, options = func() { _ = mux.Close() }, append(options, ice.WithUDPMux(mux))
	}
	var err error
	if g.agent, err = ice.NewAgentWithOptions(options...); err != nil {
		closeSocket()
		return nil, fmt.Errorf("make ice agent: %w", err)
	}
	g.ctx, g.end = context.WithCancel(t.ctx)
	t.done.Go(func() {
		<-g.ctx.Done()
		_ = g.agent.GracefulClose()
		closeSocket()
	})
	gathered := make(chan struct{})
	err = errors.Join(
		g.agent.OnConnectionStateChange(func(s ice.ConnectionState) {
			if s == ice.ConnectionStateFailed {
				g.end()
			}
		}),
		g.agent.OnCandidate(func(c ice.Candidate) {
			if c == nil {
				close(gathered)
			}
		}),
		g.agent.GatherCandidates())
	if err != nil {
		g.end()
		return nil, fmt.Errorf("gather candidates: %w", err)
	}
	select {
	case <-gathered:
		return g, nil
	case <-g.ctx.Done():
		return nil, fmt.Errorf("gather candidates: %w", g.ctx.Err())
	}
}

// listen opens a generation's socket. As in a browser, generations share none: the older one's keepalives would claim the packets of
// a node that both reach.
func (t *Transport) listen(g *generation) (net.PacketConn, error) {
	socket, err := t.network.ListenPacket(netip.AddrPortFrom(t.network.Addr(), 0).String())
	if err != nil {
		return nil, fmt.Errorf("open media socket: %w", err)
	}
	if d, ok := socket.(diverter); ok {
		d.Divert(func(packet []byte, arrived time.Time) { t.receive(g, packet[:0], packet, arrived) })
	}
	if t.onProtected != nil {
		return tappedSocket{socket, t.onProtected}, nil
	}
	return socket, nil
}

// diverter is a socket that delivers media directly, on its own goroutine, bypassing the ICE agent.
type diverter interface {
	Divert(func(packet []byte, arrived time.Time))
}

// tappedSocket shows the SRTP and SRTCP packets that it reads.
type tappedSocket struct {
	net.PacketConn
	tap func(from netip.AddrPort, packet []byte)
}

func (s tappedSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := s.PacketConn.ReadFrom(b)
	if udp, ok := from.(*net.UDPAddr); ok && err == nil && isMedia(b[:n]) {
		s.tap(netip.AddrPortFrom(udp.AddrPort().Addr().Unmap(), udp.AddrPort().Port()), b[:n])
	}
	return n, from, err
}

// start begins the checks of a generation. It receives from then on.
func (t *Transport) start(g *generation, remote Remote) error {
	for _, s := range remote.Candidates {
		c, err := ice.UnmarshalCandidate(s)
		if err == nil {
			err = g.agent.AddRemoteCandidate(c)
		}
		if err != nil {
			return fmt.Errorf("candidate %q: %w", s, err)
		}
	}
	start := g.agent.StartAccept
	if remote.Controlled {
		start = g.agent.StartDial
	}
	conn, err := start(remote.Ufrag, remote.Pwd)
	if err != nil {
		return fmt.Errorf("start ice: %w", err)
	}
	g.conn = conn
	t.done.Go(func() { t.read(g) })
	return nil
}

// Restart restarts ICE on a connected transport and returns its new credentials. The DTLS association and the keys are kept, and the
// uplink stays where it is until the peer nominates a pair of the new generation.
func (t *Transport) Restart(remote Remote) (ufrag, pwd string, err error) {
	if t.uplink.Load() == nil {
		return "", "", errors.New("restart: not connected")
	}
	g, err := t.gather()
	if err != nil {
		return "", "", err
	}
	if ufrag, pwd, err = g.agent.GetLocalUserCredentials(); err == nil {
		err = t.start(g, remote)
	}
	if err != nil {
		g.end()
		return "", "", fmt.Errorf("restart: %w", err)
	}
	t.done.Go(func() {
		if g.agent.AwaitConnect(g.ctx) == nil {
			t.onConnected(g)
		}
	})
	return ufrag, pwd, nil
}
