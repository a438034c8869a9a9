package member

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	queryVersion   = 1
	maxMessageSize = 16 << 10
	nonceSize      = 12
	// queryTimeout bounds a query and its response.
	queryTimeout         = 15 * time.Second
	maxConcurrentQueries = 8
)

// Query is a request to a node that the sender need not share a cluster with yet.
type Query struct {
	From identity.Name  `json:"from"`
	Addr netip.AddrPort `json:"addr,omitzero"` // its gossip address, for Response.Misses
}

// Response describes the responder, and the querying node as the responder sees it.
type Response struct {
	Version    int           `json:"version"`
	From       identity.Name `json:"from"`
	Domain     string        `json:"domain"`           // of the cluster
	ClientAddr netip.Addr    `json:"you"`              // source address of the query
	Clock      int64         `json:"clock"`            // response time, Unix milliseconds
	RPC        bool          `json:"rpc,omitempty"`    // as in Meta
	Oldest     uint16        `json:"oldest,omitempty"` // likewise
	Newest     uint16        `json:"newest,omitempty"`
	Login      bool          `json:"login,omitempty"`
	Founding   Founding      `json:"founding,omitempty"`
	Joining    bool          `json:"joining,omitempty"` // see Admission
	Knows      bool          `json:"knows,omitempty"`   // the sender is among its stored members
	Misses     bool          `json:"misses,omitempty"`  // it knows a member of another name at the query's address

	// Trust says how far the responder believes its clock.
	Trust json.RawMessage `json:"trust,omitempty"`

	// Addr is the responder's address.
	Addr netip.AddrPort `json:"-"`
	// RTT is the time that the TCP connect took.
	RTT time.Duration `json:"-"`
	// Received is the response's arrival time.
	Received time.Time `json:"-"`
}

// Member returns enough of the responder to send it a request.
func (a Response) Member() Member {
	return Member{Name: a.From, Addr: a.Addr, Founding: a.Founding, Meta: Meta{RPC: a.RPC}}
}

// queryCipher encrypts queries and responses with a key derived from the cluster secret.
type queryCipher struct {
	label []byte // with its header
	aead  cipher.AEAD
}

func newQueryCipher(secret identity.Secret) queryCipher {
	block, _ := aes.NewCipher(secret.Derive("gossip question")) // fails for other lengths only
	aead, _ := cipher.NewGCM(block)                             // fails for other ciphers only
	return queryCipher{labelOf(secret, "gossip question label"), aead}
}

// write encrypts and sends a value. The aad of a response binds it to its query's nonce.
func (e queryCipher) write(w io.Writer, prefix []byte, value any, aad []byte) (nonce []byte, err error) {
	plain, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	size := len(plain) + e.aead.Overhead()
	if size > maxMessageSize {
		return nil, fmt.Errorf("message has %d bytes, the limit is %d", size, maxMessageSize)
	}
	nonce = make([]byte, nonceSize)
	_, _ = rand.Read(nonce) // never fails
	b := append(append(append([]byte{}, prefix...), queryVersion), nonce...)
	b = binary.BigEndian.AppendUint16(b, uint16(size))
	_, err = w.Write(e.aead.Seal(b, nonce, plain, aad))
	return nonce, err
}

func (e queryCipher) read(r io.Reader, value any, aad []byte) (nonce []byte, err error) {
	var version [1]byte
	if _, err := io.ReadFull(r, version[:]); err != nil {
		return nil, err
	}
	switch version[0] {
	case queryVersion:
	case hasLabel:
		return nil, errOtherSecret
	default:
		return nil, fmt.Errorf("version %d, want %d", version[0], queryVersion)
	}
	head := make([]byte, nonceSize+2)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint16(head[nonceSize:]))
	if size > maxMessageSize {
		return nil, fmt.Errorf("message has %d bytes, the limit is %d", size, maxMessageSize)
	}
	ciphertext := make([]byte, size)
	if _, err := io.ReadFull(r, ciphertext); err != nil {
		return nil, err
	}
	plain, err := e.aead.Open(nil, head[:nonceSize], ciphertext, aad)
	if err != nil {
		return nil, err
	}
	return head[:nonceSize], json.Unmarshal(plain, value)
}

var (
	queryAAD    = []byte("atoll question")
	responseAAD = []byte("atoll answer")
)

// SendQuery queries the node at a gossip address.
func SendQuery(ctx context.Context, network Network, secret identity.Secret, addr netip.AddrPort, q Query) (Response, error) {
	var a Response
	e := newQueryCipher(secret)
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	start := time.Now()
	conn, err := network.DialContext(ctx, "tcp", addr.String())
	if err != nil {
		return a, fmt.Errorf("query: %w", err) // err names the address
	}
	defer func() { _ = conn.Close() }()
	rtt := time.Since(start)
	deadline, _ := ctx.Deadline()
	_ = conn.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()
	nonce, err := e.write(conn, e.label, q, queryAAD)
	if err == nil {
		_, err = e.read(conn, &a, append(append([]byte{}, responseAAD...), nonce...))
	}
	a.Addr = addr
	a.RTT = rtt
	a.Received = time.Now()
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return a, fmt.Errorf("query %v: the node does not answer; does it have a different secret?", addr)
	case err != nil:
		return a, fmt.Errorf("query %v: %w", addr, err)
	}
	a.ClientAddr = a.ClientAddr.Unmap().WithZone("")
	return a, nil
}

// rpcServer answers queries and passes on TLS connections.
type rpcServer struct {
	self           identity.Name
	domain         string
	oldest, newest uint16
	acceptTLS      func(net.Conn) error
	clock          Clock
	describe       func(Query, *Response)
	active         atomic.Int32
}

// serve answers one query, whose label has already been read.
func (d *rpcServer) serve(ctx context.Context, conn net.Conn, e queryCipher) error {
	if d.active.Add(1) > maxConcurrentQueries {
		d.active.Add(-1)
		return errors.New("too many concurrent queries")
	}
	defer d.active.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var q Query
	nonce, err := e.read(conn, &q, queryAAD)
	if err != nil {
		return fmt.Errorf("read a query: %w", err)
	}
	deadline, _ := ctx.Deadline()
	_ = conn.SetDeadline(deadline)
	from, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return fmt.Errorf("read a query: %w", err)
	}
	a := Response{From: d.self, Domain: d.domain, RPC: d.acceptTLS != nil, ClientAddr: from.Addr().Unmap().WithZone("")}
	a.Oldest = d.oldest
	a.Newest = d.newest
	if d.clock != nil {
		a.Trust = d.clock.Report()
	}
	d.describe(q, &a)
	a.Clock = time.Now().UnixMilli()
	_, err = e.write(conn, nil, a, append(append([]byte{}, responseAAD...), nonce...))
	return err
}
