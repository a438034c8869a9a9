package edge

import (
	"errors"
	"io"
	"net"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/logging"
	"github.com/pion/sctp"
)

const (
	// sctpReceiveWindow holds the largest message that lib-jitsi-meet lets a browser send (max-message-size), so that a
	// reader can refuse it. A larger one would never be complete.
	sctpReceiveWindow = (256 + 16) << 10
	// maxReassemblyChunks bounds the unread chunks of a stream, which the window does not if they are tiny.
	maxReassemblyChunks = 8192
	// maxRTO limits the back-off of retransmissions, so that the channel recovers soon after the network does.
	maxRTO = 3 * time.Second
)

// ErrNotMovable means that a transport has an SCTP association, whose state cannot be exported.
var ErrNotMovable = errors.New("the transport carries SCTP")

var discardLogs = &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled}

// AcceptDataChannel makes the transport answer its client's SCTP association (RFC 8261) and accept one data channel on
// it (RFC 8832). It must be called before the client's first DTLS record is delivered. Once the transport is connected
// and the client has opened the channel, serve is called on a goroutine of its own. The association ends when serve
// returns, which it must do once the channel fails.
func (t *Transport) AcceptDataChannel(serve func(*DataChannel)) {
	t.dtls.sctp.Store(&sctpConn{recordConn: newRecordConn(nil), dtls: t.dtls, serve: serve})
}

// CarriesSCTP reports whether [Transport.AcceptDataChannel] was called.
func (t *Transport) CarriesSCTP() bool { return t.dtls.sctp.Load() != nil }

// sctpConn is the net.Conn under an SCTP association: the application data of a DTLS association. Packets wait in its
// queue until the client's certificate is verified.
type sctpConn struct {
	*recordConn
	dtls  *association
	serve func(*DataChannel)
}

func (c *sctpConn) Read(b []byte) (int, error) {
	n, _, err := c.ReadFrom(b)
	return n, err
}

func (c *sctpConn) Write(b []byte) (int, error) { return c.dtls.write(b) }

func (c *sctpConn) RemoteAddr() net.Addr { return clientAddr{} }

// run serves the association until the conn is closed or the channel ends. Only the first stream is accepted; pion
// keeps 16 more in its backlog and discards the rest.
func (c *sctpConn) run() {
	defer c.Close()
	association, err := sctp.ServerWithOptions(
		sctp.WithNetConn(c),
		sctp.WithLoggerFactory(discardLogs),
		sctp.WithBlockWrite(true), // otherwise pion queues without limit
		sctp.WithEnableInterleaving(false),
		sctp.WithMaxReceiveBufferSize(sctpReceiveWindow),
		sctp.WithMaxReassemblyQueueEntries(maxReassemblyChunks),
		sctp.WithMaxMessageSize(sctpReceiveWindow),
		sctp.WithRTOMax(float64(maxRTO.Milliseconds())),
	)
	if err != nil {
		return
	}
	defer association.Close()
	channel, err := datachannel.Accept(association, &datachannel.Config{LoggerFactory: discardLogs})
	if err != nil {
		return
	}
	c.serve(&DataChannel{conn: c, association: association, channel: channel})
}
