package table

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	tick          = time.Second
	maintainTicks = 5
	repairTicks   = 30
	scrubTicks    = 3600

	relayAfter = time.Second
	relays     = 2
	maxBackoff = 30 * time.Second
	maxQueued  = 4096 // changes per peer; a sync finds the rest
	// syncStagger is the head start of a running sync, so that a node which lacks much does not fetch it from all peers at once.
	syncStagger = 500 * time.Millisecond
)

// peer is the state of replication to one member. Each kind of request has at most one goroutine.
type peer struct {
	member.Member
	listed bool        // by the cluster, in the latest round
	prunes atomic.Bool // it knows range tombstones

	unsent  queue
	pushing bool
	overdue bool // others must be asked to reach it

	relayTo  map[identity.Name]bool // the peers that it will be asked to reach
	relaying bool

	syncDue   bool
	syncSince time.Time // zero unless a sync is running
	met       bool      // a sync has finished
	backoff   time.Duration
	retryAt   time.Time
}

func (p *peer) alive() bool { return p.State == member.Alive || p.State == member.LoginMismatch }

func (p *peer) isUpToDate() bool { return !p.pushing && p.backoff == 0 && len(p.unsent.ids) == 0 }

func (p *peer) canSync(now time.Time) bool {
	return p.alive() && p.syncSince.IsZero() && !now.Before(p.retryAt)
}

func (p *peer) syncNow() {
	p.syncDue = true
	p.retryAt = time.Time{}
}

type peers map[identity.Name]*peer

func (ps peers) update(members []member.Member) {
	for _, m := range members {
		if m.Self || m.State == member.Left {
			continue
		}
		p := ps[m.Name]
		if p == nil || p.Started != m.Started || p.Addr != m.Addr {
			p = &peer{syncDue: true}
			ps[m.Name] = p
		} else if !p.alive() {
			p.syncNow()
		}
		p.Member = m
		p.listed = true
	}
	maps.DeleteFunc(ps, func(_ identity.Name, p *peer) bool {
		gone := !p.listed
		p.listed = false
		return gone
	})
}

// allPrune reports whether no peer would keep offering the records that the others drop.
func (ps peers) allPrune() bool {
	for _, p := range ps {
		if !p.prunes.Load() && (p.alive() || p.met) {
			return false
		}
	}
	return true
}

// sample returns up to n random live peers that are eligible.
func (ps peers) sample(n int, eligible func(*peer) bool) (chosen []*peer) {
	for _, p := range ps {
		if p.alive() && eligible(p) {
			chosen = append(chosen, p)
		}
	}
	rand.Shuffle(len(chosen), func(i, j int) { chosen[i], chosen[j] = chosen[j], chosen[i] })
	return chosen[:min(n, len(chosen))]
}

// assignRelays hands each overdue peer to peers that have confirmed their pushes.
func (ps peers) assignRelays() {
	for _, p := range ps {
		if !p.overdue {
			continue
		}
		for _, via := range ps.sample(relays, func(o *peer) bool { return o != p && o.isUpToDate() }) {
			if via.relayTo == nil {
				via.relayTo = make(map[identity.Name]bool)
			}
			via.relayTo[p.Name] = true
			p.overdue = false
		}
	}
}

// announce queues a record for all peers. The caller holds mu.
func (t *Table) announce(id replica.ID) {
	for _, p := range t.peers {
		p.overdue = p.overdue || p.backoff > 0
		if len(p.unsent.ids) < maxQueued {
			p.unsent.add(id)
		} else {
			p.syncNow()
		}
	}
	t.signal()
}

func (t *Table) signal() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// schedule runs a change of the peers' state under the lock, and has Run act on it.
func (t *Table) schedule(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.signal()
}

// Run replicates the table and maintains its file until ctx ends.
func (t *Table) Run(ctx context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for ticks := 0; ctx.Err() == nil; {
		if t.cfg.Cluster != nil {
			t.dispatch(ctx, &requests, t.cfg.Cluster.Members())
		}
		select {
		case <-ctx.Done():
		case <-t.wake:
		case <-ticker.C:
			ticks++
			if ticks%maintainTicks == 0 {
				t.moveHorizon()
				t.prune()
				t.maintain(ticks%scrubTicks == 0)
			}
			if ticks%repairTicks == 0 {
				t.schedule(func() {
					for _, p := range t.peers.sample(1, func(p *peer) bool { return !p.syncDue }) {
						p.syncNow()
					}
				})
			}
		}
	}
}

