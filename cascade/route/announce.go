package route

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	changesVersion = 19 // the first that reads wire.LinkChanges

	announceInterval    = 2 * time.Second
	minAnnounceInterval = 100 * time.Millisecond
	refreshPerPeer      = 150 * time.Millisecond
	flipDelayPerPeer    = 6 * time.Millisecond
	maxRefreshRows      = 16

	// The budget for measurements counts a row once for each recipient.
	budgetPerInterval = 2000
	maxBudget         = 4 * budgetPerInterval
	frameCost         = 6 // a packet's headers and its acknowledgement, in rows

	minRTTChange  = 5 * time.Millisecond
	minLossChange = 10               // permille
	harmlessLoss  = repairedLoss / 2 // on both links of a path
	busyWeight    = 8
)

// Announcement is a frame of link state and its recipients.
type Announcement struct {
	To    []identity.Name
	Frame wire.Frame
}

// announcer is the sending side of a [Table].
type announcer struct {
	versions  map[identity.Name]uint16 // of the linked peers
	newcomers map[identity.Name]bool   // linked peers that have not been sent the table
	announced map[identity.Name]Link

	flipped      bool      // a link may have gone up or down
	drifted      bool      // a measurement may have changed significantly
	idleFlipsDue time.Time // when idle links that have flipped are announced; zero if there are none
	budget       int
	seq          uint64

	changedAt, refreshedAt, intervalStart time.Time
}

// Linked records a new control connection to a peer, and its wire version.
func (t *Table) Linked(peer identity.Name, version uint16) {
	t.versions[peer] = version
	t.newcomers[peer] = true
	remote := t.remote[peer]
	if remote != nil {
		remote.seq = 0 // the peer may have restarted with its clock set back
	}
}

// Unlinked records the end of the control connection to a peer.
func (t *Table) Unlinked(now time.Time, peer identity.Name) {
	delete(t.versions, peer)
	delete(t.newcomers, peer)
	t.expireBy(peer, now.Add(downPeerTimeout))
}

// Announce returns the frames that are due, and considers them sent. The caller calls it at least every 100 ms.
func (t *Table) Announce(now time.Time) []Announcement {
	t.expire(now)
	periodic := now.Sub(t.intervalStart) >= announceInterval
	if periodic {
		t.intervalStart = now
		t.budget = min(t.budget+budgetPerInterval, maxBudget)
	}
	refresh := periodic && now.Sub(t.refreshedAt) >= time.Duration(len(t.versions))*refreshPerPeer
	changes := t.takeChanges(now, refresh)
	changed := len(changes.Rows)+len(changes.Removed) > 0
	if !changed && !periodic && len(t.newcomers) == 0 {
		return nil
	}
	var needTable, needChanges []identity.Name
	for _, peer := range slices.Sorted(maps.Keys(t.versions)) {
		switch {
		case t.newcomers[peer], t.versions[peer] < changesVersion && (changed || periodic):
			needTable = append(needTable, peer)
		case changed:
			needChanges = append(needChanges, peer)
		}
	}
	clear(t.newcomers)
	var due []Announcement
	if len(needTable) > 0 {
		due = append(due, Announcement{needTable, t.wholeState(now)})
	}
	if len(needChanges) > 0 {
		due = append(due, Announcement{needChanges, changes})
	}
	return due
}

// noteFlip schedules the announcement of a link that has gone up or down. Idle links wait for each other: slow
// heartbeats notice a lost region in the course of a second, and peers that flap for lack of CPU need less work.
func (t *Table) noteFlip(now time.Time, l Link) {
	delay := time.Duration(len(t.versions)) * flipDelayPerPeer
	if l.Busy || delay < minAnnounceInterval {
		t.flipped = true
		return
	}
	t.idleFlipsDue = earliest(t.idleFlipsDue, now.Add(delay))
}

