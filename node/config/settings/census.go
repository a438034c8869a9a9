package settings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// censusNode is what is known of one node.
type censusNode struct {
	Name        string
	IsMember    bool // gossip lists it, and so also its peers
	HasLogin    bool
	Synced      bool // its table has been fetched whole
	Waits       bool // it has no settings either
	IsStarting  bool // it has not asked its seeds yet
	SeedsAnswer bool
	Rank        int
}

// foundingRank orders the nodes that could found the settings, by how many they were given and whether they require login.
func foundingRank(own portable.Values) int {
	const login = 1 << 20 // more than a file has keys
	if own.HasLogin() {
		return login + own.Configured()
	}
	return own.Configured()
}

// census is what a node has found by asking its seeds and the members. It decides how a node that was told to join, and
// has no settings stored, comes by them.
//
// Usually a peer has them. But the nodes of a new cluster may all be told to join each other, and then one must found
// the settings. Silence is never taken for a new cluster: a node founds them only if every seed of every member has
// answered and none has any, or if it is one of its own seeds and requires login. The node with the most settings goes
// first, and one with login before all without.
type census struct {
	Self       censusNode
	Peers      []censusNode
	SeedErr    error // why a seed has not answered
	IsSeed     bool  // one of the seeds is the node itself
	HasVersion bool  // the node's table has settings by now
}

// verdict is what a node does next.
type verdict int

// The verdicts.
const (
	keepWaiting   verdict = iota
	followCluster         // take the version in the table
	foundCluster          // publish its own settings
)

// Verdict returns what the node does next, and with [keepWaiting] the reason.
func (c census) Verdict() (verdict, error) {
	if c.HasVersion && slices.ContainsFunc(c.Peers, func(n censusNode) bool { return n.Synced && !n.Waits }) {
		return followCluster, nil
	}
	for _, n := range c.Peers {
		switch {
		case !n.IsMember:
			return keepWaiting, fmt.Errorf("node %s answers, but gossip does not list it", n.Name)
		case !n.Synced || !n.Waits:
			return keepWaiting, fmt.Errorf("node %s has not sent the settings", n.Name)
		}
	}
	precedes := func(n censusNode) bool {
		return cmp.Or(cmp.Compare(n.Rank, c.Self.Rank), cmp.Compare(c.Self.Name, n.Name)) > 0
	}
	hasRival := slices.ContainsFunc(c.Peers, func(n censusNode) bool {
		return precedes(n) && (n.SeedsAnswer || n.IsStarting)
	})
	switch {
	case c.HasVersion:
		return keepWaiting, errors.New("no node that has the settings answers")
	case c.IsSeed && c.Self.HasLogin && !hasRival:
		return foundCluster, nil
	case c.SeedErr != nil:
		return keepWaiting, c.SeedErr
	}
	for _, n := range c.Peers {
		if !n.SeedsAnswer || precedes(n) {
			return keepWaiting, fmt.Errorf("node %s has no settings yet either", n.Name)
		}
	}
	return foundCluster, nil
}
