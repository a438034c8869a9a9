package c2s

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

const (
	header    = `<?xml version='1.0'?><stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0' to='x'>`
	footer    = `</stream:stream>`
	startTLS  = `<starttls xmlns='` + nsTLS + `'/>`
	roomQuery = `<iq type='get' id='q' to='r@conference.x'><query xmlns='urn:q'/></iq>`
)

// The stages of a stream.
const (
	connected = iota
	opened
	secured
	authenticated
	bound
)

var certificate = testcert.Issue(&x509.Certificate{}, nil).TLS()

func sasl(element, mechanism, message string) string {
	return fmt.Sprintf(`<%s xmlns='%s' mechanism='%s'>%s</%[1]s>`, element, nsSASL, mechanism, base64.StdEncoding.EncodeToString([]byte(message)))
}

// login offers its mechanisms on secure connections.
type login []string

func (l login) Mechanisms(v stream.Visitor) []string {
	if !v.Secure {
		return nil
	}
	return l
}

func (login) Begin(mechanism string, v stream.Visitor) stream.Exchange {
	return &exchange{person: mechanism + ":" + v.Token}
}

// exchange logs a client in as its mechanism and token. The last word of a message may ask for something else.
type exchange struct{ person string }

func (e *exchange) Next(ctx context.Context, message []byte) stream.Verdict {
	switch text := string(message); {
	case strings.HasSuffix(text, "wrong"):
		return stream.Verdict{Refused: "not-allowed", Text: "no"}
	case strings.HasSuffix(text, "slow"):
		<-ctx.Done()
		return stream.Verdict{Refused: "temporary-auth-failure"}
	case strings.HasSuffix(text, "more"):
		return stream.Verdict{Data: []byte("why")}
	}
	return stream.Verdict{Done: true, Person: e.person, Data: []byte("yes")}
}

type routed struct {
	conference.Session
	*stanza.Element
}

// fixture is a server, its router and one client.
type fixture struct {
	t      *testing.T
	server *Server
	stop   context.CancelFunc
	done   chan struct{} // closed when Run has returned
	routed chan routed
	closed chan bool // by the client

	conn    net.Conn
	reader  *bufio.Reader
	session conference.Session
}

func (f *fixture) Stanza(s conference.Session, st *stanza.Element) { f.routed <- routed{s, st} }
func (f *fixture) Closed(_ conference.Session, byClient bool)      { f.closed <- byClient }

// atStage runs a test with a client that has reached a stage as ann@x/home. configure may be nil.
func atStage(t *testing.T, stage int, configure func(*Server), test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		defer network.Close()
		l, err := network.Host("192.0.2.1").Listen("tcp", ":5222")
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		f := &fixture{t: t, stop: stop, done: make(chan struct{}), routed: make(chan routed, 32), closed: make(chan bool, 1)}
		f.server = NewServer(l, Config{
			Domain: "x", Login: login{"SCRAM-SHA-1", "PLAIN"}, Router: f, Log: slog.New(slog.DiscardHandler),
			TLS:   &tls.Config{Certificates: []tls.Certificate{certificate}},
			Admit: func(a netip.Addr) (netip.Prefix, bool) { return netip.PrefixFrom(a, 32), true },
			Limits: stream.Limits{
				FirstMessage: 500, Message: 1000, StanzaRate: 2, StanzaBurst: 10, ByteRate: 1000, ByteBurst: 10000,
				QueueStanzas: 10, QueueBytes: 400_000, BurstBytes: 500_000, ReserveBytes: 1_000_000,
				Negotiation: 10 * time.Second, Write: 7 * time.Second, Ping: 30 * time.Second, Pong: 20 * time.Second, Linger: 2 * time.Second,
			},
		})
		if configure != nil {
			configure(f.server)
		}
		go func() {
			f.server.Run(ctx)
			close(f.done)
		}()
		defer func() {
			stop()
			<-f.done
			f.check("sessions at the end", f.server.Sessions(), 0)
			f.check("queued bytes at the end", f.server.queued.Load(), int64(0))
		}()
		if f.conn, err = network.Host("192.0.2.2").Dial("tcp", "192.0.2.1:5222"); err != nil {
			t.Fatal(err)
		}
		f.reader = bufio.NewReader(f.conn)
		for _, step := range []func(){
			func() { f.open() },
			func() { f.secure(startTLS) },
			func() { f.authenticate(sasl("auth", "PLAIN", "\x00ann\x00secret")) },
			func() { f.bind("<resource>home</resource>") },
		}[:stage] {
			step()
		}
		test(f)
	})
}

func (f *fixture) open() (features string) {
	f.send(header)
	return f.await("</stream:features>", 0)
}

func (f *fixture) secure(request string) (features string) {
	f.send(request)
	f.await(`<proceed xmlns="`+nsTLS+`"/>`, 0)
	f.conn = tls.Client(f.conn, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256}})
	f.reader.Reset(f.conn)
	return f.open()
}

func (f *fixture) authenticate(elements string) {
	f.send(elements)
	f.await(">eWVz</success>", 0)
	f.open()
}

func (f *fixture) bind(resource string) (jid string) {
	f.send(`<iq type='set' id='b'><bind xmlns='` + nsBind + `'>` + resource + `</bind></iq>` + roomQuery)
	f.await(`id="b"`, 0)
	f.await(`<jid xmlns="`+nsBind+`">`, 0)
	jid, _, _ = strings.Cut(f.await("</iq>", 0), "<")
	f.session = (<-f.routed).Session
	synctest.Wait()
	return jid
}

func (f *fixture) send(text string) { _, _ = io.WriteString(f.conn, text) }

// await reads up to a text, which must take a certain time. It omits the namespace of SASL.
func (f *fixture) await(end string, after time.Duration) string {
	f.t.Helper()
	defer f.takes(end, after)()
	var text string
	for !strings.HasSuffix(text, end) {
		b, err := f.reader.ReadByte()
		if err != nil {
			f.t.Fatalf("got %.1000q and %v, want %q", text, err, end)
		}
		text = strings.TrimSuffix(text+string(rune(b)), ` xmlns="`+nsSASL+`"`)
	}
	return text
}

// awaitEnd reads the rest of the stream, which must end with a condition, or without an error.
func (f *fixture) awaitEnd(condition string, after time.Duration) string {
	f.t.Helper()
	text := f.await(footer, after)
	_, got, hasError := strings.Cut(text, "<stream:error><")
	if hasError != (condition != "") || !strings.HasPrefix(got, condition) {
		f.t.Errorf("got the stream error %q, want %q", got, condition)
	}
	return text
}

// takes returns a function that must be called after a certain time.
func (f *fixture) takes(what string, want time.Duration) func() {
	began := time.Now()
	return func() {
		f.t.Helper()
		f.check("time until "+what, time.Since(began), want)
	}
}

func (f *fixture) check(what string, got, want any) {
	f.t.Helper()
	if !cmp.Equal(got, want) {
		f.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
