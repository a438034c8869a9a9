package transport

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestConnectionGoesOnWhileMessagesHaveAKnownEnd(t *testing.T) {
	withBody := func(header string, size int) string {
		return request("OPTIONS", "Content-Length: 0", fmt.Sprint(header, size)) + strings.Repeat("x", size)
	}
	fullBuffer := strings.Repeat("x", 4096-len("Subject: "))
	passes, skipped, closes := outcome{requests: 2}, outcome{requests: 1, malformed: 1}, outcome{malformed: 1}
	for name, c := range map[string]struct {
		text     string
		outcome  outcome
		lifetime time.Duration
	}{
		"body":                     {withBody("CONTENT-length : ", 5), passes, time.Hour},
		"compact length":           {withBody("L:", 5), passes, time.Hour},
		"line as long as a buffer": {request("OPTIONS", "none", fullBuffer), passes, time.Hour},
		"length within a line":     {request("OPTIONS", "none", fullBuffer+"l: x"), passes, time.Hour},
		"largest message":          {requestOfSize(16384), passes, time.Hour},
		"large header":             {requestOfSize(1 << 20), skipped, time.Hour},
		"large body":               {withBody("l:", 1<<20), skipped, time.Hour},
		"huge header":              {requestOfSize(1<<20 + 1), closes, 0},
		"huge body":                {request("OPTIONS", "Length: 0", "Length: 1048577"), closes, 0},
		"negative length":          {request("OPTIONS", "Length: 0", "Length: -1"), closes, 0},
		"unfinished body":          {request("OPTIONS", "Length: 0", "Length: 1000"), closes, 10 * time.Second},
	} {
		run(t, func(r *rig) {
			conn := r.dial(r.trunk)
			_, _ = io.WriteString(conn, c.text+request("OPTIONS"))
			want(r, name, lifetime(conn), c.lifetime)
			want(r, name, r.outcome(), c.outcome)
		})
	}
}

func TestStalledHeaderOrHandshakeEndsAfterTenSeconds(t *testing.T) {
	run(t, func(r *rig) {
		want(r, "handshake", lifetime(must(r.trunk.Dial("tcp", "198.51.100.1:5061"))), 10*time.Second)
		conn := r.dial(r.trunk)
		must(io.WriteString(conn, "INVITE"))
		want(r, "header", lifetime(conn), 10*time.Second)
	})
}

func TestOnlyTwoEmptyLinesAreAPing(t *testing.T) {
	for sent, answer := range map[string]string{"\r\n": "", "\r\n\r\n": "\r\n", "\n\r\n\r\n\r\n": "\r\n"} {
		run(t, func(r *rig) {
			conn := r.dial(r.trunk)
			must(io.WriteString(conn, sent))
			time.AfterFunc(time.Minute, r.endpoint.Close)
			want(r, fmt.Sprintf("answer to %q", sent), string(must(io.ReadAll(conn))), answer)
			want(r, "outcome", r.outcome(), outcome{})
		})
	}
}

func TestAtMost256ConnectionsAnd64FromOneAddress(t *testing.T) {
	run(t, func(r *rig) {
		var last net.Conn
		for i := range 4 {
			host := r.network.Host(fmt.Sprint("192.0.2.", 10+i))
			for range 64 {
				last = r.dial(host)
			}
			want(r, "lifetime of the 65th", lifetime(r.dial(host)), 0)
			want(r, "outcome", r.outcome(), outcome{overload: 1})
		}
		want(r, "lifetime of the 257th", lifetime(r.dial(r.trunk)), 0)
		_ = last.Close()
		synctest.Wait()
		want(r, "lifetime after another has closed", lifetime(r.dial(r.trunk)), time.Hour)
	})
}

func TestPeerThatDoesNotReadIsDisconnected(t *testing.T) {
	run(t, func(r *rig) {
		must(r.trunk.Listen("tcp", ":5060"))
		stalled := func() Flow {
			flow := must(r.endpoint.Flow(TCP, peerAddress).Connect(r.Context()))
			want(r, "error", flow.write(make([]byte, 300<<10)), nil)
			synctest.Wait()
			return flow
		}
		flow, start := stalled(), time.Now()
		<-flow.Broken()
		want(r, "timeout", time.Since(start), 10*time.Second)
		want(r, "error", flow.Send(parsed(request("BYE"))), net.ErrClosed)
		flow = stalled()
		for range 256 {
			flow.KeepAlive()
		}
		want(r, "open with 256 queued writes", flow.IsOpen(), true)
		flow.KeepAlive()
		want(r, "open with 257", flow.IsOpen(), false)
	})
}
