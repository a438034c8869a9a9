package participant

import (
	"cmp"
	"context"
	"time"

	"github.com/coder/websocket"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsStandby         = "urn:atoll:standby"
	standbyRetryDelay = 500 * time.Millisecond // as in the page's xmpp/standby.ts
)

// Standby returns the URL of the standby that the last offer names, "" when it names none.
func (p *Participant) Standby() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transport == nil || !p.lastOffer.armed {
		return ""
	}
	return cmp.Or(p.lastOffer.standby, p.cfg.StandbyURL)
}

// Armed reports whether the last offer names a standby, with or without a URL.
func (p *Participant) Armed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastOffer.armed
}

// StandsBy reports whether the standby has confirmed an idle socket that is still open.
func (p *Participant) StandsBy() bool { return p.standsBy.Load() }

// keepIdleSocket keeps a socket at the standby of the latest offer, until the participant closes.
func (p *Participant) keepIdleSocket() {
	for p.ctx.Err() == nil {
		url := p.Standby()
		ctx, cancel := context.WithCancel(p.ctx)
		p.done.Go(func() {
			_ = p.Await(ctx, "another standby", func(State) bool { return p.Standby() != url })
			cancel()
		})
		for delay := standbyRetryDelay; url != "" && ctx.Err() == nil; delay = min(2*delay, 30*time.Second) {
			if p.awaitClaim(ctx, url) {
				p.cfg.OnClaimed(url)
				break
			}
			select {
			case <-time.After(delay):
			case <-ctx.Done():
			}
		}
		<-ctx.Done()
	}
}

// awaitClaim reads one idle socket until the standby claims the session, or the socket or ctx ends.
func (p *Participant) awaitClaim(ctx context.Context, url string) (claimed bool) {
	client, cleanup := dialer(p.cfg.Network)
	defer cleanup()
	ws, _, err := websocket.Dial(ctx, url+"/xmpp-websocket?standby=1&previd="+p.stream.token, &websocket.DialOptions{Subprotocols: []string{"xmpp"}, HTTPClient: client})
	if err != nil {
		return false
	}
	defer func() { _ = ws.CloseNow() }()
	defer p.standsBy.Store(false)
	for {
		_, raw, err := ws.Read(ctx)
		if err != nil {
			return false
		}
		switch st, err := stanza.Parse(raw, limits); {
		case err != nil:
		case st.Is(nsStandby, "ready"):
			p.standsBy.Store(true)
		case st.Is(nsStandby, "claimed"):
			return true
		}
	}
}
