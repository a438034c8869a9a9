package sip

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	sipgo "github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/node/gateway/sip/lifetime"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

// attempt is a request that this side has sent within a dialog. A nil attempt never ends.
type attempt struct {
	request *sipgo.Request
	done    chan struct{}
	// The following are valid once done is closed.
	flow     transport.Flow
	response *sipgo.Response
	err      error
}

func (a *attempt) outcome() <-chan struct{} {
	if a == nil {
		return nil
	}
	return a.done
}

func (a *attempt) offers() bool { return a != nil && a.request.IsInvite() }

func (d *dialog) newRequest(method sipgo.RequestMethod) *sipgo.Request {
	if method != sipgo.ACK {
		d.sequence++
	}
	request := newRequest(method, d.target, d.flow.Transport, d.contact, d.sequence, d.parties...)
	for _, route := range d.routes {
		request.AppendHeader(&sipgo.RouteHeader{Address: route})
	}
	return request
}

// nextHop returns the way for a request. It leaves out a proxy that has not asked to stay on the path, if the trunk also
// has the address behind it. In place of a connection that has closed, it takes that of the account.
func (d *dialog) nextHop() transport.Flow {
	flow, uri := d.flow, d.target
	if len(d.routes) > 0 {
		uri = d.routes[0]
	}
	d.server.mu.Lock()
	defer d.server.mu.Unlock()
	switch next, account := addressOf(uri), d.trunk.flow; {
	case flow.Transport == transport.UDP && next.Addr() != flow.Remote.Addr() && d.trunk.has(next.Addr()):
		flow.Remote = netip.AddrPortFrom(next.Addr(), cmp.Or(next.Port(), uint16(sipgo.DefaultUdpPort)))
	case flow.IsOpen():
	case account.Transport == flow.Transport && account.Remote.Addr() == flow.Remote.Addr():
		return account
	case !next.Addr().IsValid():
		flow.ServerName = uri.Host
	}
	return flow
}

func (a *attempt) run(ctx context.Context) {
	defer close(a.done)
	a.flow, a.err = a.flow.Connect(ctx)
	if a.err == nil {
		a.err = errPanic // unless Do returns
		a.response, a.err = a.flow.Do(ctx, a.request)
	}
}

func (d *dialog) newAttempt(request *sipgo.Request) *attempt {
	return &attempt{request: request, done: make(chan struct{}), flow: d.nextHop()}
}

func (d *dialog) begin(request *sipgo.Request) {
	a := d.newAttempt(request)
	d.pending = a
	d.spawn(func() { a.run(d.call.life) })
}

func (d *dialog) sayBye() { d.newAttempt(d.newRequest(sipgo.BYE)).run(d.life) }

func (d *dialog) refresh() {
	method, offer := sipgo.UPDATE, []byte(nil)
	if !d.takesUpdate {
		method, offer = sipgo.INVITE, d.session.Repeat()
	}
	request := d.newRequest(method)
	timer := lifetime.Session{Interval: max(d.interval, d.minInterval), ByClient: true}
	for _, h := range append(capabilities(), d.contactHeader(), sipgo.NewHeader("Session-Expires", timer.String())) {
		request.AppendHeader(h)
	}
	if d.minInterval > 0 {
		request.AppendHeader(minSE(d.minInterval))
	}
	setDescription(request, offer)
	d.begin(request)
}

// conclude takes the outcome of a probe or a refresh.
func (d *dialog) conclude() {
	a, now, status := d.pending, time.Now(), 0
	d.pending = nil
	if a.err == nil {
		status = a.response.StatusCode
	}
	if a.flow.Transport != transport.UDP && a.err == nil {
		d.flow = a.flow
	}
	gone := errors.Is(a.err, transport.ErrTimeout) || status == sipgo.StatusRequestTimeout || status == sipgo.StatusCallTransactionDoesNotExists
	switch {
	case a.request.Method == sipgo.OPTIONS:
		// A peer that cannot be reached, as a proxy says with 477 or 503, may still resume a call on hold.
		unreachable := a.err != nil || status == 477 || status == sipgo.StatusServiceUnavailable
		if (gone || unreachable && !d.call.OnHold()) && now.Sub(d.call.stream.Stats().LastPacket) > 5*time.Second {
			d.call.end(ErrNoAudio)
		}
	case gone:
		d.call.end(ErrExpired)
	case status/100 == 2:
		d.refreshed(now, a)
	default:
		if status == 422 {
			d.follow(a.response, nil)
		}
		d.takesUpdate = d.takesUpdate && status != sipgo.StatusMethodNotAllowed && status != sipgo.StatusNotImplemented
		d.timers.RefreshFailed(now)
	}
}

func (d *dialog) refreshed(now time.Time, a *attempt) {
	d.follow(a.response, a.response.Contact())
	timer := lifetime.ParseSession(header(a.response, "Session-Expires", "x"), true)
	if timer.Interval == 0 { // the peer lacks the extension, and a proxy may still count
		timer = lifetime.Session{Interval: d.interval, ByClient: true}
	}
	d.interval = max(timer.Interval, d.minInterval, lifetime.MinInterval)
	d.timers.Refreshed(now, d.interval, timer.ByClient)
	if a.offers() {
		d.ack = d.newRequest(sipgo.ACK)
		_ = a.flow.Send(d.ack)                // the peer repeats its response
		_ = d.accept(description(a.response)) // the offer has changed nothing, so the call can go on without an answer
	}
}
