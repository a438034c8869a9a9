package sip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	sipgo "github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/node/gateway/sip/dtmf"
	"github.com/atoll-mesh/atoll/node/gateway/sip/lifetime"
	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

// resolution is that of a dialog's timers.
const resolution = 250 * time.Millisecond

var (
	// errRetry is for a request that the peer is expected to repeat in another form, or later.
	errRetry = errors.New("the request cannot be answered as it is")
	errPanic = errors.New("internal error")
)

// dialog is the signalling of one call.
type dialog struct {
	server         *Server
	trunk          *trunk
	call           *Call
	life           context.Context // outlasts the call, for its BYE
	began          time.Time
	tag, remoteTag string
	callID         sipgo.CallIDHeader
	port           uint16
	repeated       chan uint32 // the CSeq of a 200 that came again
	finished       chan struct{}

	inbox    sync.Mutex // guards sending to requests, and deaf
	requests chan *transport.Request
	deaf     bool

	// The dialog's goroutine owns the rest.
	contact               netip.AddrPort
	flow                  transport.Flow
	parties               []sipgo.Header // From, To and Call-ID of this side's requests
	routes                []sipgo.Uri
	target                sipgo.Uri
	sequence, remoteSeq   uint32
	session               sdp.Session
	timers                lifetime.Timers
	interval, minInterval time.Duration // of the session timer; the second is the largest Min-SE
	gotKey                bool          // by INFO
	takesUpdate           bool
	established           bool
	unacknowledged        *sipgo.Response
	answerInACK           bool
	pending               *attempt
	ack                   *sipgo.Request // the last that this side sent
}

func (d *dialog) trunkSent(r *transport.Request) bool {
	return r.From().Params.GetOr("tag", "") == d.remoteTag && d.server.isOfTrunk(d.trunk, r.Flow.Remote.Addr())
}

// enqueue reports false if the call is over.
func (d *dialog) enqueue(r *transport.Request) bool {
	d.inbox.Lock()
	defer d.inbox.Unlock()
	if d.deaf {
		return false
	}
	select {
	case d.requests <- r:
	default:
		d.server.dropped.Overload.Add(1)
		if !r.IsAck() {
			replyLater(r)
		}
	}
	return true
}

func replyLater(r *transport.Request) {
	r.Reply(sipgo.StatusInternalServerError, "Server Internal Error", sipgo.NewHeader("Retry-After", "1"))
}

// guard runs f, and ends the call if f panics.
func (d *dialog) guard(f func()) {
	defer func() {
		if cause := recover(); cause != nil {
			d.server.opts.Log.Error("a telephone call ended with a panic", "panic", cause, "stack", string(debug.Stack()))
			d.call.end(errPanic)
		}
	}()
	f()
}

func (d *dialog) spawn(f func()) { d.server.running.Go(func() { d.guard(f) }) }

func (d *dialog) run(invite *transport.Request) {
	answered := false
	d.guard(func() { answered = d.answer(invite) })
	if answered {
		d.guard(d.serve)
	} else if errors.Is(d.call.Err(), errPanic) {
		invite.Abandon()
	}
	d.call.HangUp()
	d.call.stream.Close()
	d.guard(d.refuseQueued)
	if !answered {
		return
	}
	d.server.countEnd(d)
	d.server.opts.Log.Debug("telephone call ended", "trunk", d.call.Trunk.Name, "reason", d.call.Err(), "took", time.Since(d.began))
	if !errors.Is(d.call.Err(), ErrHungUp) {
		d.guard(d.sayBye)
	}
}

func (d *dialog) answer(invite *transport.Request) bool {
	d.remoteSeq = invite.CSeq().SeqNo
	err := refuseExtensions(invite)
	if err == nil {
		err = d.negotiate(invite)
	}
	d.server.count(d.trunk, func(c *TrunkStatus) {
		switch {
		case err == nil:
			c.Calls++
			c.Answered++
			c.Incompatibility = ""
		case !errors.Is(err, errRetry):
			c.Incompatible++
			c.Incompatibility = err.Error()
		}
	})
	return err == nil
}

