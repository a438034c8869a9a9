package edge

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/logging"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// flightInterval is pion's initial retransmission timeout for a handshake flight; it doubles each time.
const flightInterval = 200 * time.Millisecond

// srtpProfiles are the SRTP protection profiles in order of preference: AES-GCM costs a sixth of counter mode with
// HMAC.
var profiles = []dtls.SRTPProtectionProfile{
	dtls.SRTP_AEAD_AES_128_GCM,
	dtls.SRTP_AEAD_AES_256_GCM,
	dtls.SRTP_AES128_CM_HMAC_SHA1_80,
}

// associationOptions returns the options shared by new and imported associations.
func associationOptions(cert tls.Certificate) []dtls.Option {
	return []dtls.Option{
		dtls.WithCertificates(cert),
		dtls.WithSRTPProtectionProfiles(profiles...),
		dtls.WithExtendedMasterSecret(dtls.RequireExtendedMasterSecret),
		dtls.WithFlightInterval(flightInterval),
		dtls.WithMTU(dtlsMTU),
		dtls.WithLoggerFactory(&logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled}),
	}
}

// association is the server side of a transport's DTLS association (RFC 5764). Its goroutines start with the first
// record.
//
// After the handshake only a close_notify is expected, so the association is suspended: it is kept as serialized state,
// without goroutines or buffers, until a record arrives or it is closed. If our last flight was lost, the client
// retransmits its own and we resend the saved flight without involving pion. The saved flight is dropped once media
// arrives, which proves that the client has it. An association that was resumed, because a record arrived or because it
// was imported from another node, has no saved flight; it is suspended after an idle timeout.
type association struct {
	leg *Transport

	mu     sync.Mutex // guards the fields below
	wire   *records
	conn   *dtls.Conn // nil before the first record and while suspended
	state  []byte     // set while suspended
	flight [][]byte   // set while suspended: the client may have missed it
	again  int        // of lastFlight
	begun  bool
	closed bool
	// handshakeDone is set once HandshakeContext of conn has returned, which a resumed conn needs too. Until then its
	// state must not be read, and pion sends no close_notify.
	through bool
	from    []byte // the state that conn is resumed from, until handshakeDone

	since atomic.Int64 // instant of the last record; 0 if none arrived since suspension
}

// A resumed association is suspended after this long without records, depending on whether media has arrived.
const (
	restTime = 2 * time.Second
	muteTime = 10 * time.Second
	lookTime = time.Second
)

// maxFlightRetransmits bounds the retransmissions of the last flight. Clients back off exponentially, so it lasts for
// minutes.
const mostAgain = 12

// closeNotifyTimeout bounds how long it may take to resume an association in order to send close_notify.
const farewellTime = 5 * time.Second

// Reasons why an association ends.
var (
	errPeerClosed = errors.New("the client closed the DTLS association")
)

func newAssociation(l *Transport) *association {
	return &association{leg: l, wire: newRecords(l.sendRecord)}
}

// handleDatagram processes a datagram of DTLS records.
func (a *association) feed(b []byte) {
	if !acceptable(b) {
		a.leg.edge.stats.dtlsDropped.Add(1)
		return
	}
	for range 2 { // the association may be suspended meanwhile
		if repeats(b) && a.repeat() {
			return
		}
		a.since.Store(a.leg.edge.instant(time.Now()))
		a.wake()
		a.mu.Lock()
		wire := a.wire
		a.mu.Unlock()
		if wire.put(b) {
			a.begin()
			return
		}
	}
	a.leg.edge.stats.dtlsDropped.Add(1)
}

// retransmitFlight resends the last flight. It reports false if none is saved.
func (a *association) repeat() bool {
	a.mu.Lock()
	flight := a.flight
	a.again++
	much := a.again > mostAgain
	a.mu.Unlock()
	switch {
	case flight == nil:
		return false
	case much:
		a.leg.edge.stats.dtlsDropped.Add(1)
	default:
		for _, b := range flight {
			a.leg.sendRecord(b)
		}
	}
	return true
}

