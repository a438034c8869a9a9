package readiness

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// backlog is a listener that is closed after its last connection.
type backlog struct {
	net.Listener
	conns []net.Conn
}

func (b *backlog) Accept() (conn net.Conn, err error) {
	if len(b.conns) == 0 {
		return nil, net.ErrClosed
	}
	conn, b.conns = b.conns[0], b.conns[1:]
	return conn, nil
}

func TestGateOpensWithItsLastCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, changes := NewGate(), 0
		go g.Watch(t.Context(), func() { changes++ })
		for i, step := range []struct {
			cause      string
			err        error
			response   string
			accept, io error
		}{
			{"b", errors.New("late"), "503 [5] [no-store] late", net.ErrClosed, io.ErrClosedPipe},
			{"a", errors.New("torn"), "503 [5] [no-store] torn\nlate", net.ErrClosed, io.ErrClosedPipe},
			{"b", nil, "503 [5] [no-store] torn", net.ErrClosed, io.ErrClosedPipe},
			{"a", nil, "404 [] [] 404 page not found", nil, nil},
		} {
			for range 2 {
				g.Set(step.cause, step.err)
				synctest.Wait()
			}
			w := httptest.NewRecorder()
			g.Handler(http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
			conn, _ := net.Pipe()
			_, err := g.Listener(&backlog{conns: []net.Conn{conn}}).Accept()
			response := fmt.Sprint(w.Code, w.Header()["Retry-After"], w.Header()["Cache-Control"], w.Body)
			got := fmt.Sprint(response, err, conn.SetDeadline(time.Time{}), changes)
			if want := fmt.Sprint(step.response+"\n", step.accept, step.io, i+1); got != want {
				t.Errorf("step %d: got %q, want %q", i, got, want)
			}
		}
	})
}