func (d *dialog) serve() {
	d.spawn(func() {
		if err := d.call.stream.Run(); err != nil {
			d.call.end(err)
		}
	})
	ticker := time.NewTicker(resolution)
	defer ticker.Stop()
	keepalives := time.NewTicker(keepAlive)
	defer keepalives.Stop()
	for {
		select {
		case <-d.call.Done():
			return
		case r := <-d.requests:
			d.handle(r)
		case <-d.pending.outcome():
			d.conclude()
		case sequence := <-d.repeated:
			if d.ack != nil && d.ack.CSeq().SeqNo == sequence {
				_ = d.nextHop().Send(d.ack) // the peer repeats its response again
			}
		case <-keepalives.C:
			if d.flow.Transport != transport.UDP { // proxies close idle connections
				d.flow.KeepAlive()
			}
		case <-ticker.C:
			d.tick(time.Now())
		}
	}
}

func (d *dialog) refuseQueued() {
	d.inbox.Lock()
	d.deaf = true
	close(d.requests)
	d.inbox.Unlock()
	for r := range d.requests {
		if !r.IsAck() {
			replyUnknownCall(r)
		}
	}
}

func (d *dialog) tick(now time.Time) {
	d.timers.Media(now, d.call.stream.Stats().LastPacket, d.session.Stream().Direction != sdp.Send|sdp.Receive)
	switch d.timers.Due(now, d.pending != nil) {
	case lifetime.Retransmit:
		_ = d.flow.Send(d.unacknowledged) // the timers end a call that never gets it
	case lifetime.Refresh:
		d.refresh()
	case lifetime.Probe:
		d.begin(d.newRequest(sipgo.OPTIONS))
	case lifetime.EndUnacknowledged:
		d.call.end(errNoACK)
	case lifetime.EndExpired:
		d.call.end(ErrExpired)
	case lifetime.EndSilent:
		d.call.end(ErrNoAudio)
	case lifetime.Wait:
	}
}

func (d *dialog) handle(r *transport.Request) {
	sequence := r.CSeq().SeqNo
	if r.IsAck() {
		if d.unacknowledged != nil && sequence == d.unacknowledged.CSeq().SeqNo {
			d.acknowledged(description(r.Request))
		}
		return
	}
	changesSession := r.IsInvite() || r.Method == sipgo.UPDATE
	if changesSession && sequence <= d.remoteSeq { // a late key or BYE still counts
		r.Reply(sipgo.StatusInternalServerError, "Request Out of Order")
		return
	}
	d.flow = r.Flow
	d.remoteSeq = max(d.remoteSeq, sequence)
	switch {
	case r.Method == sipgo.BYE:
		r.Reply(sipgo.StatusOK, "OK")
		d.call.end(ErrHungUp)
	case refuseExtensions(r) != nil:
	case changesSession:
		_ = d.negotiate(r) // the peer has been told, and the call goes on as it was
	case r.Method == sipgo.INFO:
		d.info(r)
	case r.Method == sipgo.OPTIONS:
		r.Reply(sipgo.StatusOK, "OK", capabilities()...)
	default:
		r.Reply(sipgo.StatusMethodNotAllowed, "Method Not Allowed", capabilities()...)
	}
}

// info accepts any body, because gateways end calls over a refused one.
func (d *dialog) info(r *transport.Request) {
	if key, ok := dtmf.ParseInfo(r.Body()); ok && strings.HasPrefix(strings.ToLower(header(r.Request, "Content-Type")), "application/dtmf") {
		d.gotKey = true
		d.call.stream.Info(key)
	}
	r.Reply(sipgo.StatusOK, "OK")
}

