package participant

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"
)

// Remote holds the peer's signalled transport parameters. The peer is the DTLS server and, by default, the controlling ICE agent.
type Remote struct {
	Ufrag, Pwd  string
	Fingerprint string   // "AB:CD:…", sha-256
	Candidates  []string // as in RFC 8839 5.1, without "candidate:"
	Controlled  bool     // the peer answers our offer, so this side controls ICE
}

// Transport is the client's end of ICE, DTLS and SRTP: a controlled agent per ICE generation, a DTLS client, and an SRTP context per
// direction. Its goroutines end with Close.
//
// It receives on every pair of every generation, and sends on one, which it chooses as Chromium does: the pair with the highest
// NOMINATION, the newest among equals, and another when that has fallen silent. See [Config.Firefox] for the other rule.
type Transport struct {
	first       *generation
	generations atomic.Int32
	network     Network // nil for the host's network
	firefox     bool
	certificate tls.Certificate
	fingerprint string

	ctx        context.Context // of ICE
	cancel     context.CancelFunc
	open       context.Context // ends first, while ICE can still carry a close_notify
	interrupt  context.CancelFunc
	connecting sync.Mutex // held by Connect, which owns the fields below until it returns
	dtls       *dtls.Conn
	records    *recordPipe
	muted      atomic.Bool

	pathsMu sync.Mutex
	paths   []*path // that the peer has checked
	uplink  atomic.Pointer[path]

	sendMu   sync.Mutex
	send     *srtp.Context
	sendRTCP *srtp.Context
	sendBuf  []byte
	recv     atomic.Pointer[srtp.Context]

	onRTP       func(header *rtp.Header, packet []byte, arrived time.Time)
	onRTCP      func(compound []byte)
	onProtected func(from netip.AddrPort, packet []byte)

	decryptMu       sync.Mutex // serializes packets across ICE generations
	recent          [256]receipt
	received        uint8     // the next index in recent
	reception       reception // nil without receiver reports
	decryptFailures atomic.Int64
	done            sync.WaitGroup
}

// receipt identifies a decrypted packet by its last bytes, which hold its authentication tag.
type receipt struct {
	tag        uint64
	generation int
}

// sharedCertificate is shared by all participants of a process, because generating one costs more than a join.
var sharedCertificate = sync.OnceValues(func() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(240 * time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
})

// NewTransport gathers local candidates. onRTP gets the parsed header and the whole decrypted packet, and onRTCP a
// decrypted compound packet. The buffers are valid only during the call, and no two calls overlap. Either may
// be nil.
func NewTransport(onRTP func(*rtp.Header, []byte, time.Time), onRTCP func([]byte)) (*Transport, error) {
	return NewTransportOn(nil, onRTP, onRTCP)
}

// NewTransportOn is NewTransport on a [Network]; nil means the host's.
func NewTransportOn(network Network, onRTP func(*rtp.Header, []byte, time.Time), onRTCP func([]byte)) (*Transport, error) {
	return newTransport(Config{Network: network, OnRTP: onRTP, OnRTCP: onRTCP})
}

