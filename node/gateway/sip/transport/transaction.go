package transport

import (
	"context"
	"errors"
	"net"
	"sync/atomic"

	"github.com/emiago/sipgo/sip"
)

// ErrTimeout is the error for a request that has got no final response.
var ErrTimeout = errors.New("no response")

// Request is a request from a peer.
type Request struct {
	*sip.Request
	Flow Flow

	tx      *sip.ServerTx // nil: a retransmission is taken for a new request
	refused atomic.Bool   // the ACK belongs to the transaction
}

// Response returns a response to the request, which is not sent yet.
func (r *Request) Response(status int, reason string, headers ...sip.Header) *sip.Response {
	response := sip.NewResponseFromRequest(r.Request, status, reason, nil)
	for _, header := range headers {
		response.AppendHeader(header)
	}
	return response
}

// Respond sends the final response. If it is lost, the peer's timers apply.
func (r *Request) Respond(response *sip.Response) {
	if r.tx == nil {
		_ = r.Flow.Send(response)
		return
	}
	r.refused.Store(!response.IsSuccess())
	_ = r.tx.Respond(response)
}

// Reply sends a final response without a body.
func (r *Request) Reply(status int, reason string, headers ...sip.Header) {
	r.Respond(r.Response(status, reason, headers...))
}

// Abandon ends the transaction of a request that may not have been answered.
func (r *Request) Abandon() {
	if r.tx != nil {
		r.tx.Terminate()
	}
}

func (e *Endpoint) receiveRequest(r *Request, wellFormed bool) {
	wellFormed = wellFormed && r.CSeq().MethodName == r.Method
	if r.IsCancel() && wellFormed {
		r.CSeq().MethodName = sip.INVITE // for the key of what it cancels
	}
	key, err := sip.ServerTxKeyMake(r.Request)
	if err != nil || !wellFormed {
		e.cfg.Dropped.Malformed.Add(1)
		if !r.IsAck() {
			r.Reply(sip.StatusBadRequest, "Bad Request")
		}
		return
	}
	key = r.Flow.Remote.Addr().String() + " " + key
	e.mu.Lock()
	known := e.servers[key]
	e.mu.Unlock()
	switch {
	case r.IsCancel():
		r.CSeq().MethodName = sip.CANCEL
		if known == nil {
			r.Reply(sip.StatusCallTransactionDoesNotExists, "Call/Transaction Does Not Exist")
		} else { // without effect, because every INVITE is answered at once
			r.Reply(sip.StatusOK, "OK")
		}
	case known != nil && (!r.IsAck() || known.refused.Load()):
		_ = known.tx.Receive(r.Request) // it refuses only another method, which has another key
	case r.IsAck(), r.Method == sip.OPTIONS:
		e.cfg.Request(r)
	case !e.begin(key, r) && !r.To().Params.Has("tag"): // calls go on without transactions, but none begins
		e.cfg.Dropped.Overload.Add(1)
		r.Reply(sip.StatusServiceUnavailable, "Service Unavailable")
	default:
		handled := false
		defer func() {
			if !handled {
				r.Abandon()
			}
		}()
		e.cfg.Request(r)
		handled = true
	}
}

// begin gives a request its transaction, unless there are too many.
func (e *Endpoint) begin(key string, r *Request) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || len(e.servers) >= maxTransactions {
		return false
	}
	// A transaction reads its request from a timer, so it gets a copy.
	r.tx = sip.NewServerTx(key, r.Clone(), connection{r.Flow}, silent)
	r.tx.OnTerminate(func(string, error) {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.servers, key)
	})
	_ = r.tx.Init() // it cannot fail
	e.servers[key] = r
	return true
}

func (e *Endpoint) receiveResponse(response *sip.Response) {
	key, _ := sip.ClientTxKeyMake(response) // no transaction has an empty key
	e.mu.Lock()
	tx := e.clients[key]
	e.mu.Unlock()
	if tx == nil {
		e.cfg.Stray(response)
		return
	}
	tx.Receive(response)
}

// Do sends a request over a connected flow, and returns its final response. The caller acknowledges a 2xx to an INVITE.
func (f Flow) Do(ctx context.Context, request *sip.Request) (*sip.Response, error) {
	e := f.endpoint
	request.SetTransport(sip.NetworkToUpper(f.Transport))
	key, err := sip.ClientTxKeyMake(request)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, sip.Timer_B, ErrTimeout) // sipgo's timer stops at a provisional response
	defer cancel()
	tx := sip.NewClientTx(key, request, connection{f}, silent)
	e.mu.Lock()
	e.clients[key] = tx
	closed := e.closed
	e.mu.Unlock()
	defer func() {
		e.mu.Lock()
		delete(e.clients, key)
		e.mu.Unlock()
		tx.Terminate()
	}()
	if closed {
		return nil, net.ErrClosed
	}
	if err := tx.Init(); err != nil {
		return nil, err
	}
	for {
		select {
		case response := <-tx.Responses():
			if !response.IsProvisional() {
				return response, nil
			}
		case <-tx.Done():
			if errors.Is(tx.Err(), sip.ErrTransactionTimeout) {
				return nil, ErrTimeout
			}
			return nil, net.ErrClosed
		case <-f.Broken():
			return nil, net.ErrClosed
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
