// Package speech is the client of the operator's speech server, which serves OpenAI's /v1/audio/transcriptions.
//
// A request is a form with file (WAV, 16 kHz, mono), model, language and response_format=json. It has 8 s, and follows no
// redirect. A response without the member text is a failure whatever its status, because whisper.cpp reports errors with
// 200. Markers such as [BLANK_AUDIO] are removed from a text, and one that is too long for its audio is dropped.
//
// All rooms of a node share one limit of concurrent requests. The server counts as failing after a timeout or two failures
// in a row, and until the next success. Meanwhile the rooms that need it have a tone posted, so that they learn of its
// recovery also while nobody speaks. A rejection may be due to one speaker's language, so it counts only if the tone is
// rejected too. Neither audio nor text is logged.
package speech

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/caption/segment"
)

// Timeout bounds a request. A server that has hung is thus in use again within 10 s.
const Timeout = 8 * time.Second

const (
	maxFailures   = 2
	probeInterval = time.Second
	// waiterTimeout is how long a caller keeps its place in the line without asking again.
	waiterTimeout = 350 * time.Millisecond
)

// Server is a speech server. The zero value is none.
type Server struct {
	URL, Model, Key string
	Requests        int  // at once
	Interim         bool // it is asked for interim captions
	// InRegion says that it is known to be in the node's region.
	InRegion bool
}

// Config configures a [Service].
type Config struct {
	Version string
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	Log     *slog.Logger
}

// Counters are a node's totals.
type Counters struct {
	Answered, Failed atomic.Uint64 // requests
	// Durations in nanoseconds: of the audio in answered requests, of those requests, and of the speech that was dropped.
	Audio, Waited, Dropped atomic.Int64
	Speakers               atomic.Int64 // microphones that are listened to
}

// Service has the client for a node's current server. It is safe for concurrent use.
type Service struct {
	Counters

	cfg    Config
	client atomic.Pointer[Client]
}

// New returns a service without a server.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// Client returns nil if there is no server, or no service.
func (s *Service) Client() *Client {
	if s == nil {
		return nil
	}
	return s.client.Load()
}

// Set replaces the server, and ends the requests to the former one. Calls must not overlap.
func (s *Service) Set(server Server) {
	var next *Client
	if server.URL != "" {
		next = newClient(s, server)
	}
	if former := s.client.Swap(next); former != nil {
		former.cancel()
		former.http.CloseIdleConnections()
	}
}

// Close ends all requests.
func (s *Service) Close() { s.Set(Server{}) }

// Client posts to one server. It is safe for concurrent use.
type Client struct {
	service *Service
	server  Server
	http    *http.Client
	ctx     context.Context // ends when the server is replaced
	cancel  context.CancelFunc

	mu        sync.Mutex
	reserved  int
	waiters   []waiter
	failures  int       // in a row
	isSuspect bool      // it has rejected a speaker's request
	probeAt   time.Time // when the next is due
}

type waiter struct {
	caller  any
	askedAt time.Time
}

func newClient(s *Service, server Server) *Client {
	c := &Client{service: s, server: server, http: &http.Client{
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: s.cfg.Dial, TLSHandshakeTimeout: Timeout, DisableCompression: true,
			MaxIdleConnsPerHost: server.Requests, IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: maxResponseBytes,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// IsInRegion reports whether rooms that are bound to regions may use the server.
func (c *Client) IsInRegion() bool { return c.server.InRegion }

// IsFailing reports whether the last requests have failed.
func (c *Client) IsFailing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failures >= maxFailures
}

// Reserve reports whether the caller, which is any comparable value, may send a request now. If so, it must call Transcribe
// or Release. Callers who keep asking are served in turn.
func (c *Client) Reserve(now time.Time, caller any) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pruneWaiters(now)
	i := slices.IndexFunc(c.waiters, func(w waiter) bool { return w.caller == caller })
	if i < 0 {
		i = len(c.waiters)
		c.waiters = append(c.waiters, waiter{caller: caller})
	}
	c.waiters[i].askedAt = now
	if c.reserved+i >= c.server.Requests {
		return false
	}
	c.waiters = slices.Delete(c.waiters, i, i+1)
	c.reserved++
	return true
}

func (c *Client) pruneWaiters(now time.Time) {
	c.waiters = slices.DeleteFunc(c.waiters, func(w waiter) bool { return now.Sub(w.askedAt) >= waiterTimeout })
}

func (c *Client) isIdle(now time.Time) bool {
	c.pruneWaiters(now)
	return c.reserved == 0 && len(c.waiters) == 0
}

// ReserveInterim is Reserve for a request that only an idle server gets.
func (c *Client) ReserveInterim(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.server.Interim || c.failures >= maxFailures || !c.isIdle(now) {
		return false
	}
	c.reserved++
	return true
}

// Release ends a reservation.
func (c *Client) Release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reserved--
}

// Transcribe returns what is said in some samples, which may be nothing. It ends the caller's reservation.
func (c *Client) Transcribe(ctx context.Context, samples []int16, language string) (string, error) {
	return c.transcribe(ctx, samples, language, false)
}

func (c *Client) transcribe(ctx context.Context, samples []int16, language string, isProbe bool) (string, error) {
	defer c.Release()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	began := time.Now()
	text, err := c.post(ctx, samples, language)
	switch counters := &c.service.Counters; {
	case ctx.Err() != nil: // not the server's fault
		return "", ctx.Err()
	case err != nil:
		counters.Failed.Add(1)
	default:
		counters.Answered.Add(1)
		counters.Audio.Add(int64(segment.Duration(samples)))
		counters.Waited.Add(int64(time.Since(began)))
	}
	c.note(err, isProbe)
	return spoken(text, samples), err
}

func (c *Client) note(err error, isProbe bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wasFailing := c.failures >= maxFailures
	c.isSuspect = IsRejection(err) && !isProbe
	switch {
	case c.isSuspect:
	case err == nil:
		c.failures = 0
	case IsRejection(err), errors.Is(err, context.DeadlineExceeded):
		c.failures = maxFailures
	default:
		c.failures = min(c.failures+1, maxFailures)
	}
	c.probeAt = time.Now().Add(probeInterval)
	switch isFailing := c.failures >= maxFailures; {
	case isFailing && !wasFailing:
		c.service.cfg.Log.Warn("the speech server fails, so this node's speakers have no captions; atoll doctor says more", "error", err)
	case wasFailing && !isFailing:
		c.service.cfg.Log.Info("the speech server works again")
	}
}

// Probe asks a failing or suspect server whether it works, unless somebody else does. It does not wait.
func (c *Client) Probe(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if (c.isSuspect || c.failures >= maxFailures) && c.isIdle(now) && !now.Before(c.probeAt) {
		c.reserved++
		go func() { _, _ = c.transcribe(c.ctx, tone(), "en", true) }() // it notes the outcome
	}
}

// Check posts a tone regardless of the limit, and returns how long the answer took.
func (c *Client) Check(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	_, err := c.post(ctx, tone(), "en")
	return time.Since(began), err
}

// tone returns audio that is long enough for Whisper to run.
func tone() []int16 {
	samples := make([]int16, 2*segment.Rate)
	for i := range samples {
		samples[i] = int16(1000 * math.Sin(2*math.Pi*440*float64(i)/segment.Rate))
	}
	return samples
}
