package participant

import (
	"context"
	"errors"
	"fmt"
	neturl "net/url"
	"time"

	"github.com/coder/websocket"
)

// As in the page's bridge/channel.ts.
const (
	channelDialTimeout = 10 * time.Second
	channelRetryDelay  = time.Second
	channelMoveDelay   = 100 * time.Millisecond
)

// keepChannel keeps the bridge channel of a session open, at the URL of the latest offer, until the session ends.
func (p *Participant) keepChannel(session *Transport) {
	for delay := channelRetryDelay; ; {
		url := p.channelURL(session)
		if url == "" {
			return
		}
		ctx, cancel := context.WithCancel(p.ctx)
		p.done.Go(func() {
			_ = p.Await(ctx, "another URL", func(State) bool { return p.channelURL(session) != url })
			cancel()
		})
		if p.serveChannel(ctx, url, session) {
			delay = channelRetryDelay
		}
		select {
		case <-time.After(delay):
			delay = min(2*delay, time.Minute)
		case <-ctx.Done():
			delay = channelMoveDelay
		}
		cancel()
	}
}

// MoveChannel has a kept bridge channel reconnect at the host of a URL, as DNS would for nodes without names of their own.
func (p *Participant) MoveChannel(to string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	node, nodeErr := neturl.Parse(to)
	channel, err := neturl.Parse(p.lastOffer.webSocket)
	if err = errors.Join(nodeErr, err); err != nil {
		return fmt.Errorf("move the bridge channel: %w", err)
	}
	channel.Host = node.Host
	p.lastOffer.webSocket = channel.String()
	return nil
}

// channelURL returns "" when the session has ended.
func (p *Participant) channelURL(session *Transport) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transport != session || p.ctx.Err() != nil {
		return ""
	}
	return p.lastOffer.webSocket
}

// serveChannel reads one bridge channel until it or ctx ends.
func (p *Participant) serveChannel(ctx context.Context, url string, session *Transport) (opened bool) {
	client, cleanup := dialer(p.cfg.Network)
	defer cleanup()
	dialing, cancel := context.WithTimeout(ctx, channelDialTimeout)
	defer cancel()
	ws, _, err := websocket.Dial(dialing, url, &websocket.DialOptions{HTTPClient: client})
	if err != nil {
		return false
	}
	defer func() { _ = ws.CloseNow() }()
	ws.SetReadLimit(1 << 20)
	p.mu.Lock()
	current := p.transport == session
	if current {
		p.channel = ws
	}
	p.mu.Unlock()
	if !current {
		return false
	}
	p.cfg.OnChannel()
	for {
		_, raw, err := ws.Read(ctx)
		if err != nil {
			return true
		}
		p.bridgeMessage(raw)
	}
}
