package sip

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	sipgo "github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/node/gateway/sip/media"
	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

// queuedRequests is how many messages may wait for one dialog.
const queuedRequests = 32

func replyUnknownCall(r *transport.Request) {
	r.Reply(sipgo.StatusCallTransactionDoesNotExists, "Call/Transaction Does Not Exist")
}

func replyUnavailable(r *transport.Request) {
	r.Reply(sipgo.StatusServiceUnavailable, "Service Unavailable")
}

// receive passes a request to its dialog, or answers it.
func (s *Server) receive(r *transport.Request) {
	tag, inDialog := r.To().Params.Get("tag")
	if d := s.find(tag, r); d != nil && d.trunkSent(r) && d.enqueue(r) {
		return
	}
	switch {
	case r.IsAck():
	case inDialog, r.Method == sipgo.BYE, r.Method == sipgo.INFO, r.Method == sipgo.UPDATE:
		replyUnknownCall(r)
	case r.IsInvite():
		s.answer(r)
	case r.Method != sipgo.OPTIONS:
		r.Reply(sipgo.StatusMethodNotAllowed, "Method Not Allowed", capabilities()...)
	case s.isDraining(): // trunks choose their nodes by OPTIONS
		replyUnavailable(r)
	default:
		r.Reply(sipgo.StatusOK, "OK", append(capabilities(), sipgo.NewHeader("Accept", sdpType))...)
	}
}

// receiveStray acknowledges a retransmitted 200 again.
func (s *Server) receiveStray(response *sipgo.Response) {
	d := s.find(response.From().Params.GetOr("tag", ""), response)
	if d != nil && response.IsSuccess() && response.CSeq().MethodName == sipgo.INVITE {
		select {
		case d.repeated <- response.CSeq().SeqNo:
		default:
		}
	}
}

func (s *Server) find(tag string, m sipgo.Message) *dialog {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.dialogs[tag]; d != nil && d.callID == *m.CallID() {
		return d
	}
	return nil
}

func (s *Server) isDraining() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusesCalls()
}

// answer begins a call.
func (s *Server) answer(r *transport.Request) {
	s.mu.Lock()
	t := s.trunkFor(r.Flow.Remote.Addr(), userOf(r.Recipient))
	if t == nil || s.refusesCalls() || len(s.dialogs) >= maxDialogs {
		s.mu.Unlock()
		replyUnavailable(r)
		return
	}
	call := &Call{Trunk: t.settings, Called: printable(userOf(r.Recipient)), invite: r.Request, transport: r.Flow.Transport}
	s.mu.Unlock()
	if r.Contact() == nil {
		r.Reply(sipgo.StatusBadRequest, "Missing Contact")
		return
	}
	call.Number, call.Name = callerOf(r.Request)
	d := s.newDialog(t, call, r)
	conn, port, err := s.openMedia()
	if err != nil {
		s.opts.Log.Debug("no port for a telephone call", "trunk", call.Trunk.Name, "error", err)
		s.count(t, func(c *TrunkStatus) { c.Busy++ })
		replyUnavailable(r)
		return
	}
	d.port = port
	d.session.Local = netip.AddrPortFrom(d.contact.Addr().WithZone(""), port)
	call.stream = media.New(conn, d.session.Secret, func(source netip.Addr) bool { return s.isOfTrunk(t, source) })
	if !s.start(d, r) {
		call.stream.Close()
		replyUnavailable(r)
	}
}

func (s *Server) newDialog(t *trunk, call *Call, r *transport.Request) *dialog {
	d := &dialog{
		server: s, trunk: t, call: call, began: time.Now(), tag: rand.Text(), callID: *r.CallID(), remoteTag: r.From().Params.GetOr("tag", ""),
		contact: s.contactFor(t, r.Flow, addressOf(r.Recipient)), flow: r.Flow,
		session:  sdp.Session{ID: mathrand.Uint32(), RequireSRTP: call.Trunk.SRTP},
		requests: make(chan *transport.Request, queuedRequests), repeated: make(chan uint32, 1), finished: make(chan struct{}),
	}
	_, _ = rand.Read(d.session.Secret[:]) // it never fails
	call.life, call.end = context.WithCancelCause(context.Background())
	local, remote := r.To().AsFrom(), r.From().AsTo()
	local.Params.Add("tag", d.tag)
	d.parties = []sipgo.Header{&local, &remote, &d.callID}
	for _, h := range r.GetHeaders("Record-Route") {
		if route, ok := h.(*sipgo.RecordRouteHeader); ok {
			d.routes = append(d.routes, route.Address)
		}
	}
	return d
}

// start runs a dialog, unless its trunk has been removed meanwhile.
func (s *Server) start(d *dialog, invite *transport.Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d.trunk.removed {
		return false
	}
	s.dialogs[d.tag] = d
	d.life = s.life
	s.running.Go(func() {
		d.run(invite)
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.dialogs, d.tag)
		close(d.finished)
	})
	return true
}

// refuseExtensions answers a request that requires what the node lacks.
func refuseExtensions(r *transport.Request) error {
	lacking := slices.DeleteFunc(tokens(r.Request, "Require"), func(name string) bool { return slices.Contains(extensions, name) })
	if len(lacking) == 0 {
		return nil
	}
	names := strings.Join(lacking, ", ")
	r.Reply(sipgo.StatusBadExtension, "Bad Extension", sipgo.NewHeader("Unsupported", names))
	return fmt.Errorf("the trunk requires the extension %s", printable(names))
}

// refuseOffer answers a request whose offer is of no use.
func refuseOffer(r *transport.Request, err error) {
	if errors.Is(err, sdp.ErrMalformed) {
		r.Reply(sipgo.StatusBadRequest, "Bad Request", warning(err))
	} else {
		r.Reply(sipgo.StatusNotAcceptableHere, "Not Acceptable Here", warning(err))
	}
}
