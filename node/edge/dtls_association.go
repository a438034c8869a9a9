package edge

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// flightInterval is pion's initial retransmission timeout for a handshake flight; it doubles each time.
const flightInterval = 200 * time.Millisecond

// srtpProfiles are the SRTP protection profiles in order of preference: AES-GCM costs a sixth of counter mode with
// HMAC.
var srtpProfiles = []dtls.SRTPProtectionProfile{
	dtls.SRTP_AEAD_AES_128_GCM,
	dtls.SRTP_AEAD_AES_256_GCM,
	dtls.SRTP_AES128_CM_HMAC_SHA1_80,
}

// associationOptions returns the options shared by new and imported associations.
func associationOptions(cert tls.Certificate) []dtls.Option {
	return []dtls.Option{
		dtls.WithCertificates(cert),
		dtls.WithSRTPProtectionProfiles(srtpProfiles...),
		dtls.WithExtendedMasterSecret(dtls.RequireExtendedMasterSecret),
		dtls.WithFlightInterval(flightInterval),
		dtls.WithMTU(dtlsMTU),
		dtls.WithLoggerFactory(discardLogs),
	}
}

// association is the server side of a transport's DTLS association (RFC 5764). Its goroutines start with the first
// record.
//
// After the handshake only a close_notify is expected, so the association is suspended: it is kept as serialized state,
// without goroutines or buffers, until a record arrives or it is closed. If our last flight was lost, the client
// retransmits its own and we resend the saved flight without involving pion. The saved flight is dropped once media
// arrives, which proves that the client has it. An association that was resumed, because a record arrived or because it
// was imported from another node, has no saved flight; it is suspended after an idle timeout. An association that
// carries SCTP is never suspended.
type association struct {
	transport *Transport
	sctp      atomic.Pointer[sctpConn] // takes the application data; nil for most

	mu          sync.Mutex // guards the fields below
	records     *recordConn
	conn        *dtls.Conn // nil before the first record and while suspended
	savedState  []byte     // set while suspended
	lastFlight  [][]byte   // set while suspended: the client may have missed it
	retransmits int        // of lastFlight
	started     bool
	closed      bool
	// handshakeDone is set once HandshakeContext of conn has returned, which a resumed conn needs too. Until then its
	// state must not be read, and pion sends no close_notify.
	handshakeDone bool
	resumingFrom  []byte // the state that conn is resumed from, until handshakeDone

	lastRecord atomic.Int64 // instant of the last record; 0 if none arrived since suspension
}

// A resumed association is suspended after this long without records, depending on whether media has arrived.
const (
	idleTimeout        = 2 * time.Second
	idleTimeoutNoMedia = 10 * time.Second
	idleCheckInterval  = time.Second
)

// maxFlightRetransmits bounds the retransmissions of the last flight. Clients back off exponentially, so it lasts for
// minutes.
const maxFlightRetransmits = 12

// closeNotifyTimeout bounds how long it may take to resume an association in order to send close_notify.
const closeNotifyTimeout = 5 * time.Second

// Reasons why an association ends.
var (
	errPeerClosed = errors.New("the client closed the DTLS association")
)

func newAssociation(t *Transport) *association {
	return &association{transport: t, records: newRecordConn(t.sendRecord)}
}

// handleDatagram processes a datagram of DTLS records.
func (a *association) handleDatagram(b []byte) {
	if !validRecords(b) {
		a.transport.shard.stats.dtlsDropped.Add(1)
		return
	}
	for range 2 { // the association may be suspended meanwhile
		if isHandshake(b) && a.retransmitFlight() {
			return
		}
		a.lastRecord.Store(a.transport.edge.instant(time.Now()))
		a.wake()
		a.mu.Lock()
		records := a.records
		a.mu.Unlock()
		if records.put(b) {
			a.startHandshake()
			return
		}
	}
	a.transport.shard.stats.dtlsDropped.Add(1)
}

// retransmitFlight resends the last flight. It reports false if none is saved.
func (a *association) retransmitFlight() bool {
	a.mu.Lock()
	flight := a.lastFlight
	a.retransmits++
	exhausted := a.retransmits > maxFlightRetransmits
	a.mu.Unlock()
	switch {
	case flight == nil:
		return false
	case exhausted:
		a.transport.shard.stats.dtlsDropped.Add(1)
	default:
		for _, b := range flight {
			a.transport.sendRecord(b)
		}
	}
	return true
}

