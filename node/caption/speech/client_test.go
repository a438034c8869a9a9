package speech

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

// reply is the server's next response. It hangs without one.
type reply struct {
	status int
	body   string
	delay  time.Duration
}

var hello = reply{status: 200, body: `{"text":" Hello [noise]"}`}

type fixture struct {
	*Service
	t           *testing.T
	log         strings.Builder
	replies     chan reply
	requests    chan *http.Request
	connections atomic.Int32
}

func withServer(t *testing.T, key string, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, replies: make(chan reply, 1), requests: make(chan *http.Request, 32)}
		network := simnet.New(1)
		defer network.Close()
		host := network.Host("192.0.2.1")
		l, err := host.Listen("tcp", ":80")
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: f, ConnState: func(_ net.Conn, state http.ConnState) {
			f.connections.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
		}}
		go func() { _ = server.Serve(l) }()
		defer func() { _ = server.Close() }()
		f.Service = New(Config{
			Version: "1.2", Log: slog.New(slog.NewTextHandler(&f.log, nil)),
			Dial: func(context.Context, string, string) (net.Conn, error) { return host.Dial("tcp", "192.0.2.1:80") },
		})
		defer f.Close()
		f.Set(Server{URL: "http://localhost/v1?token=secret", Model: "tiny", Key: key, Requests: 1})
		test(f)
	})
}

func (f *fixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = r.ParseMultipartForm(1 << 20)
	_, _ = io.Copy(io.Discard, r.Body)
	f.requests <- r.Clone(r.Context())
	select {
	case reply := <-f.replies:
		if reply.status == 0 {
			panic(http.ErrAbortHandler)
		}
		time.Sleep(reply.delay)
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(reply.status)
		_, _ = io.WriteString(w, reply.body)
	case <-r.Context().Done():
	}
}

// transcribe posts half a second of audio.
func (f *fixture) transcribe(replies ...reply) (string, error) {
	go func() {
		for _, r := range replies {
			f.replies <- r
		}
	}()
	defer synctest.Wait()
	f.check("reserved", f.Client().Reserve(time.Now(), f), true)
	return f.Client().Transcribe(f.t.Context(), make([]int16, 8000), "DE-ch")
}

func (f *fixture) check(what string, got, want any) {
	f.t.Helper()
	if !cmp.Equal(got, want) {
		f.t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

func TestAnAnsweredRequestIsCounted(t *testing.T) {
	for key, authorization := range map[string]string{"": "", "k3y": "Bearer k3y"} {
		withServer(t, key, func(f *fixture) {
			text, err := f.transcribe(reply{200, hello.body, 3 * time.Second})
			f.check("result", []any{text, err}, []any{"Hello", nil})
			r := <-f.requests
			f.check("request", []string{r.Method, r.RequestURI, r.UserAgent(), r.Header.Get("Authorization"), r.FormValue("model"), r.FormValue("language")},
				[]string{"POST", "/v1?token=secret", "atoll/1.2", authorization, "tiny", "de"})
			f.check("counters", fmt.Sprint(f.Answered.Load(), f.Failed.Load(), time.Duration(f.Audio.Load()), time.Duration(f.Waited.Load())), "1 0 500ms 3s")
			_, err = f.transcribe(reply{}, hello)
			f.check("error after the idle connection was closed", err, nil)
			f.Close()
			synctest.Wait()
			f.check("connections", f.connections.Load(), int32(0))
			f.check("no client", f.Client() == nil && (*Service)(nil).Client() == nil, true)
		})
	}
}

func TestAResponseWithoutTextFails(t *testing.T) {
	for _, c := range []struct {
		status             int
		key, body, message string
		isRejection        bool
	}{
		{200, "", `{"error":"no model"}`, "no model", false},
		{200, "", `{"text":5}`, `{"text":5}`, false},
		{307, "", "", "", false},
		{400, "", `{"error":{"message":"bad\n language"}}`, "bad language", true},
		{401, "k3y", "k3y? k3y!", "(hidden)? (hidden)!", false},
		{413, "", "a" + strings.Repeat("é", 100), "a" + strings.Repeat("é", 99), true},
		{422, "", `{"detail":"too short"}`, "too short", true},
		{500, "", `{"text":"a"}`, `{"text":"a"}`, false},
	} {
		withServer(t, c.key, func(f *fixture) {
			_, err := f.transcribe(reply{status: c.status, body: c.body})
			f.check("error", err, &ResponseError{c.status, c.message})
			f.check("rejection", IsRejection(err), c.isRejection)
			f.check("failed requests", f.Failed.Load(), uint64(1))
		})
	}
}

func TestAResponseHasAtMost64KiB(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		for size, want := range map[int]string{65536: "<nil>", 65537: "the response has no text"} {
			_, err := f.transcribe(reply{status: 200, body: fmt.Sprintf("%*s", size, hello.body)})
			f.check("error", fmt.Sprint(err), want)
		}
	})
}

