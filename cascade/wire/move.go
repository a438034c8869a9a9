package wire

import (
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Prepare asks the receiver to create a path for a client that the sender serves: an ICE transport that forwards encrypted packets. The
// reply is Prepared.
type Prepare struct {
	Room     string
	Endpoint room.EndpointID
	Move     uint32 // chosen by the sender, unique among its moves to the receiver, below FirstTunnel
	// Ufrag, Pwd and Standby are reserved: no node sets or reads them.
	Ufrag, Pwd string
	Standby    bool
	// Sources are those that the client receives. The receiver subscribes to them in advance, so that they continue after the move.
	Sources []SourceDemand
}

// SourceDemand is a source and the height at which it is wanted.
type SourceDemand struct {
	Source room.SourceName
	Height int
}

// Prepared is the reply to Prepare. Unless Code is CodeOK, there is no path and the other fields are empty.
type Prepared struct {
	Room        string
	Move        uint32
	Code        Code
	Ufrag, Pwd  string
	Fingerprint string // of the receiver's DTLS certificate, for a client that starts a new session
	Candidates  []Candidate
	Socket      string // scheme and host of the receiver's WebSockets; may be empty
	SCTP        bool   // the node serves bridge channels over SCTP
}

// Candidate is a host candidate of the path: UDP, component 1.
type Candidate struct {
	Addr       netip.AddrPort
	Priority   uint32
	Foundation string
}

// ClientCredentials carries the client's ICE credentials for a path.
type ClientCredentials struct {
	Room       string
	Move       uint32
	Ufrag, Pwd string
}

// PathState reports a change of a path's state.
type PathState struct {
	Room  string
	Move  uint32
	State State
}

// State is the ICE state of a path. Unknown values are ignored.
type State = uint8

// The states of a path.
const (
	PathChecked State = iota + 1 // the client's first authenticated check has arrived
	PathValid                    // the client has answered a check
	PathLost                     // the client has stopped answering, and the path is closed
	PathOpen                     // a warm path exists
	PathYielded                  // the standby has closed a warm path on which it had claimed the client
)

// Transfer makes the receiver the owner of a participant and its path. It carries keys and is never relayed. The reply is TransferReply.
type Transfer struct {
	Room     string
	Endpoint room.EndpointID
	Move     uint32
	Epoch    room.Epoch
	Value    []byte // encoded by cascade/session
	// Subscriptions are the participant's sources that the sender still needs. Each acts as a Subscribe.
	Subscriptions []Subscription
}

// Subscription is the sender's subscription to a source whose origin is the receiver.
type Subscription struct {
	Sub     uint32
	Source  room.SourceName
	Height  int
	Heights []int // as in Subscribe
}

// TransferReply is the reply to Transfer. Unless Code is CodeOK, the receiver has done nothing and the sender may keep the participant.
type TransferReply struct {
	Room string
	Move uint32
	Code Code
}

// CancelMove ends a move from either side, closing its path and its tunnel. It has no reply.
type CancelMove struct {
	Room string
	Move uint32
	Ours bool // the sender of this frame chose the move's number
}

func (f Prepare) room() string           { return f.Room }
func (f Prepared) room() string          { return f.Room }
func (f ClientCredentials) room() string { return f.Room }
func (f PathState) room() string         { return f.Room }
func (f Transfer) room() string          { return f.Room }
func (f TransferReply) room() string     { return f.Room }
func (f CancelMove) room() string        { return f.Room }

func (f *Prepare) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.Endpoint)
	c.move(&f.Move)
	text(c, &f.Ufrag, maxICE)
	text(c, &f.Pwd, maxICE)
	c.flag(&f.Standby)
	list(c, &f.Sources, maxSources, func(c *coder, w *SourceDemand) {
		source(c, &w.Source)
		c.height(&w.Height)
	})
	if (f.Ufrag == "") != (f.Pwd == "") {
		c.fail("incomplete ICE credentials")
	}
}

func (f *Prepared) fields(c *coder) {
	c.room(&f.Room)
	c.move(&f.Move)
	number(c, &f.Code, 0, 1<<8-1)
	text(c, &f.Ufrag, maxICE)
	text(c, &f.Pwd, maxICE)
	text(c, &f.Fingerprint, maxText)
	list(c, &f.Candidates, maxCandidates, candidate)
	text(c, &f.Socket, maxText)
	if c.hasTrailing(f.SCTP) {
		c.flag(&f.SCTP)
	}
	if f.Code == CodeOK && (f.Ufrag == "" || f.Pwd == "") {
		c.fail("prepared transport has no ICE credentials")
	}
}

func candidate(c *coder, x *Candidate) {
	c.addr(&x.Addr)
	number(c, &x.Priority, 0, 1<<32-1)
	text(c, &x.Foundation, maxLabel)
}

func (f *ClientCredentials) fields(c *coder) {
	c.room(&f.Room)
	c.move(&f.Move)
	text(c, &f.Ufrag, maxICE)
	text(c, &f.Pwd, maxICE)
	if f.Ufrag == "" || f.Pwd == "" {
		c.fail("missing ICE credentials")
	}
}

func (f *PathState) fields(c *coder) {
	c.room(&f.Room)
	c.move(&f.Move)
	number(c, &f.State, 1, 1<<8-1)
}

func (f *Transfer) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.Endpoint)
	c.move(&f.Move)
	number(c, &f.Epoch, 1, maxUint64)
	c.bytes(&f.Value, MaxValue)
	list(c, &f.Subscriptions, maxSources, func(c *coder, p *Subscription) {
		number(c, &p.Sub, 0, FirstTunnel-1)
		source(c, &p.Source)
		c.height(&p.Height)
		c.heights(p.Height, &p.Heights)
	})
}

func (f *TransferReply) fields(c *coder) {
	c.room(&f.Room)
	c.move(&f.Move)
	number(c, &f.Code, 0, 1<<8-1)
}

func (f *CancelMove) fields(c *coder) {
	c.room(&f.Room)
	c.move(&f.Move)
	c.flag(&f.Ours)
}

func (c *coder) move(v *uint32) { number(c, v, 1, FirstTunnel-1) }

// addr codes an address and port in netip's canonical text form.
func (c *coder) addr(v *netip.AddrPort) {
	s := v.String()
	text(c, &s, maxLabel)
	if c.err != nil {
		return
	}
	a, err := netip.ParseAddrPort(s)
	switch {
	case err != nil:
		c.err = err
	case a.String() != s || a.Addr().Zone() != "":
		c.fail("invalid address %q", s)
	case c.reading:
		*v = a
	}
}
