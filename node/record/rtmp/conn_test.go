package rtmp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/handshake"
	"github.com/bluenviron/gortmplib/pkg/rawmessage"
	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/testcert"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// dialogue is a publisher whose server the test plays, from the handshake on.
type dialogue struct {
	session
	*Publisher
	t      *testing.T
	heard  chan string // the chunk stream, message stream, type and body of each message
	result chan error
}

type halfCloser struct {
	net.Conn
	heard chan<- string
}

func (h halfCloser) CloseWrite() error {
	synctest.Wait()
	h.heard <- "FIN"
	return nil
}

func inDialogue(t *testing.T, test func(*dialogue)) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		d := &dialogue{t: t, Publisher: withKeyframe("rtmp", nil), heard: make(chan string, 16), result: make(chan error, 1)}
		d.dial = func(context.Context, string) (net.Conn, error) { return halfCloser{near, d.heard}, nil }
		go func() { d.result <- d.Run(t.Context()) }()
		counted := bytecounter.NewReadWriter(far)
		_, _, _ = handshake.DoServer(counted, true)
		d.conn, d.writer = far, rawmessage.NewWriter(counted, counted.Writer, false)
		go func() {
			r := rawmessage.NewReader(counted, counted.Reader, nil)
			_ = r.SetChunkSize(4096)
			for m, err := r.Read(); err == nil; m, err = r.Read() {
				body := fmt.Sprintf("%x", m.Body)
				if values, _ := amf0.Unmarshal(m.Body); m.Type == typeCommand {
					body = fmt.Sprint(values)
				}
				d.heard <- fmt.Sprintf("%d %d %d %s", m.ChunkStreamID, bits.ReverseBytes32(m.MessageStreamID), m.Type, body)
			}
		}()
		d.hears("2 0 1 00001000",
			"3 0 20 [connect 1 [{app app} {type nonprivate} {flashVer FMLE/3.0 (compatible; Atoll)} {tcUrl rtmp://live.example:1935/app}]]")
		test(d)
	})
}

// withKeyframe returns a publisher that is ready for one attempt over a connection.
func withKeyframe(scheme string, c net.Conn) *Publisher {
	p := New(scheme+"://live.example/app/"+key, Options{})
	p.dial = func(context.Context, string) (net.Conn, error) { return c, nil }
	_, _ = p.Write(append([]byte(fileHeader), flvTag(typeVideo, 0, 0x17, 1)...))
	return p
}

func (d *dialogue) hears(want ...string) {
	d.t.Helper()
	synctest.Wait()
	var got []string
	for len(d.heard) > 0 {
		got = append(got, <-d.heard)
	}
	equal(d.t, "messages", got, want)
}

func (d *dialogue) tell(kind byte, body ...byte) { _ = d.writer.Write(control(kind, body)) }

func TestEachStepWaitsForItsOwnAnswer(t *testing.T) {
	inDialogue(t, func(d *dialogue) {
		d.say("onBWDone")
		d.hears()
		d.say("_result", 1.0)
		d.hears("3 0 20 [releaseStream 2 <nil> hidden]", "3 0 20 [FCPublish 3 <nil> hidden]", "3 0 20 [createStream 4 <nil>]")
		d.say("_result", 3.0)
		d.say("onFCPublish", 4.0, nil, status("error", ""))
		d.say("_result", 4.0, nil, 7.0)
		d.say("onFCPublish", 0.0, nil, status("status", "NetStream.Publish.Start"))
		d.say("onStatus", 0.0, nil, status("status", "NetStream.Publish.Idle"))
		d.hears("8 7 20 [publish 5 <nil> hidden live]")
		d.say("onStatus", 0.0, nil, amf0.ECMAArray(status("status", "NetStream.Publish.Start")))
		d.hears("6 7 9 1701")
		_, _ = d.Write(flvTag(typeAudio, 0, 0xaf, 1))
		d.hears("4 7 8 af01")
		start := time.Now()
		d.End()
		equal(t, "result", <-d.result, nil)
		equal(t, "wait for the server to close", time.Since(start), 2*time.Second)
		d.hears("3 0 20 [FCUnpublish 6 <nil> hidden]", "3 0 20 [deleteStream 7 <nil> 7]", "FIN")
	})
}

func TestControlMessagesAreObeyed(t *testing.T) {
	inDialogue(t, func(d *dialogue) {
		d.tell(typeChunkSize, 0, 0, 0)
		d.tell(typeUserControl, 0, 0, 0, 0, 0, 1)
		d.tell(typeAck, 0, 6, 0, 0)
		d.tell(typeMetadata, []byte("\x02\x00\x05close")...)
		d.tell(typeUserControl, 0, 6, 1, 2, 3, 4)
		d.hears("2 0 4 000701020304")
		d.tell(typeChunkSize, 0, 1, 0, 0)
		d.writer.SetChunkSize(1 << 16)
		d.tell(typeAckWindow, 0, 0, 0x40, 0)
		d.say("close", string(make([]byte, 16<<10-10))) // a byte too long
		equal(t, "acknowledgement", (<-d.heard)[:5], "2 0 3")
		d.hears()
		equal(t, "results", len(d.result), 0)
		d.say("close", string(make([]byte, 16<<10-11)))
		equal(t, "closed", errors.Is(<-d.result, errClosed), true)
	})
}

func TestErrorSaysWhatTheServerDid(t *testing.T) {
	for want, act := range map[string]func(*dialogue){
		"does not respond":                     func(*dialogue) {},
		"has closed the connection":            func(d *dialogue) { _ = d.conn.Close() },
		"wants chunks of 0 bytes":              func(d *dialogue) { d.tell(typeChunkSize, 0, 0, 0, 0) },
		"wants chunks of 4278190080 bytes":     func(d *dialogue) { d.tell(typeChunkSize, 255, 0, 0, 0) },
		"refuses the stream":                   func(d *dialogue) { d.say("_error", 4.0, nil, status("error", "NetStream."+key+" NetStream.Failed")) },
		"refuses the stream: NetStream.Failed": func(d *dialogue) { d.say("_error", 5.0, nil, status("error", "NetStream.Failed")) },
	} {
		inDialogue(t, func(d *dialogue) {
			act(d)
			equal(t, "error", fmt.Sprint(<-d.result), "stream to live.example:1935: the server "+want)
			equal(t, "the connection is closed", d.conn.SetDeadline(time.Time{}) != nil, true)
		})
	}
}

func TestRTMPSRefusesAnUnknownCertificate(t *testing.T) {
	certificate := testcert.Issue(&x509.Certificate{DNSNames: []string{"live.example"}}, nil).TLS()
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		server := tls.Server(far, &tls.Config{Certificates: []tls.Certificate{certificate}})
		go func() {
			_ = server.HandshakeContext(context.WithoutCancel(t.Context()))
			_, _ = io.Copy(io.Discard, far) // the bubble ends only if the publisher closes
		}()
		if err := withKeyframe("rtmps", near).Run(context.WithoutCancel(t.Context())); !errors.As(err, new(*tls.CertificateVerificationError)) {
			t.Errorf("got %v, want a refused certificate", err)
		}
		equal(t, "server name", server.ConnectionState().ServerName, "live.example")
	})
}

func TestAbandonedConnectionIsReset(t *testing.T) {
	listener := testconn.Listen(t)
	near, err := dialTCP(t.Context(), listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	far, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = far.Close() }()
	(&conn{socket: near}).reset()
	if _, err := io.ReadAll(far); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want a reset", err)
	}
}
