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
	// After an exchange with an address that belongs to no member (a seed behind another address than it advertises) it is left
	// alone for this long.
	exchangeCooldown = 15 * time.Second
	// settleDuration is how long a node that came into a cluster makes sure that it knows all of it: a message lost in the crowd of a common
	// start is otherwise repaired by the next push/pull, up to a minute later.
	settleDuration = 10 * time.Second

	seedsPerRound  = 8
	recentPerRound = 2
	randomPerRound = 2
)

// rejoin looks for those who are not there, for ever.
func (l *List) rejoin(seeds []seed) {
	exchanged := make(map[netip.AddrPort]time.Time)
	var joined time.Time
	var peers int
	for interval := minRoundInterval; ; interval = min(2*interval, roundInterval) {
		now := time.Now()
		members := l.Members()
		signal(l.table.changed) // for those who have been dead for long enough
		l.known.observe(now, members)
		l.known.save(now, l.cfg.Folder, l.log)
		alive := alivePeers(members)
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

// target is where a round goes to.
type target struct {
	addr     netip.AddrPort
	expected bool // it is a seed, or nobody else is known: whoever runs the node expects an answer
}

func jitter(d time.Duration) time.Duration { return d*4/5 + rand.N(d*2/5) }

// sleep waits for the next round, and returns false at the end.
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

// resolve returns where the seeds are now.
func (l *List) resolve(seeds []seed) []netip.AddrPort {
	found := make([][]netip.AddrPort, len(seeds))
	var wg sync.WaitGroup
	for i, s := range seeds {
		wg.Go(func() {
			var err error
			if found[i], err = s.resolve(l.ctx, l.cfg.Resolver); err != nil && l.ctx.Err() == nil {
				l.problems.say(deafSeed, "seed", s.text, "error", err)
			}
		})
	}
	wg.Wait()
	return slices.Concat(found...)
}

// exchangeState exchanges states with the targets, all at once.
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
		case l.ctx.Err() != nil, reason == errOtherSecret.Error(): // the second has been said
		case t.expected:
			l.problems.say(deafSeed, "addr", t.addr.String(), "error", reason)
		default:
			l.problems.say(deafMember, "addr", t.addr.String(), "error", reason)
		}
	}
}

// reasonOf takes off what memberlist puts around the reason of a failed join.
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
