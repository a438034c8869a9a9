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
	fetchTimeout    = 5 * time.Second
	refreshInterval = time.Hour
	retryInterval   = 10 * time.Second // for an unknown key, or after a failure
	maxCachedKeys   = 128              // bounds the cache of a server with one file per key
)

// Server is a [Source] that fetches and caches keys from a key server.
type Server struct {
	url        string
	filePerKey bool // Jitsi's layout instead of a JWK set
	client     *http.Client
	log        *slog.Logger

	mu    sync.Mutex
	cache map[string]*cacheEntry
}

// cacheEntry holds the keys fetched from one URL.
type cacheEntry struct {
	keys      []token.Key
	fetchedAt time.Time
	triedAt   time.Time
	err       error         // of the last attempt
	fetching  chan struct{} // closed when the running fetch ends; nil if none is running
}

// NewJWKSServer returns a key server that publishes a JWK set at its URL.
func NewJWKSServer(url string, log *slog.Logger) *Server { return newServer(url, false, log) }

// NewPEMServer returns a key server with Jitsi's layout of one PEM file per key.
func NewPEMServer(url string, log *slog.Logger) *Server {
	return newServer(strings.TrimSuffix(url, "/"), true, log)
}

func newServer(url string, filePerKey bool, log *slog.Logger) *Server {
	client := &http.Client{Timeout: fetchTimeout, CheckRedirect: trust.SameOrigin}
	return &Server{url: url, filePerKey: filePerKey, log: log, cache: make(map[string]*cacheEntry), client: client}
}

// SetCAFile sets the file with the server's CA certificates, or "" for the system's. It must be called before the first
// use.
func (s *Server) SetCAFile(caFile string) error {
	transport := trust.New(caFile)
	s.client.Transport = transport
	return transport.Check()
}

var (
	errNoKeyID = errors.New("the token does not name its key (kid)")
	errNoKey   = errors.New("the key server has no key with this ID")
)

// Keys implements [Source].
func (s *Server) Keys(ctx context.Context, id string) ([]token.Key, error) {
	if s.filePerKey && id == "" {
		return nil, errNoKeyID
	}
	url := s.url
	if s.filePerKey {
		hash := sha256.Sum256([]byte(id))
		url += "/" + hex.EncodeToString(hash[:]) + ".pem"
	}
	s.mu.Lock()
	entry := s.cache[url]
	if entry == nil {
		if len(s.cache) >= maxCachedKeys && !s.evict() {
			s.mu.Unlock()
			return nil, errors.New("too many different key IDs")
		}
		entry = &cacheEntry{}
		s.cache[url] = entry
	}
	now := time.Now()
	known := len(entry.keys) > 0 && (id == "" || s.filePerKey || slices.ContainsFunc(entry.keys, func(k token.Key) bool { return k.ID == id || k.ID == "" }))
	stale := !known || now.Sub(entry.fetchedAt) >= refreshInterval
	if stale && entry.fetching == nil && now.Sub(entry.triedAt) >= retryInterval {
		entry.triedAt = now
		entry.fetching = make(chan struct{})
		go s.fetch(entry, url)
	}
	fetching := entry.fetching
	s.mu.Unlock()
	if !known && fetching != nil {
		select {
		case <-fetching:
		case <-ctx.Done():
			return nil, fmt.Errorf("fetch keys from %s: %w", s.url, ctx.Err())
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(entry.keys) == 0 && entry.err != nil {
		return nil, entry.err
	}
	return entry.keys, nil
}

// evict drops the entry of a nonexistent key to make room for another, and reports whether it found one.
func (s *Server) evict() bool {
	for name, entry := range s.cache {
		if entry.fetching == nil && len(entry.keys) == 0 && time.Since(entry.triedAt) >= retryInterval {
			delete(s.cache, name)
			return true
		}
	}
	return false
}

func (s *Server) fetch(entry *cacheEntry, url string) {
	keys, err := s.get(url)
	if err != nil && !errors.Is(err, errNoKey) {
		s.log.Warn("cannot fetch keys from the key server; cached keys stay valid", "error", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	entry.err = err
	if err == nil || errors.Is(err, errNoKey) {
		entry.keys = keys
		entry.fetchedAt = time.Now()
	}
	close(entry.fetching)
	entry.fetching = nil
}

func (s *Server) get(url string) ([]token.Key, error) {
	response, err := s.client.Get(url)
	if err != nil {
		return nil, fmt.Errorf("fetch keys: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	if s.filePerKey && response.StatusCode == http.StatusNotFound { // a token can name any key ID
		return nil, errNoKey
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("fetch keys from %s: %s", s.url, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxFileBytes))
	if err != nil {
		return nil, fmt.Errorf("fetch keys from %s: %w", s.url, err)
	}
	keys, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("fetch keys from %s: %w", s.url, err)
	}
	return keys, nil
}
