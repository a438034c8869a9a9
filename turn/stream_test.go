package turn

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

var allowedTestRanges = []netip.Prefix{netip.MustParsePrefix("203.0.113.0/24")}

func (w *fixture) connect(h *simnet.Host, port string) net.Conn {
	w.Helper()
	c, err := h.Dial("tcp", net.JoinHostPort(serverIP, port))
	if err != nil {
		w.Fatal(err)
	}
	return c
}

// waitClosed returns how long the server takes to close a connection, waiting at most within.
func waitClosed(c net.Conn, within time.Duration) (time.Duration, bool) {
	started := time.Now()
	_ = c.SetReadDeadline(started.Add(within))
	_, err := io.Copy(io.Discard, c)
	var netErr net.Error
	return time.Since(started), !(errors.As(err, &netErr) && netErr.Timeout())
}

func TestInvalidFrameClosesStream(t *testing.T) {
	for name, text := range map[string][]byte{
		"TLS to the clear port":        {0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc},
		"HTTP":                         []byte("GET / HTTP/1.1\r\n"),
		"a length that wraps around":   {0, 3, 0xFF, 0xEC, 0x21, 0x12, 0xA4, 0x42},
		"a length that is too large":   {0x40, 0, 0xFF, 0},
		"STUN without its cookie":      {0, 1, 0, 0, 1, 2, 3, 4},
		"RTP":                          {0x80, 0, 0, 0},
		"a request and garbage behind": append(must(stun.Build(stun.TransactionID, stun.BindingRequest)).Raw, 0xFF),
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, nil, func(w *fixture) {
				c := w.connect(w.newHost(), "3478")
				defer c.Close()
				if _, err := c.Write(text); err != nil {
					t.Fatal(err)
				}
				if elapsed, closed := waitClosed(c, time.Minute); !closed || elapsed > time.Second {
					t.Errorf("closed: %v, after %v", closed, elapsed)
				}
				if s := w.server.Stats(); s.Invalid != 1 || s.Streams != 0 {
					t.Errorf("%+v", s)
				}
			})
		})
	}
}

func must(m *stun.Message, err error) *stun.Message {
	if err != nil {
		panic(err)
	}
	return m
}

// The timeout applies to silent streams, to slow ones, and to those that never authenticate.
func TestPendingConnsTimeOut(t *testing.T) {
	for name, speak := range map[string]func(c net.Conn, k int){
		"silent": func(net.Conn, int) {},
		"drips a frame": func(c net.Conn, k int) {
			_, _ = c.Write([]byte{[]byte{0, 3, 0, 100, 0x21, 0x12, 0xA4, 0x42, 0, 0, 0, 0}[k%12]})
		},
		"only asks": func(c net.Conn, _ int) {
			_, _ = c.Write(must(stun.Build(stun.TransactionID, stun.NewType(stun.MethodAllocate, stun.ClassRequest))).Raw)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, nil, func(w *fixture) {
				c := w.connect(w.newHost(), "443")
				defer c.Close()
				done := make(chan struct{})
				go func() {
					defer close(done)
					for k := range 12 {
						speak(c, k)
						time.Sleep(2 * time.Second)
					}
				}()
				elapsed, closed := waitClosed(c, time.Minute)
				if !closed || elapsed < pendingTimeout-time.Second || elapsed > pendingTimeout+time.Second {
					t.Errorf("closed: %v, after %v, want %v", closed, elapsed, pendingTimeout)
				}
				<-done
				if s := w.server.Stats(); s.HalfOpen != 1 || s.Streams != 0 {
					t.Errorf("%+v", s)
				}
			})
		})
	}
}

// While one address opens streams without limit, a client at another address still gets an allocation.
func TestPendingConnsAreBoundedPerAddress(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		crowd := w.newHost()
		var all []net.Conn
		for range maxPendingConns + 20 {
			all = append(all, w.connect(crowd, "3478"))
		}
		time.Sleep(time.Second)
		if s := w.server.Stats(); s.Streams != maxPendingConns || s.OverStreams != 20 {
			t.Errorf("%+v", s)
		}
		username, password := w.key.Issue(time.Now(), "ann")
		r := w.newRawClient(w.newHost(), "TCP", username, password)
		defer r.conn.Close()
		if got := errorCode(r.roundTrip(r.request(stun.MethodAllocate, true))); got != 0 {
			t.Errorf("answered %d", got)
		}
		time.Sleep(pendingTimeout)
		if s := w.server.Stats(); s.Streams != 1 || s.HalfOpen != maxPendingConns {
			t.Errorf("%+v", s)
		}
		for _, c := range all {
			_ = c.Close()
		}
		w.server.mu.Lock()
		defer w.server.mu.Unlock()
		if len(w.server.pending) != 0 {
			t.Errorf("left: %v", w.server.pending)
		}
	})
}

// TestFragmentedFrames sends the requests byte by byte, and all in one write.
func TestFragmentedFrames(t *testing.T) {
	for _, piece := range []int{1, 7, 10_000} {
		withServer(t, nil, func(w *fixture) {
			c := w.connect(w.newHost(), "3478")
			defer c.Close()
			var all []byte
			for range 5 {
				all = append(all, must(stun.Build(stun.TransactionID, stun.BindingRequest)).Raw...)
			}
			for rest := all; len(rest) > 0; rest = rest[min(piece, len(rest)):] {
				if _, err := c.Write(rest[:min(piece, len(rest))]); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Millisecond)
			}
			var answers bytes.Buffer
			_ = c.SetReadDeadline(time.Now().Add(time.Second))
			_, _ = io.Copy(&answers, c)
			if n := bytes.Count(answers.Bytes(), []byte{0x21, 0x12, 0xA4, 0x42}); n != 5 {
				t.Errorf("in pieces of %d: %d answers, want 5", piece, n)
			}
		})
	}
}

// All clients connect before the first has an allocation, and none retransmits a request.
func TestManyClientsBehindOneNAT(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		const streams = 800
		office := w.newHost()
		var crowd []*rawClient
		for i := range streams {
			username, password := w.key.Issue(time.Now(), strconv.Itoa(i))
			r := w.newRawClient(office, "TCP", username, password)
			defer r.conn.Close()
			crowd = append(crowd, r)
		}
		for _, r := range crowd {
			for _, method := range []stun.Method{stun.MethodAllocate, stun.MethodRefresh} {
				if _, err := r.conn.WriteTo(r.request(method, true), r.to); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(time.Second)
		if s := w.server.Stats(); s.Allocations != streams || s.Limited != 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestPendingLimitDropsUnderLoad(t *testing.T) {
	for open, want := range map[int]int{0: 800, 4999: 800, 5000: 64} {
		if got := pendingLimit(open); got != want {
			t.Errorf("with %d streams open an address may have %d without an allocation, want %d", open, got, want)
		}
	}
}