func newTransport(cfg Config) (*Transport, error) {
	certificate, err := sharedCertificate()
	if err != nil {
		return nil, fmt.Errorf("make certificate: %w", err)
	}
	sum := sha256.Sum256(certificate.Certificate[0])
	t := &Transport{
		certificate: certificate, fingerprint: formatFingerprint(sum[:]), network: cfg.Network, firefox: cfg.Firefox,
		onRTP: cfg.OnRTP, onRTCP: cfg.OnRTCP, onProtected: cfg.OnProtected,
	}
	t.records = newRecordPipe(t)
	if cfg.ReceiverReports {
		t.reception = reception{}
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.open, t.interrupt = context.WithCancel(t.ctx)
	if t.first, err = t.gather(); err != nil {
		t.Close(false)
		return nil, err
	}
	return t, nil
}

// Local returns the credentials to signal.
func (t *Transport) Local() (ufrag, pwd, fingerprint string, err error) {
	ufrag, pwd, err = t.first.agent.GetLocalUserCredentials()
	return ufrag, pwd, t.fingerprint, err
}

// LocalCandidates returns the candidates to signal to a peer that, unlike a node, wants them.
func (t *Transport) LocalCandidates() ([]string, error) {
	candidates, err := t.first.agent.GetLocalCandidates()
	if err != nil {
		return nil, err
	}
	var out []string
	for _, c := range candidates {
		out = append(out, c.Marshal())
	}
	return out, nil
}

// Connect runs ICE and DTLS against remote and starts receiving. It is called once.
func (t *Transport) Connect(ctx context.Context, remote Remote) error {
	t.connecting.Lock()
	defer t.connecting.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.open, cancel)()
	err := t.start(t.first, remote)
	if err != nil {
		return err
	}
	if err := t.first.agent.AwaitConnect(ctx); err != nil {
		return fmt.Errorf("connect ice: %w", err)
	}
	t.onConnected(t.first)
	t.records.local, t.records.remote = t.first.conn.LocalAddr(), t.first.conn.RemoteAddr()
	t.dtls, err = dtls.ClientWithOptions(t.records, t.records.remote,
		dtls.WithCertificates(t.certificate),
		dtls.WithInsecureSkipVerify(true),
		dtls.WithExtendedMasterSecret(dtls.RequireExtendedMasterSecret),
		dtls.WithSRTPProtectionProfiles(dtls.SRTP_AEAD_AES_128_GCM),
		dtls.WithVerifyPeerCertificate(func(raw [][]byte, _ [][]*x509.Certificate) error {
			if len(raw) == 0 {
				return errors.New("the peer has no certificate")
			}
			sum := sha256.Sum256(raw[0])
			if got := formatFingerprint(sum[:]); !strings.EqualFold(got, remote.Fingerprint) {
				return fmt.Errorf("certificate is %s, signalled was %s", got, remote.Fingerprint)
			}
			return nil
		}))
	if err != nil {
		return fmt.Errorf("start dtls: %w", err)
	}
	if err := t.dtls.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("dtls handshake: %w", err)
	}
	return t.deriveKeys()
}

func (t *Transport) deriveKeys() error {
	state, ok := t.dtls.ConnectionState()
	if !ok {
		return errors.New("dtls has no state after the handshake")
	}
	cfg := srtp.Config{Profile: srtp.ProtectionProfileAeadAes128Gcm}
	if err := cfg.ExtractSessionKeysFromDTLS(&state, true); err != nil {
		return fmt.Errorf("export srtp keys: %w", err)
	}
	k := cfg.Keys
	send, err := srtp.CreateContext(k.LocalMasterKey, k.LocalMasterSalt, cfg.Profile)
	if err != nil {
		return fmt.Errorf("make srtp context: %w", err)
	}
	sendRTCP, err := srtp.CreateContext(k.LocalMasterKey, k.LocalMasterSalt, cfg.Profile)
	if err != nil {
		return fmt.Errorf("make srtcp context: %w", err)
	}
	recv, err := srtp.CreateContext(k.RemoteMasterKey, k.RemoteMasterSalt, cfg.Profile, srtp.SRTPReplayProtection(512), srtp.SRTCPReplayProtection(128))
	if err != nil {
		return fmt.Errorf("make srtp context: %w", err)
	}
	t.recv.Store(recv)
	t.sendMu.Lock()
	defer t.sendMu.Unlock()
	t.send, t.sendRTCP = send, sendRTCP
	if t.reception != nil {
		t.done.Go(t.sendReports)
	}
	return nil
}

