// Package transfer carries recordings, and listings that are too large for a task, to and from the nodes of a release without
// node/mesh/rpc.
//
// It uses the peer's public HTTP or HTTPS port. That port may be plain HTTP or stand behind a reverse proxy, and it does not authenticate its
// clients, so both directions are encrypted here, whatever carries them.
//
// # Wire format
//
// A request is POST [Path]. Its body is this JSON, sealed with the cluster's key:
//
//	{"to": the peer's name, "at": Unix seconds, "key": 32 random bytes, "task": what the caller wants}
//
// A peer answers 403 unless it is the one named and the time is within five minutes of its own. A replay gains only ciphertext. The body of the
// response is a sequence of frames
//
//	length (4 bytes), at most 64 KiB sealed with the request's key
//
// with the frame's number (8 bytes, from 0) as additional data. An empty frame ends it, so a response that is cut short is an error. Sealing is
// AES-256-GCM with a random nonce in front, and integers are big-endian.
package transfer

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Path is where a node accepts the requests of its peers.
const Path = "/api/v1/recordings/peer"

const (
	keySize      = 32
	maxRequest   = 16 << 10
	maxFrame     = 64 << 10
	maxSkew      = 5 * time.Minute
	stallTimeout = 30 * time.Second
)

type request struct {
	To   string          `json:"to"`
	At   int64           `json:"at"`
	Key  []byte          `json:"key"`
	Task json.RawMessage `json:"task"`
}

// Endpoint is one node's end of all transfers.
type Endpoint struct {
	Self string
	Keys identity.Keys // of 32 bytes, the same at all nodes
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Route is a way to a peer.
type Route struct {
	Origin string      // scheme://host:port
	TLS    *tls.Config // nil for the system's roots
}

func newAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Fetch sends a task, which is JSON, by the first route that works, and returns the response.
func (e Endpoint) Fetch(ctx context.Context, peer string, routes []Route, task []byte) (io.ReadCloser, error) {
	q := request{To: peer, At: time.Now().Unix(), Key: make([]byte, keySize), Task: task}
	_, _ = rand.Read(q.Key) // never fails
	plain, jsonErr := json.Marshal(q)
	cluster, clusterErr := newAEAD(e.Keys()[0])
	own, ownErr := newAEAD(q.Key)
	if err := errors.Join(jsonErr, clusterErr, ownErr); err != nil {
		return nil, err
	}
	err := errors.New("it has no HTTP port or URL that peers can reach")
	for _, route := range routes {
		var body io.ReadCloser
		if body, err = e.post(ctx, route, cluster.Seal(nil, nil, plain, nil)); err == nil {
			return &reader{body: body, aead: own}, nil
		}
	}
	return nil, fmt.Errorf("fetch from node %s: %w", peer, err)
}

func (e Endpoint) post(ctx context.Context, route Route, body []byte) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, route.Origin+Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/octet-stream")
	transport := NewTransport(e.Dial, stallTimeout)
	transport.DisableKeepAlives, transport.TLSClientConfig = true, route.TLS
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close() // the status is the error
		return nil, fmt.Errorf("%s answers %d", route.Origin, response.StatusCode)
	}
	return response.Body, nil
}

// Serve answers a peer's request with what open returns for its task.
func (e Endpoint) Serve(w http.ResponseWriter, r *http.Request, open func(ctx context.Context, task []byte) (io.ReadCloser, error)) {
	q, aead, err := e.accept(r)
	if err != nil {
		http.Error(w, "this address is for the nodes of the cluster", http.StatusForbidden)
		return
	}
	content, err := open(r.Context(), q.Task)
	if err != nil {
		http.Error(w, "not available", http.StatusServiceUnavailable)
		return
	}
	defer func() { _ = content.Close() }()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	plain, frame := make([]byte, maxFrame), make([]byte, 4, 4+maxFrame+aead.Overhead())
	for number := uint64(0); ; {
		n, err := content.Read(plain)
		if n == 0 && err == nil {
			continue
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return // the peer misses the last frame
		}
		frame = aead.Seal(frame[:4], nil, plain[:n], binary.BigEndian.AppendUint64(nil, number))
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
		ExtendDeadline(w)
		if _, err := w.Write(frame); err != nil || n == 0 {
			return
		}
		number++
	}
}

// ExtendDeadline replaces the server's limit on a whole response by one on its next write. A player stops reading while its buffer is full, so the
// limit is generous.
func ExtendDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * time.Minute)) // a writer without deadlines needs none
}

func (e Endpoint) accept(r *http.Request) (q request, own cipher.AEAD, err error) {
	sealed, err := io.ReadAll(io.LimitReader(r.Body, maxRequest))
	if err != nil {
		return q, nil, err
	}
	plain, err := e.open(sealed)
	if err != nil {
		return q, nil, err
	}
	if err := json.Unmarshal(plain, &q); err != nil {
		return q, nil, err
	}
	if q.To != e.Self || time.Since(time.Unix(q.At, 0)).Abs() > maxSkew {
		return q, nil, errors.New("the request is for another node or time")
	}
	own, err = newAEAD(q.Key)
	return q, own, err
}

func (e Endpoint) open(sealed []byte) ([]byte, error) {
	for _, key := range e.Keys() {
		cluster, err := newAEAD(key)
		if err != nil {
			return nil, err
		}
		if plain, err := cluster.Open(nil, nil, sealed, nil); err == nil {
			return plain, nil
		}
	}
	return nil, identity.ErrSecretMismatch
}

// reader opens the frames of a response.
type reader struct {
	body          io.ReadCloser
	aead          cipher.AEAD
	number        uint64
	sealed, plain []byte
	unread        []byte
	err           error
}

func (r *reader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 && r.err == nil {
		r.err = r.next()
	}
	if len(r.unread) == 0 {
		return 0, r.err
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *reader) next() error {
	if r.sealed == nil {
		r.sealed, r.plain = make([]byte, maxFrame+r.aead.Overhead()), make([]byte, 0, maxFrame)
	}
	if err := r.fill(r.sealed[:4]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(r.sealed)
	if size > uint32(len(r.sealed)) {
		return fmt.Errorf("read from a peer: frame of %d bytes", size)
	}
	if err := r.fill(r.sealed[:size]); err != nil {
		return err
	}
	plain, err := r.aead.Open(r.plain, nil, r.sealed[:size], binary.BigEndian.AppendUint64(nil, r.number))
	switch {
	case err != nil:
		return fmt.Errorf("read from a peer: %w", err)
	case len(plain) == 0:
		return io.EOF
	}
	r.unread = plain
	r.number++
	return nil
}

func (r *reader) fill(p []byte) error {
	_, err := io.ReadFull(r.body, p)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return fmt.Errorf("read from a peer: %w", err)
	}
	return nil
}

func (r *reader) Close() error { return r.body.Close() }
