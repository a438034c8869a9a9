package member

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	roundInterval    = 5 * time.Second
	minRoundInterval = 500 * time.Millisecond
	// exchangeCooldown is the pause after an exchange with an address that belongs to no member, such as a seed that advertises a different
	// address.
	exchangeCooldown = 15 * time.Second
	// settleDuration is how long a node keeps exchanging state after joining. A message that is lost when many nodes start at once would
	// otherwise be repaired by the next push/pull, up to a minute later.
	settleDuration = 10 * time.Second

	seedsPerRound  = 8
	recentPerRound = 2
	randomPerRound = 2
)

// rejoin keeps contacting the seeds and stored members that are not alive.
func (l *List) rejoin(seeds []seed) {
	exchanged := make(map[netip.AddrPort]time.Time)
	var joined time.Time
	var peers int
	for interval := minRoundInterval; ; interval = min(2*interval, roundInterval) {
		l.dropExpelled()
		now := time.Now()
		members := l.Members()
		signal(l.table.changed) // lets dead members expire
		l.known.observe(now, members)
		l.known.save(now, l.cfg.Folder, l.log)
		alive := l.gossipPeers()
		if len(alive) > peers {
			joined, interval = now, minRoundInterval
		}
		peers = len(alive)
		if !l.leaving() {
			targets := l.targets(now, seeds, alive, exchanged)
			if peers > 0 && now.Sub(joined) < settleDuration {
				targets = append(targets, target{addr: alive[rand.IntN(peers)].Addr})
			}
			l.exchangeState(targets, exchanged)
		}
		if !l.sleep(jitter(interval)) {
			return
		}
	}
}

// target is an address that a round contacts.
type target struct {
	addr     netip.AddrPort
	expected bool // a seed, or no member is alive: the operator expects a response
}

func jitter(d time.Duration) time.Duration { return d*4/5 + rand.N(d*2/5) }

// sleep waits for d, and returns false if the list is closed.
func (l *List) sleep(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.ctx.Done():
	}
	return l.ctx.Err() == nil
}

// alivePeers returns the other members that are alive.
func alivePeers(members []Member) []Member {
	return slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return m.Self || m.State != Alive })
}

// targets returns the addresses to exchange states with in this round.
func (l *List) targets(now time.Time, seeds []seed, alive []Member, exchanged map[netip.AddrPort]time.Time) []target {
	known := map[netip.AddrPort]bool{l.Addr(): true, l.transport.addr(): true}
	for _, m := range alive {
		known[m.Addr] = true
	}
	for addr, when := range exchanged {
		switch {
		case now.Sub(when) > exchangeCooldown:
			delete(exchanged, addr)
		case len(alive) > 0:
			known[addr] = true
		}
	}
	var chosen []target
	choose := func(from []netip.AddrPort, limit int, expected bool) {
		for _, addr := range from {
			if limit > 0 && !known[addr] {
				known[addr] = true
				chosen = append(chosen, target{addr, expected || len(alive) == 0})
				limit--
			}
		}
	}
	choose(shuffled(l.resolve(seeds)), seedsPerRound, true)
	addrs := l.known.addrs()
	choose(addrs, recentPerRound, false)
	choose(shuffled(addrs), randomPerRound, false)
	return chosen
}

func shuffled(all []netip.AddrPort) []netip.AddrPort {
	all = slices.Clone(all)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// resolve returns the seeds' current addresses.
func (l *List) resolve(seeds []seed) []netip.AddrPort {
	found := make([][]netip.AddrPort, len(seeds))
	var wg sync.WaitGroup
	for i, s := range seeds {
		wg.Go(func() {
			var err error
			if found[i], err = s.resolve(l.ctx, l.cfg.Resolver); err != nil && l.ctx.Err() == nil {
				l.problems.report(seedUnreachable, "seed", s.text, "error", err)
			}
		})
	}
	wg.Wait()
	return slices.Concat(found...)
}

// exchangeState exchanges state with all targets in parallel.
func (l *List) exchangeState(targets []target, exchanged map[netip.AddrPort]time.Time) {
	errs := make([]error, len(targets))
	var wg sync.WaitGroup
	for i, t := range targets {
		wg.Go(func() { _, errs[i] = l.gossip.Load().Join([]string{t.addr.String()}) })
	}
	wg.Wait()
	for i, t := range targets {
		switch reason := reasonOf(errs[i]); {
		case errs[i] == nil:
			exchanged[t.addr] = time.Now()
		case l.ctx.Err() != nil, reason == errOtherSecret.Error(): // the latter has been logged
		case t.expected:
			l.problems.report(seedUnreachable, "addr", t.addr.String(), "error", reason)
		default:
			l.problems.report(memberUnreachable, "addr", t.addr.String(), "error", reason)
		}
	}
}

// reasonOf strips memberlist's wrapping from the error of a failed join.
func reasonOf(err error) string {
	if err == nil {
		return ""
	}
	text := strings.TrimSpace(err.Error())
	if _, rest, found := strings.Cut(text, "failed to join "); found {
		if _, reason, found := strings.Cut(rest, ": "); found {
			return reason
		}
	}
	return text
}