// suspendIfIdle suspends the association if its idle timeout has passed.
func (a *association) rest(now time.Time, begun bool) {
	after := muteTime
	if begun {
		after = restTime
	}
	if since := a.since.Load(); since == 0 || now.Sub(a.leg.edge.timeOf(since)) <= after {
		return
	}
	a.sleep()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conn != nil {
		return // not suspended yet: try again at the next check
	}
	a.since.Store(0)
	if begun {
		a.flight = nil
	}
}

// suspend releases everything but the serialized state, provided that pion has finished the handshake.
func (a *association) sleep() {
	a.mu.Lock()
	conn := a.conn
	if conn == nil || a.closed || !a.through || !a.wire.hush() {
		a.mu.Unlock()
		return
	}
	state, err := stateOf(conn)
	if err != nil {
		a.since.Store(0) // a retry would fail too
		a.mu.Unlock()
		a.leg.edge.log.Warn("DTLS cannot rest", "err", err)
		return
	}
	a.conn, a.state, a.again = nil, state, 0
	var unread [][]byte
	a.flight, unread = a.wire.end()
	a.mu.Unlock()
	a.leg.edge.work.Go(func() { _ = conn.Close() })
	for _, b := range unread {
		a.feed(b)
	}
}

// wake resumes a suspended association.
func (a *association) wake() {
	a.mu.Lock()
	defer a.mu.Unlock() // hold the lock until resumed, or others would find neither state nor conn
	state := a.state
	if state == nil || a.closed {
		return
	}
	a.state, a.flight, a.begun, a.through = nil, nil, false, false
	a.wire = newRecords(a.leg.sendRecord)
	a.goOn(state)
}

// marshalState serializes conn. Its recordConn must be disconnected already, so that nothing it writes afterwards
// reaches the client.
func stateOf(conn *dtls.Conn) ([]byte, error) {
	state, ok := conn.ConnectionState()
	if !ok {
		return nil, errors.New("no handshake yet")
	}
	return state.MarshalBinary()
}

// startHandshake starts the handshake unless the association has been started.
func (a *association) begin() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.start(func() (*dtls.Conn, error) {
		options := []dtls.ServerOption{
			dtls.WithClientAuth(dtls.RequireAnyClientCert),
			// Only a peer that knows our ICE password gets here; a cookie would cost another round trip.
			dtls.WithInsecureSkipVerifyHello(true),
		}
		for _, o := range a.leg.edge.common {
			options = append(options, o)
		}
		return dtls.ServerWithOptions(a.wire, clientAddr{}, options...)
	}, nil, a.established)
}

// resume continues an association that was established at another node. With an empty state, as in every snapshot, the
// transport has no association.
func (a *association) resume(state []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(state) == 0 {
		a.begun = true // a second handshake would replace the keys
		return
	}
	a.goOn(state)
}

// resumeLocked resumes from a serialized state. The caller holds a.mu.
func (a *association) goOn(state []byte) {
	a.start(func() (*dtls.Conn, error) {
		return resume(state, a.wire, a.leg.edge.common)
	}, state, nil)
}

// startLocked opens and runs a connection unless the association has been started. The caller holds a.mu.
func (a *association) start(open func() (*dtls.Conn, error), from []byte, then func(*dtls.Conn) error) {
	if a.begun || a.closed {
		return
	}
	a.begun = true
	a.since.Store(a.leg.edge.instant(time.Now()))
	conn, err := open()
	if err != nil {
		a.leg.edge.log.Warn("media without DTLS", "err", err)
		return
	}
	a.conn, a.from = conn, from
	a.leg.edge.work.Go(func() { a.run(conn, then) })
}

// resumeConn restores a connection. The state comes from another node, and pion panics on some states that it did not
// write.
func resume(state []byte, wire net.PacketConn, options []dtls.Option) (conn *dtls.Conn, err error) {
	defer func() {
		if r := recover(); r != nil {
			conn, err = nil, fmt.Errorf("resume the DTLS association: %v", r)
		}
	}()
	var s dtls.State
	if err := s.UnmarshalBinary(state); err != nil {
		return nil, fmt.Errorf("resume the DTLS association: %w", err)
	}
	if conn, err = dtls.ResumeWithOptions(&s, wire, clientAddr{}, options...); err != nil {
		return nil, fmt.Errorf("resume the DTLS association: %w", err)
	}
	return conn, nil
}

