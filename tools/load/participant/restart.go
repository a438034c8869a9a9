package participant

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/pion/ice/v4"
)

// accept runs ICE of one generation.
func accept(ctx context.Context, agent *ice.Agent, remote Remote) (*ice.Conn, error) {
	for _, s := range remote.Candidates {
		c, err := ice.UnmarshalCandidate(s)
		if err == nil {
			err = agent.AddRemoteCandidate(c)
		}
		if err != nil {
			return nil, fmt.Errorf("candidate %q: %w", s, err)
		}
	}
	connect := agent.Accept
	if remote.Controlled {
		connect = agent.Dial
	}
	conn, err := connect(ctx, remote.Ufrag, remote.Pwd)
	if err != nil {
		return nil, fmt.Errorf("connect ice: %w", err)
	}
	return conn, nil
}

// currentPath is the current ICE connection, as DTLS sees it.
type currentPath struct{ t *Transport }

func (r currentPath) Read(b []byte) (int, error)       { return r.t.current.Load().Read(b) }
func (r currentPath) Write(b []byte) (int, error)      { return r.t.current.Load().Write(b) }
func (r currentPath) Close() error                     { return nil }
func (r currentPath) LocalAddr() net.Addr              { return r.t.current.Load().LocalAddr() }
func (r currentPath) RemoteAddr() net.Addr             { return r.t.current.Load().RemoteAddr() }
func (r currentPath) SetDeadline(time.Time) error      { return nil }
func (r currentPath) SetReadDeadline(time.Time) error  { return nil }
func (r currentPath) SetWriteDeadline(time.Time) error { return nil }

// Restart restarts ICE on a connected transport and returns its new credentials. The DTLS association and the keys are
// kept. Once the new generation is connected it carries everything, and packets on the old one are dropped, as in
// Firefox.
func (t *Transport) Restart(remote Remote, failed func(error)) (ufrag, pwd string, err error) {
	if t.current.Load() == nil {
		return "", "", errors.New("restart: not connected")
	}
	agent, err := t.gather()
	if err != nil {
		return "", "", err
	}
	if ufrag, pwd, err = agent.GetLocalUserCredentials(); err != nil {
		_ = agent.Close()
		return "", "", err
	}
	t.restarted.Go(func() {
		defer func() { _ = agent.GracefulClose() }()
		conn, err := accept(t.ctx, agent, remote)
		if err != nil {
			if t.ctx.Err() == nil {
				failed(fmt.Errorf("restart: %w", err))
			}
			return
		}
		t.current.Store(conn)
		t.done.Go(func() { t.read(conn) })
		<-t.ctx.Done()
	})
	return ufrag, pwd, nil
}
