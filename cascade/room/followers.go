package room

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Follow asks a holder for what a [Follower] lacks, and for all later changes.
type Follow struct {
	Have    ShardVersion // of the sender's copy of the receiver's shard
	Context Context
	Stop    bool // the sender no longer follows
}

// Summary tells a [Follower] what a holder has, and who else holds the room.
type Summary struct {
	Version ShardVersion
	Context Context
	Holders []identity.Name
	// Followers may take participants over at the same moment as the receiver, and must hear of each other at once.
	Followers []identity.Name
}

// followerSet holds the nodes that follow this replica. They are no peers: they have no shard and no say.
type followerSet struct {
	heardAt   map[identity.Name]time.Time
	announced uint64    // the checksum of the context and the nodes in the last summary
	summaryAt time.Time // zero if no summary is due
}

func (fs *followerSet) names() []identity.Name { return slices.Sorted(maps.Keys(fs.heardAt)) }

// add reports false if there are too many followers.
func (fs *followerSet) add(now time.Time, name identity.Name) bool {
	if _, known := fs.heardAt[name]; !known && len(fs.heardAt) >= maxPeers {
		return false
	}
	if fs.heardAt == nil {
		fs.heardAt = make(map[identity.Name]time.Time)
	}
	fs.heardAt[name] = now
	return true
}

// HandleFollow answers a node that follows the room.
func (r *Replica) HandleFollow(now time.Time, from identity.Name, f Follow) ([]Effect, error) {
	if err := f.Context.check(now.Add(Drift)); err != nil {
		return nil, fmt.Errorf("follow from %s: %w", from, err)
	}
	fs := &r.followers
	if r.left || f.Stop || !fs.add(now, from) {
		delete(fs.heardAt, from)
		return nil, nil
	}
	if len(fs.heardAt) == 1 { // nobody else needs the summary below
		fs.announced = r.sender.summarySum()
	}
	p := &peer{name: from, acked: f.Have}
	if !f.Context.Covers(r.store.context) {
		r.sender.sendState(p)
	}
	if newer(r.local.version, f.Have) {
		r.sender.sendShard(p)
	}
	r.out.emit(SendSummary{from, r.sender.summary()})
	return r.flush(now), nil
}

func (s *sender) summary() Summary {
	holders := slices.DeleteFunc(slices.Clone(s.peers.order), func(name identity.Name) bool { return s.peers.byName[name].ended })
	return Summary{Version: s.local.version, Context: s.store.context, Holders: holders, Followers: s.followers.names()}
}

func (s *sender) summarySum() uint64 {
	sum := s.store.context.sum()
	for name, p := range s.peers.byName {
		if !p.ended {
			sum += mix(fnv(string(name)))
		}
	}
	for name := range s.followers.heardAt {
		sum += fnv(string(name))
	}
	return sum
}

// scheduleSummary delays the summary, so that a follower has another sequencer's commit by then and asks for nothing.
func (s *sender) scheduleSummary(now time.Time) {
	if fs := s.followers; len(fs.heardAt) > 0 && fs.summaryAt.IsZero() && fs.announced != s.summarySum() {
		fs.summaryAt = now.Add(minReplyInterval)
	}
}

func (s *sender) tickFollowers(now time.Time) {
	fs := s.followers
	maps.DeleteFunc(fs.heardAt, func(_ identity.Name, at time.Time) bool { return now.Sub(at) >= peerExpiry })
	if fs.summaryAt.IsZero() || now.Before(fs.summaryAt) {
		return
	}
	fs.summaryAt = time.Time{}
	fs.announced = s.summarySum()
	summary := s.summary()
	for _, name := range fs.names() {
		s.out.emit(SendSummary{name, summary})
	}
}
