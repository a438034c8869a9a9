package resume

import (
	"context"
	"slices"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

const maxChannels = 4096 // in each direction

// outboundChannel is the bridge channel of a client connected here, whose participant is at another node.
type outboundChannel struct {
	*pipe
	answer chan wire.ChannelOpened // buffered for the one answer
}

// inboundKey identifies a channel that another node opened here.
type inboundKey struct {
	peer identity.Name
	id   uint64
}

// inboundChannel is the bridge channel of a local participant, whose client is connected to another node.
type inboundChannel struct {
	*pipe
	room string
}

// pipe is one end of a channel between two nodes.
type pipe struct {
	s      *Service
	peer   identity.Name
	id     uint64
	opener bool // this node opened it
	end    bridge.End

	mu       sync.Mutex
	sent     uint64
	received uint64
	closed   bool
}

// Send implements bridge.Way.
func (p *pipe) Send(text []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return false
	}
	p.sent++
	return p.s.cfg.Mesh.Send(p.peer, wire.ChannelText{ID: p.id, Opener: p.opener, Seq: p.sent, Text: text})
}

// Close implements bridge.Way.
func (p *pipe) Close(code bridge.Status, reason string) {
	if p.finish() {
		p.s.cfg.Mesh.Send(p.peer, wire.ChannelClosed{ID: p.id, Opener: p.opener, Status: uint16(code), Reason: reason})
	}
}

// finish closes this end of the pipe and reports whether it was open.
func (p *pipe) finish() bool {
	p.mu.Lock()
	closed := p.closed
	p.closed = true
	p.mu.Unlock()
	p.s.mu.Lock()
	if p.opener {
		if o := p.s.outbound[p.id]; o != nil && o.pipe == p {
			delete(p.s.outbound, p.id)
		}
	} else if a := p.s.inbound[inboundKey{p.peer, p.id}]; a != nil && a.pipe == p {
		delete(p.s.inbound, inboundKey{p.peer, p.id})
	}
	p.s.mu.Unlock()
	return !closed
}

// handleText handles a message from the other node.
func (p *pipe) handleText(f wire.ChannelText) {
	p.mu.Lock()
	closed := p.closed
	p.received++
	gap := f.Seq != p.received
	p.mu.Unlock()
	switch {
	case closed:
	case gap:
		p.Close(bridge.StatusTryAgainLater, "messages were lost")
		p.end.Ended(bridge.StatusTryAgainLater, "messages were lost")
	default:
		p.end.Text(f.Text)
	}
}

// handleClosed handles the close of the other end, or the loss of its node.
func (p *pipe) handleClosed(code bridge.Status, reason string) {
	if p.finish() && p.end != nil { // end is nil while the channel is being refused
		p.end.Ended(code, reason)
	}
}

// Open implements bridge.Elsewhere.
func (s *Service) Open(ctx context.Context, a bridge.Address, client bridge.End) (bridge.Way, bool) {
	endpoint, err := room.ParseEndpointID(a.Endpoint)
	if err != nil {
		return nil, false
	}
	likely, ok := s.cfg.Rooms.Serving(a.Conference, a.Endpoint)
	if !ok {
		if likely, err = identity.ParseName(a.Node); err != nil {
			return nil, false
		}
	}
	if likely == s.cfg.Self {
		s.mu.Lock()
		likely = s.moved.Lookup(a.Endpoint)
		s.mu.Unlock()
	}
	unasked := nearestFirst(s.members(), s.cfg.Self)
	for len(unasked) > 0 && ctx.Err() == nil {
		k := max(slices.Index(unasked, likely), 0)
		open := wire.ChannelOpen{Conference: a.Conference, Endpoint: endpoint, Password: a.Password}
		p, next := s.openAt(ctx, unasked[k], open, client)
		if p != nil {
			return p, true
		}
		likely = next
		unasked = slices.Delete(unasked, k, k+1)
	}
	return nil, false
}