// suspendIfIdle suspends the association if its idle timeout has passed.
func (a *association) suspendIfIdle(now time.Time, mediaStarted bool) {
	timeout := idleTimeoutNoMedia
	if mediaStarted {
		timeout = idleTimeout
	}
	if since := a.lastRecord.Load(); since == 0 || now.Sub(a.transport.edge.timeOf(since)) <= timeout {
		return
	}
	a.suspend()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conn != nil {
		return // not suspended yet: try again at the next check
	}
	a.lastRecord.Store(0)
	if mediaStarted {
		a.lastFlight = nil
	}
}

// suspend releases everything but the serialized state, provided that pion has finished the handshake.
func (a *association) suspend() {
	a.mu.Lock()
	conn := a.conn
	if conn == nil || a.closed || !a.handshakeDone || a.sctp.Load() != nil || !a.records.disconnectUnlessAlerted() {
		a.mu.Unlock()
		return
	}
	state, err := marshalState(conn)
	if err != nil {
		a.lastRecord.Store(0) // a retry would fail too
		a.mu.Unlock()
		a.transport.edge.log.Warn("cannot suspend the DTLS association", "err", err)
		return
	}
	a.conn, a.savedState, a.retransmits = nil, state, 0
	var unread [][]byte
	a.lastFlight, unread = a.records.closeAndDrain()
	a.mu.Unlock()
	a.transport.edge.work.Go(func() { _ = conn.Close() })
	for _, b := range unread {
		a.handleDatagram(b)
	}
}

// wake resumes a suspended association.
func (a *association) wake() {
	a.mu.Lock()
	defer a.mu.Unlock() // hold the lock until resumed, or others would find neither state nor conn
	state := a.savedState
	if state == nil || a.closed {
		return
	}
	a.savedState, a.lastFlight, a.started, a.handshakeDone = nil, nil, false, false
	a.records = newRecordConn(a.transport.sendRecord)
	a.resumeLocked(state)
}

// marshalState serializes conn. Its recordConn must be disconnected already, so that nothing it writes afterwards
// reaches the client.
func marshalState(conn *dtls.Conn) ([]byte, error) {
	state, ok := conn.ConnectionState()
	if !ok {
		return nil, errors.New("no handshake yet")
	}
	encoded, err := state.MarshalBinary()
	defer clear(encoded)
	return slices.Clone(encoded), err // it is kept, and the encoder's buffer is much larger
}

// startHandshake starts the handshake unless the association has been started.
func (a *association) startHandshake() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.startLocked(func() (*dtls.Conn, error) {
		options := []dtls.ServerOption{
			dtls.WithClientAuth(dtls.RequireAnyClientCert),
			// Only a peer that knows our ICE password gets here; a cookie would cost another round trip.
			dtls.WithInsecureSkipVerifyHello(true),
		}
		for _, o := range a.transport.edge.dtlsOptions {
			options = append(options, o)
		}
		return dtls.ServerWithOptions(a.records, clientAddr{}, options...)
	}, nil, a.onHandshakeDone)
}

// resume continues an association that was established at another node. With an empty state, as in every snapshot, the
// transport has no association.
func (a *association) resume(state []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(state) == 0 {
		a.started = true // a second handshake would replace the keys
		return
	}
	a.resumeLocked(state)
}

// resumeLocked resumes from a serialized state. The caller holds a.mu.
func (a *association) resumeLocked(state []byte) {
	a.startLocked(func() (*dtls.Conn, error) {
		return resumeConn(state, a.records, a.transport.edge.dtlsOptions)
	}, state, nil)
}

// startLocked opens and runs a connection unless the association has been started. The caller holds a.mu.
func (a *association) startLocked(open func() (*dtls.Conn, error), resumingFrom []byte, onHandshake func(*dtls.Conn) error) {
	if a.started || a.closed {
		return
	}
	a.started = true
	a.lastRecord.Store(a.transport.edge.instant(time.Now()))
	conn, err := open()
	if err != nil {
		a.transport.edge.log.Warn("media without DTLS", "err", err)
		return
	}
	a.conn, a.resumingFrom = conn, resumingFrom
	a.transport.edge.work.Go(func() { a.run(conn, onHandshake) })
}

// resumeConn restores a connection. The state comes from another node, and pion panics on some states that it did not
// write.
func resumeConn(state []byte, records net.PacketConn, options []dtls.Option) (conn *dtls.Conn, err error) {
	defer func() {
		if r := recover(); r != nil {
			conn, err = nil, fmt.Errorf("resume the DTLS association: %v", r)
		}
	}()
	var s dtls.State
	if err := s.UnmarshalBinary(state); err != nil {
		return nil, fmt.Errorf("resume the DTLS association: %w", err)
	}
	if conn, err = dtls.ResumeWithOptions(&s, records, clientAddr{}, options...); err != nil {
		return nil, fmt.Errorf("resume the DTLS association: %w", err)
	}
	return conn, nil
}