// dispatch starts the requests that are due.
func (t *Table) dispatch(ctx context.Context, requests *sync.WaitGroup, members []member.Member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.peers.update(members)
	t.peers.assignRelays()
	now, hold := time.Now(), false
	for _, p := range t.peers {
		hold = hold || !t.synced && now.Sub(p.syncSince) < syncStagger
	}
	for _, p := range t.peers {
		if len(p.unsent.ids) > 0 && !p.pushing {
			m, ids := p.Member, p.unsent.ids
			p.unsent = queue{}
			p.pushing = true
			requests.Go(func() { t.runPush(ctx, p, m, ids) })
		}
		if len(p.relayTo) > 0 && !p.relaying {
			m, names := p.Member, p.relayTo
			p.relayTo = nil
			p.relaying = true
			requests.Go(func() { t.runRelay(ctx, p, m, names) })
		}
		if p.syncDue && p.canSync(now) && !hold {
			m := p.Member
			p.syncDue = false
			p.syncSince = now
			hold = !t.synced
			requests.Go(func() { t.runSync(ctx, p, m) })
		}
	}
}

func (t *Table) runPush(ctx context.Context, p *peer, m member.Member, ids []replica.ID) {
	delay := relayAfter
	for _, r := range t.lookup(ids) {
		delay += time.Duration(r.Size()) * time.Second / batchSize
	}
	late := time.AfterFunc(delay, func() {
		t.schedule(func() {
			p.overdue = true
			p.backoff = max(p.backoff, tick)
		})
	})
	err := t.push(ctx, m, ids)
	inTime := late.Stop()
	t.schedule(func() {
		p.pushing = false
		p.overdue = err != nil && (inTime || p.overdue)
		t.settle(p, err)
	})
}

func (t *Table) runSync(ctx context.Context, p *peer, m member.Member) {
	err := t.SyncWith(ctx, m)
	metAll := true
	t.schedule(func() {
		p.syncSince = time.Time{}
		p.met = p.met || err == nil || errors.Is(err, errPeerPartial)
		t.settle(p, err)
		for _, other := range t.peers {
			metAll = metAll && other.met
		}
	})
	if metAll && errors.Is(err, errPeerPartial) { // nobody has more
		_ = t.setSynced() // fails only for a damaged table, which gets errUnsettled
	}
}

// settle schedules a sync after a failed request. The caller holds mu.
func (t *Table) settle(p *peer, err error) {
	if err == nil {
		p.backoff = 0
		return
	}
	level := slog.LevelDebug
	if p.alive() && p.backoff < maxBackoff && 2*p.backoff >= maxBackoff {
		level = slog.LevelWarn
	}
	t.cfg.Log.Log(context.Background(), level, "cannot replicate the table to a peer", "peer", string(p.Name), "error", err)
	p.backoff = min(max(tick, 2*p.backoff), maxBackoff)
	p.syncDue = true
	p.retryAt = time.Now().Add(p.backoff)
	if errors.Is(err, errUnsettled) { // the peer answers, and a node that serves nobody waits for it
		p.retryAt = time.Now().Add(tick)
	}
}

type relayRequest struct {
	Peers []identity.Name `json:"peers"`
}

func (t *Table) runRelay(ctx context.Context, p *peer, m member.Member, names map[identity.Name]bool) {
	request, _ := json.Marshal(relayRequest{slices.Sorted(maps.Keys(names))}) // cannot fail: only strings
	err := t.post(ctx, m, relayPath, request, nil)
	t.schedule(func() {
		p.relaying = false
		t.settle(p, err)
	})
}

func (t *Table) serveRelay(w http.ResponseWriter, r *http.Request) {
	var request relayRequest
	if !rpc.Read(w, r, &request) {
		return
	}
	t.schedule(func() {
		for _, name := range request.Peers {
			if p := t.peers[name]; p != nil {
				p.syncNow()
			}
		}
	})
}
