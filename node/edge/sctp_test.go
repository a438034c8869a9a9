package edge

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"
	"testing"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/sctp"
)

const testMessageLimit = 64 << 10

// sctpPeer is a client with an SCTP association, and its transport.
type sctpPeer struct {
	*client
	transport   *Transport
	receiver    *recorder
	accepted    chan *DataChannel
	association *sctp.Association
}

// dialDTLS completes the handshake with a transport that accepts a data channel, and has been signalled this fingerprint
// if it is not empty.
func dialDTLS(t *testing.T, e *Edge, fingerprint string) *sctpPeer {
	t.Helper()
	p := &sctpPeer{client: newClient(t), receiver: newRecorder(t), accepted: make(chan *DataChannel, 1)}
	p.keepData = true
	var err error
	if p.transport, err = e.NewTransport(p.receiver); err != nil {
		t.Fatal(err)
	}
	p.transport.AcceptDataChannel(func(dc *DataChannel) {
		p.accepted <- dc
		<-t.Context().Done()
	})
	if fingerprint != "" {
		p.fingerprint = fingerprint
	}
	invite(t, p.transport, p.client)
	if err := p.dial(p.transport, e.Candidates()); err != nil && fingerprint == "" {
		t.Fatal(err)
	}
	return p
}

func (p *sctpPeer) associate() (err error) {
	p.association, err = sctp.ClientWithOptions(sctp.WithNetConn(p.dtls), sctp.WithLoggerFactory(silentLogger),
		sctp.WithMaxMessageSize(256<<10), sctp.WithMaxReceiveBufferSize(128<<10))
	return err
}

func (p *sctpPeer) open(id uint16) *datachannel.DataChannel {
	p.t.Helper()
	channel, err := datachannel.Dial(p.association, id, &datachannel.Config{LoggerFactory: silentLogger})
	if err != nil {
		p.t.Fatal(err)
	}
	return channel
}

// joinSCTP returns a client and both ends of its data channel.
func joinSCTP(t *testing.T, e *Edge) (*sctpPeer, *datachannel.DataChannel, *DataChannel) {
	t.Helper()
	p := dialDTLS(t, e, "")
	if err := p.associate(); err != nil {
		t.Fatal(err)
	}
	theirs := p.open(0)
	select {
	case ours := <-p.accepted:
		return p, theirs, ours
	case <-time.After(testTimeout):
		t.Fatal("no data channel was accepted")
		return nil, nil, nil
	}
}

// exchange sends a message in both directions.
func exchange(t *testing.T, theirs *datachannel.DataChannel, ours *DataChannel, message []byte) {
	t.Helper()
	deadline := time.Now().Add(testTimeout)
	if err := errors.Join(theirs.SetReadDeadline(deadline), ours.channel.SetReadDeadline(deadline), ours.WriteText(message, deadline)); err != nil {
		t.Fatal(err)
	}
	defer theirs.SetReadDeadline(time.Time{}) // each deadline has a goroutine
	defer ours.channel.SetReadDeadline(time.Time{})
	b := make([]byte, testMessageLimit)
	if n, text, err := theirs.ReadDataChannel(b); err != nil || !text || !bytes.Equal(b[:n], message) {
		t.Fatalf("the client read %d of %d bytes, text %v, %v", n, len(message), text, err)
	}
	if _, err := theirs.WriteDataChannel(message, true); err != nil {
		t.Fatal(err)
	}
	if got, text, err := ours.ReadMessage(testMessageLimit); err != nil || !text || !bytes.Equal(got, message) {
		t.Fatalf("the node read %d of %d bytes, text %v, %v", len(got), len(message), text, err)
	}
}

func TestDataChannelCarriesMessages(t *testing.T) {
	p, theirs, ours := joinSCTP(t, listen(t))
	for _, size := range []int{0, 1, usualMessageSize, usualMessageSize + 1, testMessageLimit} {
		exchange(t, theirs, ours, bytes.Repeat([]byte{'a' + byte(size%7)}, size))
	}
	p.transport.dtls.suspendIfIdle(time.Now().Add(time.Hour), true)
	if p.transport.dtls.suspended() {
		t.Error("the DTLS association was suspended")
	}
	exchange(t, theirs, ours, []byte("after a silence"))
	if _, err := theirs.WriteDataChannel(make([]byte, testMessageLimit+1), true); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ours.ReadMessage(testMessageLimit); !errors.Is(err, io.ErrShortBuffer) {
		t.Errorf("a message above the limit: %v", err)
	}
}

// Another node that continued with the keys would repeat record sequence numbers, or leave the client without SCTP.
func TestSCTPTransportDoesNotMove(t *testing.T) {
	p, theirs, ours := joinSCTP(t, listen(t))
	if m, err := p.transport.Snapshot(); !errors.Is(err, ErrNotMovable) || len(m.LocalKey) > 0 {
		t.Errorf("Snapshot: %v", err)
	}
	if m, err := p.transport.Export(); !errors.Is(err, ErrNotMovable) || len(m.LocalKey)+len(m.DTLS) > 0 {
		t.Errorf("Export: %v", err)
	}
	exchange(t, theirs, ours, []byte("still here"))
}

func TestSCTPNeedsTheSignalledCertificate(t *testing.T) {
	p := dialDTLS(t, listen(t), newClient(t).fingerprint)
	if err := p.associate(); err == nil {
		t.Error("the association was established")
	}
	p.receiver.wait("closed", func() bool { return errors.Is(p.receiver.reason, ErrFingerprint) })
}

func TestClientThatDoesNotReadIsNotBufferedFor(t *testing.T) {
	p, _, ours := joinSCTP(t, listen(t))
	var err error
	for sent := 0; err == nil; sent += testMessageLimit {
		if sent > 8*testMessageLimit {
			t.Fatalf("%d bytes were taken, with a window of 128 KiB", sent)
		}
		err = ours.WriteText(make([]byte, testMessageLimit), time.Now().Add(100*time.Millisecond))
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("write: %v", err)
	}
	p.sendRTP(1, 1)
	p.receiver.wait("media", func() bool { return len(p.receiver.rtp[1]) > 0 })
}

func TestOnlyOneDataChannelIsAccepted(t *testing.T) {
	p, theirs, ours := joinSCTP(t, listen(t))
	p.open(2)
	exchange(t, theirs, ours, []byte("on the first"))
	if len(p.accepted) > 0 {
		t.Error("a second channel was accepted")
	}
}

func TestSCTPEndsWithItsTransport(t *testing.T) {
	for name, end := range map[string]func(*sctpPeer, *DataChannel){
		"closed":           func(p *sctpPeer, _ *DataChannel) { p.transport.Close() },
		"abandoned":        func(p *sctpPeer, _ *DataChannel) { p.transport.Abandon() },
		"closed by client": func(p *sctpPeer, _ *DataChannel) { p.dtls.Close() },
		"aborted":          func(p *sctpPeer, _ *DataChannel) { p.association.Abort("") },
		"channel closed":   func(_ *sctpPeer, dc *DataChannel) { dc.Close("enough") },
	} {
		t.Run(name, func(t *testing.T) {
			e := listen(t)
			dialDTLS(t, e, "") // it never starts SCTP
			p, _, ours := joinSCTP(t, e)
			end(p, ours)
			if _, _, err := ours.ReadMessage(testMessageLimit); err == nil {
				t.Error("the channel is still readable")
			}
		})
	}
	eventually(t, "the goroutines end", func() bool {
		stacks := make([]byte, 1<<20)
		return !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("pion/sctp"))
	})
}
