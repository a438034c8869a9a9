package member

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// problem is a kind of log message.
type problem uint8

const (
	secretMismatch problem = iota
	notGossip
	refusedMember
	duplicateKey
	clockSkew
	seedUnreachable
	memberUnreachable
	noUDP
	overload
	invalidQuery
	domainMismatch
	peerTooOld
	selfTooOld
	problemKinds
)

var problemMessages = [problemKinds]struct {
	level slog.Level
	text  string
}{
	secretMismatch:    {slog.LevelWarn, "rejected a node that uses a different secret"},
	notGossip:         {slog.LevelDebug, "received non-gossip traffic on the gossip port"},
	refusedMember:     {slog.LevelWarn, "refused a member because of its metadata"},
	duplicateKey:      {slog.LevelError, "another node is using a copy of this node's key; give each node its own data folder"},
	clockSkew:         {slog.LevelWarn, "a member's clock differs from this node's"},
	seedUnreachable:   {slog.LevelWarn, "a node to join does not answer"},
	memberUnreachable: {slog.LevelDebug, "a previously known member does not answer"},
	noUDP:             {slog.LevelWarn, "a member is reachable over TCP but not over UDP; does a firewall drop UDP on the gossip port?"},
	invalidQuery:      {slog.LevelDebug, "cannot answer a query on the gossip port"},
	domainMismatch:    {slog.LevelError, "a member serves a different domain; all nodes must have the same --domain"},
	peerTooOld:        {slog.LevelError, "refused nodes that are too old to share meetings; upgrade or stop them"},
	selfTooOld:        {slog.LevelError, "this node is too old to share meetings with newer nodes; upgrade it"},
	overload:          {slog.LevelWarn, "gossip arrives faster than the node can process it"},
}

// problemLog logs each kind of problem at most once a minute, with the number of those that it has suppressed.
type problemLog struct {
	log         *slog.Logger
	unconfirmed unconfirmed

	limits [problemKinds]rate.Sometimes
	calls  [problemKinds]atomic.Int64 // since the last line
}

func newProblemLog(log *slog.Logger) *problemLog {
	c := &problemLog{log: log}
	for kind := range c.limits {
		c.limits[kind].Interval = time.Minute
	}
	return c
}

func (c *problemLog) report(kind problem, args ...any) {
	c.calls[kind].Add(1)
	c.limits[kind].Do(func() {
		if suppressed := c.calls[kind].Swap(0) - 1; suppressed > 0 {
			args = append(args, "unsaid", suppressed)
		}
		//nolint:sloglint // the texts are constants of the table above
		c.log.Log(context.Background(), problemMessages[kind].level, problemMessages[kind].text, args...)
	})
}