// takeChanges returns the rows to announce now. A refresh includes those that have changed only a little.
func (t *Table) takeChanges(now time.Time, refresh bool) (f wire.LinkChanges) {
	recipients := max(len(t.versions), 1)
	affordable := max(t.budget/recipients-frameCost, 0)
	hasIdleFlips := !t.idleFlipsDue.IsZero() && !now.Before(t.idleFlipsDue)
	urgent := t.flipped || hasIdleFlips || t.drifted && affordable > 0
	if !refresh && (!urgent || now.Sub(t.changedAt) < minAnnounceInterval) {
		return f
	}
	flipped, significant, minor := t.compare()
	measured := significant
	if refresh {
		t.refreshedAt = now
		measured = append(measured, minor[:min(len(minor), maxRefreshRows)]...)
	}
	measured = measured[:min(len(measured), affordable)]
	if len(measured) > 0 {
		t.budget -= (frameCost + len(measured)) * recipients
	}
	t.flipped = false
	t.idleFlipsDue = time.Time{}
	t.drifted = len(significant) > affordable
	for _, name := range append(flipped, measured...) {
		t.changedAt = now
		own := t.own[name]
		if own == nil {
			delete(t.announced, name)
			f.Removed = append(f.Removed, name)
			continue
		}
		t.announced[name] = own.Link
		f.Rows = append(f.Rows, own.row(name))
	}
	return f
}

// compare returns the peers whose link differs from the announced one, the most important first.
func (t *Table) compare() (flipped, significant, minor []identity.Name) {
	for name := range t.announced {
		if t.own[name] == nil {
			flipped = append(flipped, name)
		}
	}
	weights := make(map[identity.Name]float64, len(t.own))
	for name, own := range t.own {
		announced, known := t.announced[name]
		weight := drift(announced, own.Link)
		switch {
		case !known || isFlipped(announced, own.Link):
			flipped = append(flipped, name)
		case weight > 1:
			significant = append(significant, name)
		case weight > 0:
			minor = append(minor, name)
		}
		if own.Busy {
			weight *= busyWeight
		}
		weights[name] = weight
	}
	heavier := func(a, b identity.Name) int { return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a, b)) }
	slices.Sort(flipped)
	slices.SortFunc(significant, heavier)
	slices.SortFunc(minor, heavier)
	return flipped, significant, minor
}

func isFlipped(announced, l Link) bool {
	return l.Up != announced.Up || l.Up && l.Media != announced.Media
}

// drift returns how far the measurements of a link have moved. Above 1, the change is significant.
func drift(announced, l Link) float64 {
	if !l.Up {
		return 0
	}
	lossStep := max(announced.Loss/10, minLossChange)
	if min(announced.Loss, l.Loss) <= harmlessLoss {
		lossStep = harmlessLoss
	}
	queuing := steps(announced.RTT, l.RTT, max(announced.RTT/2, minGain))
	if !l.Busy { // a few late heartbeats move it, and no route for media depends on it
		queuing = min(queuing, 1)
	}
	return max(
		steps(announced.baseRTT(), l.baseRTT(), max(announced.baseRTT()/10, minRTTChange)),
		queuing,
		steps(announced.Loss, l.Loss, lossStep),
	)
}

func steps[T time.Duration | uint16](a, b, step T) float64 {
	return float64(max(a, b)-min(a, b)) / float64(step)
}

// wholeState returns the announced links, to which later changes apply.
func (t *Table) wholeState(now time.Time) wire.LinkState {
	t.seq = max(t.seq+1, uint64(max(now.UnixMilli(), 0)))
	state := wire.LinkState{Seq: t.seq}
	for _, name := range slices.Sorted(maps.Keys(t.announced)) {
		l := t.announced[name]
		if l.Up || len(t.announced) <= maxRows {
			state.Rows = append(state.Rows, l.row(name))
		}
	}
	state.Rows = state.Rows[:min(len(state.Rows), maxRows)]
	return state
}

func (l Link) row(to identity.Name) wire.LinkRow {
	return wire.LinkRow{
		Node: to, RTT: min(max(l.RTT, 0), maxRTT), Loss: min(l.Loss, maxLoss), Up: l.Up,
		MinRTT: min(max(l.MinRTT, 0), maxRTT), Media: l.Media,
	}
}
