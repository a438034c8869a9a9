package transport

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/emiago/sipgo/sip"
)

func parsed(text string) *sip.Request { return must(sip.ParseMessage([]byte(text))).(*sip.Request) }

func TestTransactionAbsorbsRetransmissionsOfItsSource(t *testing.T) {
	run(t, func(r *rig) {
		r.peer.SendText(request("BYE"))
		(<-r.requests).Reply(200, "OK", sip.NewHeader("Reason", "test"))
		want(r, "header", (<-r.peer.Inbox).Header("Reason"), "test")
		r.peerAt(r.network.Host("192.0.2.2")).SendText(request("BYE"))
		want(r, "from another source", r.outcome(), outcome{requests: 1})
		time.Sleep(31 * time.Second)
		r.exchange(request("BYE"), outcome{response: "200 BYE"})
		time.Sleep(2 * time.Second)
		r.exchange(request("BYE"), outcome{requests: 1})
	})
}

func TestOnlyTheACKOfASuccessPasses(t *testing.T) {
	for status, passed := range map[int]int{200: 1, 488: 0} {
		run(t, func(r *rig) {
			r.exchange(request("CANCEL"), outcome{response: "481 CANCEL"})
			r.peer.SendText(request("INVITE"))
			(<-r.requests).Reply(status, "Test")
			want(r, "status", (<-r.peer.Inbox).Status(), status)
			r.exchange(request("CANCEL"), outcome{response: "200 CANCEL"})
			r.exchange(request("ACK"), outcome{requests: passed})
			time.Sleep(time.Second)
			r.exchange(request("INVITE"), outcome{})
		})
	}
}

func TestOptionsACKsAndPanicsLeaveNoTransaction(t *testing.T) {
	run(t, func(r *rig) {
		r.peer.SendText(request("OPTIONS"))
		(<-r.requests).Abandon()
		r.exchange(request("ACK"), outcome{requests: 1})
		for range 2 {
			r.exchange(request("OPTIONS"), outcome{requests: 1})
			r.exchange(request("INVITE", "Subject", "X-Panic"), outcome{requests: 1, malformed: 1})
		}
	})
}

func TestOnlyCallsGoOnBeyond4096Transactions(t *testing.T) {
	run(t, func(r *rig) {
		filler := parsed(request("INFO"))
		for i := range 4095 {
			r.endpoint.begin(strconv.Itoa(i), &Request{Request: filler})
		}
		r.exchange(request("INFO"), outcome{requests: 1})
		r.exchange(request("INVITE"), outcome{overload: 1, response: "503 INVITE"})
		r.exchange(request("BYE", "<sip:node>", "<sip:node>;tag=2"), outcome{requests: 1})
		r.endpoint.Close()
		want(r, "a transaction begins after Close", r.endpoint.begin("late", &Request{Request: filler}), false)
	})
}

func TestDoReturnsTheFinalResponse(t *testing.T) {
	run(t, func(r *rig) {
		go func() {
			<-r.peer.Inbox
			retransmitted := <-r.peer.Inbox
			r.peer.Send(retransmitted.Reply(100))
			r.peer.Send(retransmitted.Reply(404))
		}()
		response := must(r.endpoint.Flow(UDP, peerAddress).Do(r.Context(), parsed(request("BYE"))))
		want(r, "status", response.StatusCode, 404)
		r.exchange(response.String(), outcome{strays: 1})
	})
}

func TestDoEndsWithoutAFinalResponse(t *testing.T) {
	for _, c := range []struct {
		name, transport string
		afterASecond    func(r *rig, f Flow, cancel func())
		err             error
		took            time.Duration
	}{
		{"silence", UDP, func(*rig, Flow, func()) {}, ErrTimeout, 32 * time.Second},
		{"ringing", UDP, func(r *rig, _ Flow, _ func()) { r.peer.Send((<-r.peer.Inbox).Reply(180)) }, ErrTimeout, 32 * time.Second},
		{"cancelled", UDP, func(_ *rig, _ Flow, cancel func()) { cancel() }, context.Canceled, time.Second},
		{"endpoint closed", UDP, func(r *rig, _ Flow, _ func()) { r.endpoint.Close() }, net.ErrClosed, time.Second},
		{"connection closed", TCP, func(_ *rig, f Flow, _ func()) { f.Close() }, net.ErrClosed, time.Second},
	} {
		run(t, func(r *rig) {
			must(r.trunk.Listen("tcp", ":5060"))
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			flow, start := must(r.endpoint.Flow(c.transport, peerAddress).Connect(ctx)), time.Now()
			time.AfterFunc(time.Second, func() { c.afterASecond(r, flow, cancel) })
			want(r, c.name, errorOf(flow.Do(ctx, parsed(request("INVITE")))), c.err)
			want(r, c.name, time.Since(start), c.took)
			drain(r.peer.Inbox)
			time.Sleep(time.Minute)
			want(r, c.name+", later", r.outcome(), outcome{})
			r.endpoint.Close()
			want(r, "after Close", errorOf(flow.Do(ctx, parsed(request("BYE")))), net.ErrClosed)
		})
	}
}
