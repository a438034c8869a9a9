// Package rtmp sends a live stream to an RTMP or RTMPS server, and connects again when the connection breaks. The
// encoder writes FLV to a [Publisher] and notices nothing of that.
//
// # Connections
//
// Each connection begins with the stream's head and its latest keyframe, at time 0. It has failed when the server closes
// it or reports an error, when connecting takes 10 s, or when the server takes no data for 10 s. A connection that is
// slower than the stream falls up to six keyframes behind, and then skips to the latest. The certificate of an RTMPS
// server is verified with the system's roots.
//
// # Retries
//
// The next attempt follows after 1, 2, 4 and then every 8 s. RTMP has no dependable answer to a wrong key: servers send
// an error, close the connection, or accept the stream and close it then, and they do the same to a second publisher
// while they still hold a dead one. So the key counts as right once a connection has carried the stream for 5 s, and from
// then on the attempts never end. Until then they end after [Options].StartTimeout, unless the server had accepted the
// stream and is now away.
//
// The URL's path holds the key. No error or log line has it, or any free text of the server, which might quote it.
package rtmp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Options are what a [Publisher] needs beside its URL. The zero value makes one attempt, and tells nobody.
type Options struct {
	// Proven says that the server has taken this stream before, perhaps from another node.
	Proven bool
	// StartTimeout bounds the attempts until the server first accepts the stream.
	StartTimeout time.Duration
	// Allowed, if set, is asked before each attempt. Its error ends the stream.
	Allowed func() error
	// Report, if set, receives the stream's state. It must not block.
	Report func(wire.StreamState)
	Log    *slog.Logger
}

// Publisher sends one stream. One goroutine writes and closes it, and another runs it.
type Publisher struct {
	target  target
	opts    Options
	dial    dialer
	demuxer demuxer
	backlog *backlog
}

// New returns a publisher for a URL of the form rtmp[s]://host[:port]/path, whose path is sent as it is.
func New(url string, opts Options) *Publisher {
	opts.Log = cmp.Or(opts.Log, slog.New(slog.DiscardHandler))
	return &Publisher{target: parseTarget(url), opts: opts, dial: dialTCP, backlog: newBacklog()}
}

// Write takes the next bytes of an FLV file with H.264 and AAC. It never blocks.
func (p *Publisher) Write(flv []byte) (int, error) {
	if err := p.demuxer.write(flv, p.backlog.push); err != nil {
		p.backlog.end(err)
		return 0, err
	}
	return len(flv), nil
}

// End makes Run return once it has sent what was written, or has failed to.
func (p *Publisher) End() { p.backlog.end(nil) }

// Run connects when the first keyframe is written, because servers drop a publisher that sends nothing. It returns
// after End, when it gives up, and when ctx ends.
func (p *Publisher) Run(ctx context.Context) error {
	for ready, err := p.backlog.isReady(); !ready; ready, err = p.backlog.isReady() {
		if errors.Is(err, errEnded) {
			return nil
		} else if err != nil {
			return err
		}
		select {
		case <-p.backlog.changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	r := newRetries(time.Now(), p.opts.Proven, p.opts.StartTimeout)
	for {
		if p.opts.Allowed != nil {
			if err := p.opts.Allowed(); err != nil {
				return err
			}
		}
		reached, err := p.attempt(ctx)
		if err == nil || ctx.Err() != nil {
			return context.Cause(ctx)
		}
		err = fmt.Errorf("stream to %s: %w", p.target.address, err)
		delay, state := r.failed(time.Now(), reached)
		p.report(state)
		if state != wire.StreamInterrupted {
			return err
		}
		p.opts.Log.Warn("the live stream is interrupted", "error", err, "retry_in", delay)
		select {
		case <-time.After(delay):
		case <-p.backlog.ended:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		p.backlog.skipToLatest()
	}
}

// attempt sends over one connection, and returns nil at the stream's end.
func (p *Publisher) attempt(ctx context.Context) (progress, error) {
	c, err := connect(ctx, p.dial, p.target)
	if err != nil {
		return unreached, err
	}
	defer c.close()
	if err := c.publish(p.target); err != nil {
		return progressAfter(err, refused), err
	}
	began, isSettled := time.Now(), false
	err = p.send(c, func() {
		if !isSettled && time.Since(began) >= settleTime {
			isSettled = true
			p.opts.Log.Info("the live stream reaches its server", "server", p.target.address)
			p.report(wire.StreamLive)
		}
	})
	if isSettled {
		return settled, err
	}
	return progressAfter(err, dropped), err
}

// progressAfter classifies a failed attempt. A server's silence is no refusal.
func progressAfter(err error, answer progress) progress {
	if errors.Is(err, errSilent) {
		return unreached
	}
	return answer
}

func (p *Publisher) send(c *conn, sent func()) error {
	for _, t := range p.backlog.head() {
		if err := c.writeTag(t, 0); err != nil {
			return err
		}
	}
	origin := time.Duration(-1)
	for {
		t, ok, err := p.backlog.pop()
		switch {
		case errors.Is(err, errEnded):
			return c.unpublish(p.target)
		case err != nil:
			return err
		case !ok:
			err = c.serveUntil(p.backlog.changed)
		default:
			if origin < 0 {
				origin = t.time
			}
			if err = cmp.Or(c.serve(), c.writeTag(t, max(0, t.time-origin))); err == nil {
				sent()
			}
		}
		if err != nil {
			return err
		}
	}
}

func (p *Publisher) report(state wire.StreamState) {
	if p.opts.Report != nil {
		p.opts.Report(state)
	}
}
