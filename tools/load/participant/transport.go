package participant

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/ice/v4"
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

// Transport is the client's end of ICE, DTLS and SRTP: a controlled agent, a DTLS client, and an SRTP context per
// direction. Its only goroutine reads, and ends with Close.
type Transport struct {
	agent       *ice.Agent
	network     Network              // nil for the host's network
	sockets     []*ice.UDPMuxDefault // on that network, one per ICE generation
	certificate tls.Certificate
	fingerprint string

	ctx        context.Context
	cancel     context.CancelFunc
	connecting sync.Mutex               // held by Connect, which owns the fields below until it returns
	current    atomic.Pointer[ice.Conn] // the connection to send on
	dtls       *dtls.Conn
	records    *recordPipe
	muted      atomic.Bool

	sendMu   sync.Mutex
	send     *srtp.Context
	sendRTCP *srtp.Context
	sendBuf  []byte
	recv     atomic.Pointer[srtp.Context]

	onRTP  func(header *rtp.Header, packet []byte, arrived time.Time)
	onRTCP func(compound []byte)

	decryptMu       sync.Mutex // serializes packets across ICE generations
	restarted       sync.WaitGroup
	decryptFailures atomic.Int64
	done            sync.WaitGroup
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
// decrypted compound packet. The buffers are valid only during the call, and one goroutine makes all calls. Either may
// be nil.
func NewTransport(onRTP func(*rtp.Header, []byte, time.Time), onRTCP func([]byte)) (*Transport, error) {
	return NewTransportOn(nil, onRTP, onRTCP)
}

// NewTransportOn is NewTransport on a [Network]; nil means the host's.
func NewTransportOn(network Network, onRTP func(*rtp.Header, []byte, time.Time), onRTCP func([]byte)) (*Transport, error) {
	certificate, err := sharedCertificate()
	if err != nil {
		return nil, fmt.Errorf("make certificate: %w", err)
	}
	sum := sha256.Sum256(certificate.Certificate[0])
	t := &Transport{certificate: certificate, fingerprint: formatFingerprint(sum[:]), network: network, onRTP: onRTP, onRTCP: onRTCP}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	if t.agent, err = t.gather(); err != nil {
		t.Close(false)
		return nil, err
	}
	return t, nil
}

// gather makes an agent and waits for its candidates.
func (t *Transport) gather() (*ice.Agent, error) {
	options := []ice.AgentOption{
		ice.WithNetworkTypes([]ice.NetworkType{ice.NetworkTypeUDP4}),
		ice.WithCandidateTypes([]ice.CandidateType{ice.CandidateTypeHost}),
		ice.WithMulticastDNSMode(ice.MulticastDNSModeDisabled),
		ice.WithIncludeLoopback(),
		ice.WithCheckInterval(20 * time.Millisecond),
		ice.WithMaxBindingRequests(500), // the default of 7 would give up after 140 ms at a busy node
		ice.WithHostAcceptanceMinWait(0),
		ice.WithPrflxAcceptanceMinWait(0),
	}
	if t.network != nil {
		// As in a browser, generations share no socket: the older one's keepalives would claim the packets of a node that both reach.
		socket, err := t.network.ListenPacket(netip.AddrPortFrom(t.network.Addr(), 0).String())
		if err != nil {
			return nil, fmt.Errorf("open media socket: %w", err)
		}
		if d, ok := socket.(diverter); ok {
			d.Divert(t.onDiverted)
		}
		mux := ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: socket})
		t.sockets, options = append(t.sockets, mux), append(options, ice.WithUDPMux(mux))
	}
	agent, err := ice.NewAgentWithOptions(options...)
	if err != nil {
		return nil, fmt.Errorf("make ice agent: %w", err)
	}
	gathered := make(chan struct{})
	err = agent.OnCandidate(func(c ice.Candidate) {
		if c == nil {
			close(gathered)
		}
	})
	if err == nil {
		err = agent.GatherCandidates()
	}
	if err != nil {
		_ = agent.Close()
		return nil, fmt.Errorf("gather candidates: %w", err)
	}
	<-gathered
	return agent, nil
}

