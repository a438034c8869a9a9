package member

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// complaint is a kind of trouble.
type complaint uint8

const (
	otherSecret complaint = iota
	notGossip
	refusedMember
	copiedKey
	otherClock
	deafSeed
	deafMember
	noUDP
	overload
	badQuestion
	otherDomain
	complaintKinds
)

var wording = [complaintKinds]struct {
	level slog.Level
	text  string
}{
	otherSecret:   {slog.LevelWarn, "rejected a node that uses a different secret"},
	notGossip:     {slog.LevelDebug, "received non-gossip traffic on the gossip port"},
	refusedMember: {slog.LevelWarn, "refused a member because of its metadata"},
	copiedKey:     {slog.LevelError, "another node is using a copy of this node's key; give each node its own data folder"},
	otherClock:    {slog.LevelWarn, "a member's clock differs from this node's"},
	deafSeed:      {slog.LevelWarn, "a node to join does not answer"},
	deafMember:    {slog.LevelDebug, "a previously known member does not answer"},
	noUDP:         {slog.LevelWarn, "a member is reachable over TCP but not over UDP; does a firewall drop UDP on the gossip port?"},
	badQuestion:   {slog.LevelDebug, "cannot answer a query on the gossip port"},
	otherDomain:   {slog.LevelError, "a member serves a different domain; all nodes must have the same --domain"},
	overload:      {slog.LevelWarn, "gossip arrives faster than the node can process it"},
}

// complaints says each kind of trouble at most once a minute, with the number of those that were not said.
type complaints struct {
	log    *slog.Logger
	doubts doubts

	limits [complaintKinds]rate.Sometimes
	calls  [complaintKinds]atomic.Int64 // since the last line
}

func newComplaints(log *slog.Logger) *complaints {
	c := &complaints{log: log}
	for kind := range c.limits {
		c.limits[kind].Interval = time.Minute
	}
	return c
}

func (c *complaints) say(kind complaint, args ...any) {
	c.calls[kind].Add(1)
	c.limits[kind].Do(func() {
		if suppressed := c.calls[kind].Swap(0) - 1; suppressed > 0 {
			args = append(args, "unsaid", suppressed)
		}
		//nolint:sloglint // the texts are constants of the table above
		c.log.Log(context.Background(), wording[kind].level, wording[kind].text, args...)
	})
}