func (a *association) run(conn *dtls.Conn, then func(*dtls.Conn) error) {
	err := conn.HandshakeContext(context.Background())
	a.mu.Lock()
	if a.through = err == nil && a.conn == conn; a.through {
		a.from = nil
	}
	a.mu.Unlock()
	a.since.Store(a.leg.edge.instant(time.Now()))
	switch {
	case err == nil && then != nil:
		err = then(conn)
	case err != nil && then != nil:
		err = fmt.Errorf("DTLS handshake: %w", err)
	case err != nil:
		err = errPeerClosed // a close_notify was queued while the association was being resumed
	}
	if err != nil {
		a.lost(conn, err)
		return
	}
	if then != nil {
		a.sleep()
	}
	// Application data is of no use; reading only detects the close.
	b := make([]byte, socket.MaxDatagramSize)
	for {
		_, err := conn.Read(b)
		if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
			a.lost(conn, errPeerClosed)
			return
		}
	}
}

// fail ends the transport if conn is still the current connection.
func (a *association) lost(conn *dtls.Conn, err error) {
	a.mu.Lock()
	asleep := a.conn != conn
	a.mu.Unlock()
	if !asleep {
		a.leg.fail(err)
	}
}

// onHandshakeDone exports the SRTP keys and gives them to the transport.
func (a *association) established(conn *dtls.Conn) error {
	state, ok := conn.ConnectionState()
	profile, agreed := conn.SelectedSRTPProtectionProfile()
	if !ok || !agreed || len(state.PeerCertificates) == 0 {
		return errors.New("DTLS handshake: no SRTP profile in common")
	}
	config := srtp.Config{Profile: srtp.ProtectionProfile(profile)}
	if err := config.ExtractSessionKeysFromDTLS(&state, false); err != nil {
		return fmt.Errorf("export SRTP keys: %w", err)
	}
	return a.leg.keyed(config, state.PeerCertificates[0])
}

// export ends the association at this node without notifying the client, and returns its state for resumption
// elsewhere.
func (a *association) freeze() ([]byte, error) {
	a.mu.Lock()
	a.wire.kill()
	conn, state, from, wire := a.conn, a.state, a.from, a.wire
	a.closed, a.state, a.from = true, nil, nil
	a.mu.Unlock()
	if conn == nil {
		return state, nil
	}
	if from == nil {
		var err error
		if from, err = stateOf(conn); err != nil {
			return nil, fmt.Errorf("export the DTLS association: %w", err)
		}
	}
	_ = wire.Close()
	_ = conn.Close()
	return from, nil
}

// close ends the association and sends close_notify.
func (a *association) close() {
	a.mu.Lock()
	conn, state, from, wire := a.conn, a.state, a.from, a.wire
	a.closed, a.state, a.from = true, nil, nil
	a.mu.Unlock()
	switch {
	case from != nil:
		a.leg.edge.work.Go(func() { sayFarewell(conn, wire) })
		return
	case conn != nil:
		_ = conn.Close()
	case state != nil:
		a.leg.edge.work.Go(func() { a.farewell(state) })
	}
	_ = wire.Close()
}

// closeSuspended resumes a suspended association to send close_notify.
func (a *association) farewell(state []byte) {
	wire := newRecords(a.leg.sendRecord)
	conn, err := resume(state, wire, a.leg.edge.common)
	clear(state)
	if err == nil {
		sayFarewell(conn, wire)
	}
}

// sendCloseNotify closes a connection that is still being resumed.
func sayFarewell(conn *dtls.Conn, wire *records) {
	ctx, cancel := context.WithTimeout(context.Background(), farewellTime)
	defer cancel()
	_ = conn.HandshakeContext(ctx) // no handshake takes place; this starts the goroutines that Close needs
	_ = conn.Close()
	_ = wire.Close()
}
