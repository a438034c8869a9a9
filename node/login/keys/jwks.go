package keys

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/login/internal/trust"
	"github.com/atoll-mesh/atoll/node/login/token"
)

const (
	askTime   = 5 * time.Second  // for an answer
	askEvery  = time.Hour        // for what has changed
	askAgain  = 10 * time.Second // for what is not known, or after a failure
	mostNames = 128              // keys of one file each
)

// Server is a key server.
type Server struct {
	url    string
	single bool // one file for each key
	client *http.Client
	log    *slog.Logger

	mu   sync.Mutex // guards
	sets map[string]*set
}

// set is what one URL gives.
type set struct {
	keys  []token.Key
	at    time.Time     // when they came
	tried time.Time     // when it was asked last
	err   error         // of that
	busy  chan struct{} // closed when the answer is there, nil: nobody asks
}

// NewJWKSServer returns a key server with a JWK set at its URL.
func NewJWKSServer(url string, log *slog.Logger) *Server { return server(url, false, log) }

// NewPEMServer returns a key server of Jitsi's kind.
func NewPEMServer(url string, log *slog.Logger) *Server {
	return server(strings.TrimSuffix(url, "/"), true, log)
}

func server(url string, single bool, log *slog.Logger) *Server {
	client := &http.Client{Timeout: askTime, CheckRedirect: trust.SameOrigin}
	return &Server{url: url, single: single, log: log, sets: make(map[string]*set), client: client}
}

// SetCAFile names the file with the server's CA certificates, "" for the system's. It must be called before the first use.
func (s *Server) SetCAFile(caFile string) error {
	transport := trust.New(caFile)
	s.client.Transport = transport
	return transport.Check()
}

var (
	errUnnamed = errors.New("the token does not name its key (kid)")
	errNoKey   = errors.New("the key server has no key of this name")
)

// Keys implements [Source].
func (s *Server) Keys(ctx context.Context, id string) ([]token.Key, error) {
	if s.single && id == "" {
		return nil, errUnnamed
	}
	from := s.url
	if s.single {
		hash := sha256.Sum256([]byte(id))
		from += "/" + hex.EncodeToString(hash[:]) + ".pem"
	}
	s.mu.Lock()
	one := s.sets[from]
	if one == nil {
		if len(s.sets) >= mostNames && !s.forget() {
			s.mu.Unlock()
			return nil, errors.New("too many keys are asked for")
		}
		one = &set{}
		s.sets[from] = one
	}
	now := time.Now()
	known := len(one.keys) > 0 && (id == "" || s.single || slices.ContainsFunc(one.keys, func(k token.Key) bool { return k.ID == id || k.ID == "" }))
	old := !known || now.Sub(one.at) >= askEvery
	if old && one.busy == nil && now.Sub(one.tried) >= askAgain {
		one.tried, one.busy = now, make(chan struct{})
		go s.fetch(one, from)
	}
	busy := one.busy
	s.mu.Unlock()
	if !known && busy != nil {
		select {
		case <-busy:
		case <-ctx.Done():
			return nil, fmt.Errorf("ask %s for keys: %w", s.url, ctx.Err())
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(one.keys) == 0 && one.err != nil {
		return nil, one.err
	}
	return one.keys, nil
}

// forget makes place for a key by dropping one that does not exist, and reports whether there was one.
func (s *Server) forget() bool {
	for name, one := range s.sets {
		if one.busy == nil && len(one.keys) == 0 && time.Since(one.tried) >= askAgain {
			delete(s.sets, name)
			return true
		}
	}
	return false
}

func (s *Server) fetch(one *set, from string) {
	keys, err := s.get(from)
	if err != nil && !errors.Is(err, errNoKey) {
		s.log.Warn("the key server does not answer as it should; keys that are known go on counting", "error", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if one.err = err; err == nil || errors.Is(err, errNoKey) {
		one.keys, one.at = keys, time.Now()
	}
	close(one.busy)
	one.busy = nil
}

func (s *Server) get(from string) ([]token.Key, error) {
	answer, err := s.client.Get(from)
	if err != nil {
		return nil, fmt.Errorf("ask for keys: %w", err)
	}
	defer func() { _ = answer.Body.Close() }()
	if s.single && answer.StatusCode == http.StatusNotFound { // tokens may name anything
		return nil, errNoKey
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("ask %s for keys: %s", s.url, answer.Status)
	}
	text, err := io.ReadAll(io.LimitReader(answer.Body, largestFile))
	if err != nil {
		return nil, fmt.Errorf("ask %s for keys: %w", s.url, err)
	}
	keys, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("ask %s for keys: %w", s.url, err)
	}
	return keys, nil
}
