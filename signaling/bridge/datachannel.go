package bridge

import (
	"context"
	"errors"
	"io"
	"time"
)

// DataChannel is a WebRTC data channel that a client has opened on its media transport.
type DataChannel interface {
	// ReadMessage returns the next message, or io.ErrShortBuffer if that is longer than limit.
	ReadMessage(limit int) (message []byte, text bool, err error)
	WriteText(message []byte, deadline time.Time) error
	// Close interrupts reads and writes, and does not wait for the client.
	Close(reason string)
}

// ServeDataChannel runs an endpoint's channel on a data channel, and returns when it has ended. There is no password:
// the transport has authenticated the client.
func (s *Server) ServeDataChannel(conference, id string, dc DataChannel, h Handler) {
	if !s.enter() {
		dc.Close("shutting down")
		return
	}
	defer s.running.Done()
	s.run(endpoint{conference, id}, newChannel(dataConnection{dc}, h, &s.broken))
}

// dataConnection is a connection over a data channel.
type dataConnection struct{ dc DataChannel }

func (d dataConnection) read() (bool, []byte, error) {
	message, text, err := d.dc.ReadMessage(MaxMessage)
	if errors.Is(err, io.ErrShortBuffer) {
		return true, make([]byte, MaxMessage+1), nil
	}
	return text, message, err
}

func (d dataConnection) write(ctx context.Context, message []byte) error {
	deadline, _ := ctx.Deadline()
	return d.dc.WriteText(message, deadline)
}

// ping does nothing: ICE consent checks detect a client that is gone.
func (dataConnection) ping(context.Context) error { return nil }

func (d dataConnection) close(_ Status, reason string) { d.dc.Close(reason) }

func (d dataConnection) cut() { d.dc.Close("replaced") }