// Local returns the credentials to signal.
func (t *Transport) Local() (ufrag, pwd, fingerprint string, err error) {
	ufrag, pwd, err = t.agent.GetLocalUserCredentials()
	return ufrag, pwd, t.fingerprint, err
}

// LocalCandidates returns the candidates to signal to a peer that, unlike a node, wants them.
func (t *Transport) LocalCandidates() ([]string, error) {
	candidates, err := t.agent.GetLocalCandidates()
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
	defer context.AfterFunc(t.ctx, cancel)()
	conn, err := accept(ctx, t.agent, remote)
	if err != nil {
		return err
	}
	t.current.Store(conn)
	t.records = newRecordPipe(currentPath{t}, &t.muted)
	t.done.Go(func() { t.read(conn) })
	t.dtls, err = dtls.ClientWithOptions(t.records, conn.RemoteAddr(),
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
	return nil
}

// read demultiplexes DTLS and SRTP (RFC 7983) until ICE ends. SRTP that arrives before the keys is dropped.
func (t *Transport) read(conn *ice.Conn) {
	defer func() {
		if t.current.Load() == conn {
			t.records.close()
		}
	}()
	buf := make([]byte, 2048)
	decrypted := make([]byte, 0, 2048)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return
		}
		arrived := time.Now()
		switch b := buf[:n]; {
		case n < 12:
		case b[0] >= 20 && b[0] <= 63:
			t.records.push(b)
		case b[0] >= 128 && b[0] <= 191:
			if recv := t.recv.Load(); recv != nil && t.current.Load() == conn {
				t.decryptMu.Lock()
				t.decrypt(recv, decrypted, b, arrived)
				t.decryptMu.Unlock()
			}
		}
	}
}

// diverter is a socket that delivers media directly, bypassing the ICE agent.
type diverter interface {
	Divert(func(packet []byte, arrived time.Time))
}

// onDiverted runs on the diverter's goroutine.
func (t *Transport) onDiverted(packet []byte, arrived time.Time) {
	if recv := t.recv.Load(); recv != nil && len(packet) >= 12 {
		t.decryptMu.Lock()
		t.decrypt(recv, packet[:0], packet, arrived)
		t.decryptMu.Unlock()
	}
}

func (t *Transport) decrypt(recv *srtp.Context, dst, b []byte, arrived time.Time) {
	if b[1] >= 192 && b[1] <= 223 {
		out, err := recv.DecryptRTCP(dst, b, nil)
		if err != nil {
			t.decryptFailures.Add(1)
		} else if t.onRTCP != nil {
			t.onRTCP(out)
		}
		return
	}
	var h rtp.Header
	out, err := recv.DecryptRTP(dst, b, &h)
	if err != nil {
		t.decryptFailures.Add(1)
	} else if t.onRTP != nil {
		t.onRTP(&h, out, arrived)
	}
}

// DecryptFailures returns the number of packets that were forged, replayed or encrypted with other keys.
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
	_, err = t.current.Load().Write(encrypted)
	return err
}

// SuppressDTLS discards all further DTLS records, so that the peer gets no close_notify.
func (t *Transport) SuppressDTLS() { t.muted.Store(true) }

// Close closes DTLS, with a close_notify if graceful, and ICE, and waits for every goroutine. It interrupts Connect.
func (t *Transport) Close(graceful bool) {
	if !graceful {
		t.SuppressDTLS()
	}
	t.cancel()
	t.connecting.Lock()
	defer t.connecting.Unlock()
	if t.dtls != nil {
		_ = t.dtls.Close()
	}
	if t.agent != nil {
		_ = t.agent.GracefulClose()
	}
	t.restarted.Wait()
	for _, socket := range t.sockets {
		_ = socket.Close()
	}
	t.done.Wait()
}

func formatFingerprint(sum []byte) string {
	parts := make([]string, len(sum))
	for i, b := range sum {
		parts[i] = fmt.Sprintf("%02X", b)
	}
	return strings.Join(parts, ":")
}
