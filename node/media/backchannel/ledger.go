package backchannel

import (
	"hash/fnv"
	"math/bits"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
)

const (
	// MaxBallots is how many viewers can vote in one poll.
	MaxBallots = 50_000
	// closingTime is how long a closed poll takes the ballots that other nodes have accepted before.
	closingTime = 3 * time.Second
)

type ballot struct {
	choices uint32
	at      uint64
}

// ballotBox holds the ballots of one poll. Boxes that get the same ballots in any order become equal.
type ballotBox struct {
	answers  int
	single   bool
	closedAt time.Time
	ballots  map[uint64]ballot // by viewer
	local    map[uint64]ballot // those that were cast at this node
	tally    polls.Tally
	sum      uint64
}

func (b *ballotBox) isValid(choices uint32) bool {
	return choices>>b.answers == 0 && (!b.single || bits.OnesCount32(choices) <= 1)
}

// put reports whether a ballot is the viewer's latest.
func (b *ballotBox) put(viewer uint64, next ballot) bool {
	old, known := b.ballots[viewer]
	if known && (next.at < old.at || next.at == old.at && next.choices <= old.choices) {
		return false
	}
	if known {
		b.tally.Add(uint64(old.choices), -1)
		b.sum ^= old.hash(viewer)
	}
	b.ballots[viewer] = next
	b.tally.Add(uint64(next.choices), 1)
	b.tally.Ballots = len(b.ballots)
	b.sum ^= next.hash(viewer)
	return true
}

// hasSpaceFor reports whether a viewer's ballot keeps the box within a limit.
func (b *ballotBox) hasSpaceFor(viewer uint64, limit int) bool {
	_, known := b.ballots[viewer]
	return known || len(b.ballots) < limit
}

func (b ballot) hash(viewer uint64) uint64 { return mix(mix(viewer^b.at) + uint64(b.choices)) }

// mix is the finalizer of SplitMix64.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// ledger has a box for each poll that takes viewers' votes, by the poll's key.
type ledger map[string]*ballotBox

// follow opens, closes and drops boxes as the polls say. It returns those that it has closed.
func (l ledger) follow(now time.Time, polls []polls.ViewerPoll) (closed ledger) {
	closed = ledger{}
	kept := make(map[string]bool, len(polls))
	for _, p := range polls {
		box := l[p.Key]
		switch {
		case box == nil && !p.Closed:
			box = &ballotBox{answers: len(p.Answers), single: p.Single, ballots: make(map[uint64]ballot)}
			box.local = make(map[uint64]ballot)
			l[p.Key] = box
		case box == nil:
			continue
		case !p.Closed:
			box.closedAt = time.Time{}
		case box.closedAt.IsZero():
			closed[p.Key] = box
			box.closedAt = now
		}
		kept[p.Key] = box.closedAt.IsZero() || now.Sub(box.closedAt) < closingTime
	}
	for key := range l {
		if !kept[key] {
			delete(l, key)
		}
	}
	return closed
}

// merge takes another node's ballots, and reports whether any was new. Nodes fill a box concurrently, hence the margin.
func (l ledger) merge(ballots []wire.ViewerBallot) (changed bool) {
	for _, b := range ballots {
		if box := l[b.Poll]; box != nil && box.isValid(b.Choices) && box.hasSpaceFor(b.Viewer, 2*MaxBallots) {
			changed = box.put(b.Viewer, ballot{b.Choices, b.At}) || changed
		}
	}
	return changed
}

// export returns all ballots, or only those that were cast at this node.
func (l ledger) export(whole bool) (all []wire.ViewerBallot) {
	for key, box := range l {
		ballots := box.local
		if whole {
			ballots = box.ballots
		}
		for viewer, b := range ballots {
			all = append(all, wire.ViewerBallot{Poll: key, Viewer: viewer, Choices: b.choices, At: b.at})
		}
	}
	return all
}

// sum is 0 only without a box.
func (l ledger) sum() (sum uint64) {
	for key, box := range l {
		h := fnv.New64a()
		_, _ = h.Write([]byte(key)) // cannot fail
		sum = (sum ^ mix(h.Sum64()+box.sum)) | 1
	}
	return sum
}

func (l ledger) isClosing() bool {
	for _, box := range l {
		if !box.closedAt.IsZero() {
			return true
		}
	}
	return false
}