func TestOneTimeoutIsFailureButCancellationIsNot(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		began := time.Now()
		_, err := f.transcribe()
		f.check("timeout", []any{fmt.Sprint(err), time.Since(began), f.Client().IsFailing()}, []any{"context deadline exceeded", 8 * time.Second, true})
		time.AfterFunc(time.Second, f.Close)
		_, err = f.transcribe()
		f.check("cancellation", []any{errors.Is(err, context.Canceled), time.Since(began), f.Failed.Load()}, []any{true, 9 * time.Second, uint64(1)})
	})
}

func TestTwoFailuresInARowAreLoggedOnceWithoutTheResponse(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		for i, c := range []struct {
			status    int
			isFailing bool
			lines     int
		}{{500, false, 0}, {200, false, 0}, {500, false, 0}, {400, false, 0}, {503, true, 1}, {500, true, 1}, {400, true, 1}, {200, false, 2}} {
			_, _ = f.transcribe(reply{status: c.status, body: hello.body})
			f.check(fmt.Sprint("step ", i), []any{f.Client().IsFailing(), strings.Count(f.log.String(), "\n")}, []any{c.isFailing, c.lines})
		}
		if log := f.log.String(); strings.Contains(log, "Hello") || !strings.Contains(log, "status 503") {
			f.t.Errorf("got the log %q, want the status and no text", log)
		}
	})
}

func TestASuspectOrFailingServerIsProbedEverySecond(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		probeAfter := func(d time.Duration, requests int) {
			f.t.Helper()
			time.Sleep(d)
			f.Client().Probe(time.Now())
			synctest.Wait()
			f.check("requests", len(f.requests), requests)
		}
		_, _ = f.transcribe(reply{status: 400})
		for i, r := range []reply{{status: 400}, hello} {
			probeAfter(999*time.Millisecond, 1+i)
			probeAfter(time.Millisecond, 2+i)
			probeAfter(2*time.Second, 2+i)
			f.replies <- r
			synctest.Wait()
			f.check("failing", f.Client().IsFailing(), r != hello)
		}
		probeAfter(time.Minute, 3)
		f.check("connections", f.connections.Load(), int32(0))
	})
}

func TestACallerKeepsItsPlaceFor350ms(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		c, now := f.Client(), time.Now()
		c.Reserve(now, "a")
		c.Reserve(now, "b")
		c.Release()
		f.check("before", c.Reserve(now.Add(349*time.Millisecond), "a"), false)
		f.check("after", c.Reserve(now.Add(350*time.Millisecond), "a"), true)
	})
}

func TestCheckIgnoresTheLimit(t *testing.T) {
	withServer(t, "", func(f *fixture) {
		f.Client().Reserve(time.Now(), "a")
		f.replies <- reply{503, "busy", time.Second}
		took, err := f.Client().Check(f.t.Context())
		f.check("result", []any{took, err}, []any{time.Second, &ResponseError{503, "busy"}})
	})
}