// read demultiplexes DTLS and SRTP (RFC 7983) until the generation ends.
func (t *Transport) read(g *generation) {
	buf := make([]byte, 2048)
	decrypted := make([]byte, 0, 2048)
	for {
		n, err := g.conn.Read(buf)
		if err != nil {
			return
		}
		if b := buf[:n]; n >= 12 && b[0] >= 20 && b[0] <= 63 {
			t.records.push(b)
		} else {
			t.receive(g, decrypted, b, time.Now())
		}
	}
}

func isMedia(b []byte) bool { return len(b) >= 12 && b[0] >= 128 && b[0] <= 191 }

// receive decrypts a packet into dst. One that arrives before the keys is dropped.
func (t *Transport) receive(g *generation, dst, b []byte, arrived time.Time) {
	recv := t.recv.Load()
	if recv == nil || !isMedia(b) {
		return
	}
	t.decryptMu.Lock()
	defer t.decryptMu.Unlock()
	tag := binary.BigEndian.Uint64(b[len(b)-8:])
	if t.decrypt(recv, dst, b, arrived) {
		t.recent[t.received] = receipt{tag, g.number}
		t.received++
	} else if !slices.ContainsFunc(t.recent[:], func(r receipt) bool { return r.tag == tag && r.generation != g.number }) {
		t.decryptFailures.Add(1)
	}
}

func (t *Transport) decrypt(recv *srtp.Context, dst, b []byte, arrived time.Time) bool {
	if b[1] >= 192 && b[1] <= 223 {
		out, err := recv.DecryptRTCP(dst, b, nil)
		if err == nil && t.onRTCP != nil {
			t.onRTCP(out)
		}
		return err == nil
	}
	var h rtp.Header
	out, err := recv.DecryptRTP(dst, b, &h)
	if err != nil {
		return false
	}
	if t.reception != nil {
		t.reception.note(h.SSRC, h.SequenceNumber)
	}
	if t.onRTP != nil {
		t.onRTP(&h, out, arrived)
	}
	return true
}

// DecryptFailures returns the number of packets that were forged, replayed or encrypted with other keys. The copy that a node sends
// over another generation during an ICE restart does not count.
func (t *Transport) DecryptFailures() int64 { return t.decryptFailures.Load() }

// WriteRTP encrypts and sends an RTP packet.
func (t *Transport) WriteRTP(packet []byte) error {
	t.sendMu.Lock()
	defer t.sendMu.Unlock()
	if t.send == nil {
		return errors.New("write rtp: not connected")
	}
	encrypted, err := t.send.EncryptRTP(t.sendBuf[:0], packet, nil)
	return t.write(encrypted, err)
}

// WriteRTCP encrypts and sends a compound RTCP packet.
func (t *Transport) WriteRTCP(compound []byte) error {
	t.sendMu.Lock()
	defer t.sendMu.Unlock()
	if t.sendRTCP == nil {
		return errors.New("write rtcp: not connected")
	}
	encrypted, err := t.sendRTCP.EncryptRTCP(t.sendBuf[:0], compound, nil)
	return t.write(encrypted, err)
}

func (t *Transport) write(encrypted []byte, err error) error {
	if err != nil {
		return fmt.Errorf("encrypt: %w", err)
	}
	t.sendBuf = encrypted
	_, err = t.uplink.Load().write(encrypted)
	return err
}

// SuppressDTLS discards all further DTLS records, so that the peer gets no close_notify.
func (t *Transport) SuppressDTLS() { t.muted.Store(true) }

// Close closes DTLS, with a close_notify if graceful, and ICE, and waits for every goroutine. It interrupts Connect.
func (t *Transport) Close(graceful bool) {
	if !graceful {
		t.SuppressDTLS()
	}
	t.interrupt()
	t.connecting.Lock()
	defer t.connecting.Unlock()
	if t.dtls != nil {
		_ = t.dtls.Close()
	}
	t.cancel()
	t.done.Wait()
}

func formatFingerprint(sum []byte) string {
	parts := make([]string, len(sum))
	for i, b := range sum {
		parts[i] = fmt.Sprintf("%02X", b)
	}
	return strings.Join(parts, ":")
}