// negotiate answers an INVITE or an UPDATE.
func (d *dialog) negotiate(r *transport.Request) error {
	offer := description(r.Request)
	hasTimers := slices.Contains(tokens(r.Request, "Supported", "k", "Require"), "timer")
	timer, longEnough := lifetime.Negotiate(header(r.Request, "Session-Expires", "x"), hasTimers)
	switch exchanges := r.IsInvite() || offer != nil; {
	case exchanges && d.pending.offers():
		r.Reply(sipgo.StatusRequestPending, "Request Pending")
		return errRetry
	case exchanges && d.answerInACK:
		replyLater(r)
		return errRetry
	case !longEnough:
		r.Reply(422, "Session Interval Too Small", minSE(lifetime.MinInterval))
		return errRetry
	case r.IsInvite() && d.unacknowledged != nil: // the peer has the answer, and its ACK is lost
		d.acknowledged(nil)
	}
	var body []byte
	var err error
	if offer != nil {
		if body, err = d.session.Answer(offer); err == nil {
			err = d.applyMedia()
		}
	} else if r.IsInvite() {
		body = d.session.Offer()
		d.answerInACK = true
	}
	if err != nil {
		refuseOffer(r, err)
		return err
	}
	response := r.Response(sipgo.StatusOK, "OK", append(capabilities(), d.contactHeader())...)
	response.To().Params.Add("tag", d.tag)
	if timer.Interval > 0 {
		response.AppendHeader(sipgo.NewHeader("Session-Expires", timer.String()))
		if hasTimers {
			response.AppendHeader(sipgo.NewHeader("Require", "timer"))
		}
	}
	setDescription(response, body)
	r.Respond(response)

	d.follow(r.Request, r.Contact())
	d.interval = timer.Interval
	d.timers.Refreshed(time.Now(), timer.Interval, !timer.ByClient)
	if r.IsInvite() {
		d.unacknowledged = response
		d.timers.Answered(time.Now())
	}
	return nil
}

// follow notes where the peer wants requests, which, and how rarely.
func (d *dialog) follow(m sipgo.Message, contact *sipgo.ContactHeader) {
	if contact != nil {
		d.target = contact.Address
	}
	d.minInterval = max(d.minInterval, lifetime.ParseSession(header(m, "Min-SE"), true).Interval)
	if allowed := tokens(m, "Allow"); allowed != nil {
		d.takesUpdate = slices.Contains(allowed, "update")
	}
}

func (d *dialog) contactHeader() sipgo.Header {
	if d.call.invite.Recipient.IsEncrypted() && d.call.transport == transport.TLS {
		uri := contactURI(d.call.Trunk.Account.User, d.contact, transport.TCP)
		uri.Scheme = "sips"
		return &sipgo.ContactHeader{Address: uri}
	}
	return &sipgo.ContactHeader{Address: contactURI(d.call.Trunk.Account.User, d.contact, d.call.transport)}
}

func (d *dialog) acknowledged(answer []byte) {
	d.unacknowledged = nil
	d.timers.Acknowledged()
	if d.answerInACK {
		d.answerInACK = false
		// An ACK cannot be refused. A call that has audio keeps it if the answer is merely missing.
		if err := d.accept(answer); err != nil && (answer != nil || !d.established) {
			d.call.end(fmt.Errorf("use the peer's answer: %w", err))
			return
		}
	}
	if !d.established {
		d.established = true
		d.spawn(func() {
			d.server.opts.Handle(d.call)
			d.call.HangUp()
		})
	}
}

func (d *dialog) accept(answer []byte) error {
	if err := d.session.Accept(answer); err != nil {
		return err
	}
	return d.applyMedia()
}

func (d *dialog) applyMedia() error {
	agreed := d.session.Stream()
	sampleRate, err := d.call.stream.Apply(agreed, d.mayReach(agreed.Remote.Addr()))
	if !d.established {
		d.call.SampleRate = sampleRate
	}
	return err
}

// mayReach reports whether audio may go to an address that the peer names. A provider passes on what a telephone behind
// some NAT says, which must not aim audio at this machine, at its private network or at a group.
func (d *dialog) mayReach(address netip.Addr) bool {
	peer := d.flow.Remote.Addr()
	if address == peer || d.server.isOfTrunk(d.trunk, address) {
		return true
	}
	isOwn := address == d.contact.Addr() || address == d.flow.Local().Addr() || slices.Contains(d.server.opts.Public(), address)
	return address.IsGlobalUnicast() && !isOwn && (!isInternal(address) || isInternal(peer))
}