func (a *association) run(conn *dtls.Conn, onHandshake func(*dtls.Conn) error) {
	err := conn.HandshakeContext(context.Background())
	a.mu.Lock()
	a.handshakeDone = err == nil && a.conn == conn
	if a.handshakeDone {
		a.resumingFrom = nil
	}
	a.mu.Unlock()
	a.lastRecord.Store(a.transport.edge.instant(time.Now()))
	switch {
	case err == nil && onHandshake != nil:
		err = onHandshake(conn)
	case err != nil && onHandshake != nil:
		err = fmt.Errorf("DTLS handshake: %w", err)
	case err != nil:
		err = errPeerClosed // a close_notify was queued while the association was being resumed
	}
	if err != nil {
		a.fail(conn, err)
		return
	}
	if onHandshake != nil {
		a.suspend()
	}
	// Without SCTP, reading only detects the close.
	b := make([]byte, socket.MaxDatagramSize)
	for {
		n, err := conn.Read(b)
		if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
			a.fail(conn, errPeerClosed)
			return
		}
		if sctp := a.sctp.Load(); sctp != nil && n > 0 {
			sctp.put(b[:n]) // SCTP retransmits what a full queue drops
		}
	}
}

// write sends application data.
func (a *association) write(b []byte) (int, error) {
	a.mu.Lock()
	conn := a.conn
	a.mu.Unlock()
	if conn == nil {
		return 0, net.ErrClosed
	}
	return conn.Write(b)
}

// fail ends the transport if conn is still the current connection.
func (a *association) fail(conn *dtls.Conn, err error) {
	a.mu.Lock()
	suspended := a.conn != conn
	a.mu.Unlock()
	if !suspended {
		a.transport.fail(err)
	}
}

// onHandshakeDone exports the SRTP keys and gives them to the transport.
func (a *association) onHandshakeDone(conn *dtls.Conn) error {
	state, ok := conn.ConnectionState()
	profile, agreed := conn.SelectedSRTPProtectionProfile()
	if !ok || !agreed || len(state.PeerCertificates) == 0 {
		return errors.New("DTLS handshake: no SRTP profile in common")
	}
	config := srtp.Config{Profile: srtp.ProtectionProfile(profile)}
	if err := config.ExtractSessionKeysFromDTLS(&state, false); err != nil {
		return fmt.Errorf("export SRTP keys: %w", err)
	}
	return a.transport.setKeys(config, state.PeerCertificates[0])
}

// export ends the association at this node without notifying the client, and returns its state for resumption
// elsewhere.
func (a *association) export() ([]byte, error) {
	a.mu.Lock()
	a.records.disconnect()
	conn, state, resumingFrom, records := a.conn, a.savedState, a.resumingFrom, a.records
	a.closed, a.savedState, a.resumingFrom = true, nil, nil
	a.mu.Unlock()
	if conn == nil {
		return state, nil
	}
	if resumingFrom == nil {
		var err error
		if resumingFrom, err = marshalState(conn); err != nil {
			return nil, fmt.Errorf("export the DTLS association: %w", err)
		}
	}
	_ = records.Close()
	_ = conn.Close()
	return resumingFrom, nil
}

// close ends the association and sends close_notify.
func (a *association) close() {
	a.mu.Lock()
	conn, state, resumingFrom, records := a.conn, a.savedState, a.resumingFrom, a.records
	a.closed, a.savedState, a.resumingFrom = true, nil, nil
	a.mu.Unlock()
	switch {
	case resumingFrom != nil:
		a.transport.edge.work.Go(func() { sendCloseNotify(conn, records) })
		return
	case conn != nil:
		_ = conn.Close()
	case state != nil:
		a.transport.edge.work.Go(func() { a.closeSuspended(state) })
	}
	_ = records.Close()
}

// closeSuspended resumes a suspended association to send close_notify.
func (a *association) closeSuspended(state []byte) {
	records := newRecordConn(a.transport.sendRecord)
	conn, err := resumeConn(state, records, a.transport.edge.dtlsOptions)
	clear(state)
	if err == nil {
		sendCloseNotify(conn, records)
	}
}

// sendCloseNotify closes a connection that is still being resumed.
func sendCloseNotify(conn *dtls.Conn, records *recordConn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeNotifyTimeout)
	defer cancel()
	_ = conn.HandshakeContext(ctx) // no handshake takes place; this starts the goroutines that Close needs
	_ = conn.Close()
	_ = records.Close()
}
