package rtmp

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"net"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/handshake"
	"github.com/bluenviron/gortmplib/pkg/rawmessage"
)

const (
	connectTimeout = 10 * time.Second
	writeTimeout   = 10 * time.Second
	closeTimeout   = 2 * time.Second

	chunkSize       = 4096
	maxCommandBytes = 16 << 10 // the parser recurses
)

// The types of RTMP messages beside those of FLV, and the events of typeUserControl.
const (
	typeChunkSize   = 1
	typeAck         = 3
	typeUserControl = 4
	typeAckWindow   = 5
	typeCommand     = 20

	eventPing = 6
	eventPong = 7
)

// Chunk streams.
const (
	controlChunks = 2
	commandChunks = 3
	audioChunks   = 4
	videoChunks   = 6
	streamChunks  = 8 // commands and metadata of the published stream
)

// The transactions whose results matter. Many servers answer the others with an error, and go on.
const (
	connecting = 1
	creating   = 4
	publishing = 5
)

var (
	errSilent = errors.New("the server does not respond")
	errClosed = errors.New("the server has closed the connection")

	statusCode = regexp.MustCompile(`^Net(Connection|Stream)(\.[A-Za-z]{1,20}){1,3}$`)
)

// conn is one connection to a server. It builds on gortmplib's handshake, chunks and AMF, and not on its client, which
// cannot pass FLV on as it is, writes from whichever goroutine reads a ping, and quotes the server in its errors.
type conn struct {
	socket   net.Conn // below TLS
	stream   net.Conn
	unwatch  func() bool
	writer   *rawmessage.Writer
	streamID uint32

	received chan event // closed when reading has failed
	readErr  error
}

// event is a command of the server, or the reply that one of its control messages needs.
type event struct {
	command command
	reply   *rawmessage.Message
}

type command struct {
	name        string
	transaction float64
	result      any // the argument after the command object
}

// connect returns after RTMP's handshake. The connection is closed when ctx ends.
func connect(ctx context.Context, dial dialer, to target) (*conn, error) {
	deadline := time.Now().Add(connectTimeout)
	dialing, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	socket, err := dial(dialing, to.address)
	if err != nil {
		return nil, err
	}
	c := &conn{socket: socket, stream: socket, received: make(chan event, 16)}
	c.unwatch = context.AfterFunc(ctx, c.reset)
	if to.scheme == "rtmps" {
		c.stream = tls.Client(socket, &tls.Config{ServerName: to.host})
	}
	_ = socket.SetDeadline(deadline) // fails only if the handshake does
	counted := bytecounter.NewReadWriter(c.stream)
	if _, _, err := handshake.DoClient(counted, false, false); err != nil {
		close(c.received)
		c.close()
		return nil, fmt.Errorf("handshake: %w", explain(err))
	}
	c.writer = rawmessage.NewWriter(counted, counted.Writer, false)
	go func() {
		defer close(c.received)
		c.readErr = explain(c.read(counted.Reader))
	}()
	return c, nil
}

// reset discards what is unsent, which would keep the server from taking the next connection for as long as it trickles in.
func (c *conn) reset() {
	if tcp, ok := c.socket.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.socket.Close()
}

func (c *conn) close() {
	c.unwatch()
	c.reset()
	for range c.received { // until the reader has ended
	}
}

func explain(err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errSilent
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errClosed
	}
	return err
}

func (c *conn) read(from *bytecounter.Reader) error {
	r := rawmessage.NewReader(from, from, func(count uint32) error {
		c.received <- event{reply: control(typeAck, binary.BigEndian.AppendUint32(nil, count))}
		return nil
	})
	for {
		m, err := r.Read()
		switch {
		case err != nil:
			return err
		case len(m.Body) < 4 || len(m.Body) > maxCommandBytes:
		case m.Type == typeChunkSize:
			if size := binary.BigEndian.Uint32(m.Body); size == 0 || r.SetChunkSize(size) != nil {
				return fmt.Errorf("the server wants chunks of %d bytes", size)
			}
		case m.Type == typeAckWindow:
			r.SetWindowAckSize(binary.BigEndian.Uint32(m.Body))
		case m.Type == typeUserControl && binary.BigEndian.Uint16(m.Body) == eventPing:
			c.received <- event{reply: control(typeUserControl, slices.Concat([]byte{0, eventPong}, m.Body[2:]))}
		case m.Type == typeCommand:
			c.received <- event{command: parseCommand(m.Body)}
		}
	}
}

func control(kind byte, body []byte) *rawmessage.Message {
	return &rawmessage.Message{ChunkStreamID: controlChunks, Type: kind, Body: body}
}

// parseCommand returns the zero value for what it cannot read.
func parseCommand(body []byte) (c command) {
	values, _ := amf0.Unmarshal(body)
	values = append(values, nil, nil, nil, nil)
	c.name, _ = values[0].(string)
	c.transaction, _ = values[1].(float64)
	c.result = values[3]
	return c
}