// openAt asks one node to open the channel. On a refusal it returns the node to ask next, if any.
func (s *Service) openAt(ctx context.Context, at identity.Name, f wire.ChannelOpen, client bridge.End) (*pipe, identity.Name) {
	s.mu.Lock()
	if s.closed || len(s.outbound) >= maxChannels {
		s.mu.Unlock()
		return nil, ""
	}
	s.lastID++
	f.ID = s.lastID
	o := &outboundChannel{&pipe{s: s, peer: at, id: f.ID, opener: true, end: client}, make(chan wire.ChannelOpened, 1)}
	s.outbound[f.ID] = o
	s.mu.Unlock()
	if !s.cfg.Mesh.Send(at, f) {
		o.finish()
		return nil, ""
	}
	select {
	case answer := <-o.answer:
		if answer.OK {
			return o.pipe, ""
		}
		o.finish()
		return nil, answer.At
	case <-ctx.Done():
	case <-s.ctx.Done():
	}
	o.Close(bridge.StatusGoingAway, "the client is gone")
	return nil, ""
}

func (s *Service) handleChannelOpened(from identity.Name, f wire.ChannelOpened) {
	s.mu.Lock()
	o := s.outbound[f.ID]
	s.mu.Unlock()
	if o == nil || o.peer != from {
		return
	}
	select {
	case o.answer <- f:
	default:
	}
}

// handleChannelOpen opens a local participant's channel for a client at another node.
func (s *Service) handleChannelOpen(from identity.Name, f wire.ChannelOpen) {
	jid := s.cfg.Rooms.RoomOf(f.Conference, string(f.Endpoint), f.Password)
	if !s.mayProxy(from, jid) {
		s.cfg.Mesh.Send(from, wire.ChannelOpened{ID: f.ID})
		return
	}
	p := &pipe{s: s, peer: from, id: f.ID}
	s.mu.Lock()
	_, twice := s.inbound[inboundKey{from, f.ID}]
	full := s.closed || twice || len(s.inbound) >= maxChannels
	if !full {
		s.inbound[inboundKey{from, f.ID}] = &inboundChannel{p, jid}
	}
	s.mu.Unlock()
	if full {
		s.cfg.Mesh.Send(from, wire.ChannelOpened{ID: f.ID})
		return
	}
	p.mu.Lock() // later frames wait until p.end is set
	end, ok := s.cfg.Channels.Accept(f.Conference, string(f.Endpoint), f.Password, p)
	if ok {
		p.end = end
	}
	p.mu.Unlock()
	if ok {
		s.cfg.Mesh.Send(from, wire.ChannelOpened{ID: f.ID, OK: true})
		return
	}
	p.finish()
	at, known := s.cfg.Rooms.Serving(f.Conference, string(f.Endpoint))
	if !known {
		s.mu.Lock()
		at = s.moved.Lookup(string(f.Endpoint))
		s.mu.Unlock()
	}
	if at == s.cfg.Self || at == from {
		at = ""
	}
	s.cfg.Mesh.Send(from, wire.ChannelOpened{ID: f.ID, At: at})
}

// findPipe returns this node's end of a channel, or nil.
func (s *Service) findPipe(from identity.Name, id uint64, theirs bool) *pipe {
	s.mu.Lock()
	defer s.mu.Unlock()
	if theirs {
		if a := s.inbound[inboundKey{from, id}]; a != nil {
			return a.pipe
		}
		return nil
	}
	if o := s.outbound[id]; o != nil && o.peer == from {
		return o.pipe
	}
	return nil
}

func (s *Service) handleChannelText(from identity.Name, f wire.ChannelText) {
	if p := s.findPipe(from, f.ID, f.Opener); p != nil {
		p.handleText(f)
	}
}

func (s *Service) handleChannelClosed(from identity.Name, f wire.ChannelClosed) {
	if p := s.findPipe(from, f.ID, f.Opener); p != nil {
		p.handleClosed(bridge.Status(f.Status), f.Reason)
	}
}

// closeChannels closes the channels to the nodes for which gone returns true.
func (s *Service) closeChannels(gone func(identity.Name) bool) {
	s.mu.Lock()
	var broken []*pipe
	for _, o := range s.outbound {
		if gone(o.peer) {
			broken = append(broken, o.pipe)
		}
	}
	for _, a := range s.inbound {
		if gone(a.peer) {
			broken = append(broken, a.pipe)
		}
	}
	s.mu.Unlock()
	for _, p := range broken {
		p.handleClosed(bridge.StatusTryAgainLater, "the other node is unreachable")
	}
}