func (c command) status(field string) string {
	info, _ := c.result.(amf0.Object)
	if array, ok := c.result.(amf0.ECMAArray); ok {
		info = amf0.Object(array)
	}
	value, _ := info.GetString(field)
	return value
}

// refusal returns an error if the command ends the stream.
func (c command) refusal() error {
	switch {
	case c.name == "close":
		return errClosed
	case c.name == "onStatus" && c.status("level") == "error":
	case c.name == "_error" && slices.Contains([]float64{connecting, creating, publishing}, c.transaction):
	default:
		return nil
	}
	if code := c.status("code"); statusCode.MatchString(code) {
		return fmt.Errorf("the server refuses the stream: %s", code)
	}
	return errors.New("the server refuses the stream")
}

func (c *conn) handle(e event, isOpen bool) error {
	switch {
	case !isOpen:
		return c.readErr
	case e.reply != nil:
		return c.write(e.reply)
	}
	return e.command.refusal()
}

// serve handles a message of the server, if one has arrived.
func (c *conn) serve() error {
	select {
	case e, isOpen := <-c.received:
		return c.handle(e, isOpen)
	default:
		return nil
	}
}

// serveUntil waits for a value of wake, or for one message of the server.
func (c *conn) serveUntil(wake <-chan struct{}) error {
	select {
	case e, isOpen := <-c.received:
		return c.handle(e, isOpen)
	case <-wake:
		return nil
	}
}

// await returns the first command that matches. The deadline of connect ends it.
func (c *conn) await(matches func(command) bool) (command, error) {
	for {
		e, isOpen := <-c.received
		if err := c.handle(e, isOpen); err != nil || matches(e.command) {
			return e.command, err
		}
	}
}

// publish sends the RTMP commands that start a stream. It imitates Adobe's encoder, whose name some servers look for.
func (c *conn) publish(to target) error {
	if err := c.write(control(typeChunkSize, binary.BigEndian.AppendUint32(nil, chunkSize))); err != nil {
		return err
	}
	c.writer.SetChunkSize(chunkSize)
	if err := c.call(0, "connect", connecting, amf0.Object{
		{Key: "app", Value: to.app},
		{Key: "type", Value: "nonprivate"},
		{Key: "flashVer", Value: "FMLE/3.0 (compatible; Atoll)"},
		{Key: "tcUrl", Value: to.scheme + "://" + to.address + "/" + to.app},
	}); err != nil {
		return err
	}
	if _, err := c.await(func(r command) bool { return r.name == "_result" }); err != nil {
		return err
	}

	for i, name := range []string{"releaseStream", "FCPublish"} {
		if err := c.call(0, name, float64(connecting+1+i), nil, to.key); err != nil {
			return err
		}
	}
	if err := c.call(0, "createStream", creating, nil); err != nil {
		return err
	}
	created, err := c.await(func(r command) bool { return r.name == "_result" && r.transaction == creating })
	if err != nil {
		return err
	}
	id, _ := created.result.(float64)
	c.streamID = uint32(id)

	if err := c.call(c.streamID, "publish", publishing, nil, to.key, "live"); err != nil {
		return err
	}
	if _, err := c.await(func(r command) bool { return r.name == "onStatus" && r.status("code") == "NetStream.Publish.Start" }); err != nil {
		return err
	}
	return c.socket.SetReadDeadline(time.Time{})
}

// unpublish tells the server that the stream is over, and gives it time to read the rest.
func (c *conn) unpublish(to target) error {
	if err := c.call(0, "FCUnpublish", publishing+1, nil, to.key); err != nil {
		return err
	}
	// The stream is whole, whatever fails from here on: some servers hang up at the first of the two commands.
	_ = c.call(0, "deleteStream", publishing+2, nil, float64(c.streamID))
	if half, ok := c.stream.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	_ = c.socket.SetReadDeadline(time.Now().Add(closeTimeout))
	for range c.received { // until the server has closed its side
	}
	return nil
}

func (c *conn) call(streamID uint32, name string, transaction float64, arguments ...any) error {
	body, err := append(amf0.Data{name, transaction}, arguments...).Marshal()
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	m := &rawmessage.Message{ChunkStreamID: commandChunks, Type: typeCommand, MessageStreamID: streamID, Body: body}
	if streamID != 0 {
		m.ChunkStreamID = streamChunks
	}
	return c.write(m)
}

func (c *conn) writeTag(t tag, at time.Duration) error {
	m := &rawmessage.Message{ChunkStreamID: videoChunks, Type: t.kind, Timestamp: at, MessageStreamID: c.streamID, Body: t.body}
	switch t.kind {
	case typeAudio:
		m.ChunkStreamID = audioChunks
	case typeMetadata:
		m.ChunkStreamID = streamChunks
		m.Body = append([]byte("\x02\x00\x0d@setDataFrame"), t.body...)
	}
	return c.write(m)
}

func (c *conn) write(m *rawmessage.Message) error {
	m.MessageStreamID = bits.ReverseBytes32(m.MessageStreamID)  // little-endian in RTMP, which gortmplib leaves to its caller
	_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout)) // fails only if the write does
	return explain(c.writer.Write(m))
}
