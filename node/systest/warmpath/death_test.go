package warmpath

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	maxGap     = time.Second
	maxFarGap  = 1200 * time.Millisecond
	maxMoveGap = 300 * time.Millisecond
	maxLag     = 500 * time.Millisecond // of video behind audio
	// idleTime is how long a client does nothing about the loss of its node.
	idleTime = 3 * time.Second
)

// outlive ends the node that holds some clients, and returns what the worse of the two directions lost.
func (m *meeting) outlive(holder *machine, how death, held []*client, resumeAt func(standby *machine) *machine) reception {
	m.T.Helper()
	standbys := map[*client]*machine{}
	for _, c := range held {
		standbys[c] = c.standby()
	}
	died := time.Now()
	m.end(holder, how)
	time.Sleep(time.Until(died.Add(idleTime)))
	got, limit := m.take(), maxGap
	if m.far {
		limit = maxFarGap
	}
	if got.audioGap > limit || got.videoGap > got.audioGap+maxLag {
		m.T.Errorf("audio pauses for %v and video for %v, want at most %v, and %v more", got.audioGap, got.videoGap, limit, maxLag)
	}
	moves := slices.ContainsFunc(held, func(c *client) bool { return resumeAt(standbys[c]) != standbys[c] })
	testcluster.Together(held, func(c *client) {
		if c.sendsTo() != standbys[c] {
			m.T.Errorf("%s sends to %v, want its standby %s", c.name, c.session.Uplink(), standbys[c].Addr())
		}
		c.resumeAt(resumeAt(standbys[c]))
	})
	time.Sleep(2 * settleTime)
	if !moves {
		m.wantNoLoss("while the clients resume")
	} else if got := m.take(); got.audioGap > maxMoveGap { // a move on resumption is not prepared, as that of a drain is
		m.T.Errorf("while the clients move on, they get %v", got)
	}
	return got
}

func atStandby(standby *machine) *machine { return standby }

// A standby adopts a client that does not watch when its uplink arrives, and DTX leaves 400 ms between packets.
func TestHolderOfSilentListenerDies(t *testing.T) {
	tier.Sim(t)
	for phase := range tier.Pick[time.Duration](1, 7) {
		meet(t, setup{nodes: 2, browser: chromium, apart: true}, func(m *meeting) {
			standby := m.armed()
			m.ann.listens.Store(true)
			time.Sleep(2220*time.Millisecond + phase*3*packetTime) // the first is the worst
			m.wantUnmoved()
			m.end(m.Machines[0], vanished)
			time.Sleep(idleTime)
			gap := m.ann.take().audioGap
			tier.AtMost("gap in a silent listener's audio (s)", gap.Seconds(), maxGap.Seconds(), maxGap.Seconds()).Report(m.T)
			m.ann.listens.Store(false)
			m.ann.resumeAt(standby)
			time.Sleep(2 * settleTime)
		})
	}
}

func TestHolderDies(t *testing.T) {
	type scenario struct {
		setup
		how   death
		third bool // the clients resume at another node than their standby
	}
	quick := []scenario{
		{setup{nodes: 2, browser: chromium, apart: true}, killed, false},
		{setup{nodes: 2, browser: firefox}, vanished, false},
		{setup{nodes: 3, browser: firefox, far: true, apart: true}, killed, true},
		{setup{nodes: 3, browser: chromium}, vanished, true},
	}
	var all []scenario
	for _, s := range []setup{{nodes: 2}, {nodes: 10}, {nodes: 2, far: true}, {nodes: 3, far: true}} {
		for _, s.apart = range []bool{false, true} {
			for _, s.browser = range browsers {
				all = append(all, scenario{s, killed, false}, scenario{s, vanished, s.nodes > 2})
			}
		}
	}
	for _, s := range tier.Pick(quick, all) {
		t.Run(fmt.Sprint(s.setup, ",", s.how), func(t *testing.T) {
			var audio, video []time.Duration
			for s.seed = range tier.Pick(1, uint64(max(1, 10/s.nodes))) {
				meet(t, s.setup, func(m *meeting) {
					m.armed()
					time.Sleep(time.Duration(s.seed) * 213 * time.Millisecond) // against heartbeats, checks and records
					resumeAt := atStandby
					if s.third {
						resumeAt = func(standby *machine) *machine { return m.another(standby) }
					}
					got := m.outlive(m.Machines[0], s.how, m.at(m.Machines[0]), resumeAt)
					audio, video = append(audio, got.audioGap), append(video, got.videoGap)
				})
			}
			t.Logf("the longest gap in %d trials: audio %v, video %v", len(audio), slices.Max(audio), slices.Max(video))
		})
	}
}

func TestSecondDeath(t *testing.T) {
	tier.Sim(t)
	for _, b := range inTier(1, browsers) {
		t.Run(string(b), func(t *testing.T) {
			meet(t, setup{nodes: 3, browser: b}, func(m *meeting) {
				second := m.armed()
				next := time.Now().Add(10 * time.Second)
				m.outlive(m.Machines[0], vanished, m.clients, func(*machine) *machine { return second })
				time.Sleep(time.Until(next))
				m.wantNoLoss("between the deaths")
				t.Logf("%v", m.outlive(second, vanished, m.clients, atStandby))
			})
		})
	}
}

// Ann resumes at the node that Bob is not at, whichever was her standby, and loses that too.
func TestSecondDeathBesideAnotherParticipant(t *testing.T) {
	tier.Sim(t)
	for _, seed := range inTier(1, []uint64{2, 0, 1, 5}) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			meet(t, setup{nodes: 3, browser: chromium, apart: true, seed: seed}, func(m *meeting) {
				m.armed()
				time.Sleep(time.Duration(seed) * 213 * time.Millisecond)
				next, ann := time.Now().Add(10*time.Second), []*client{m.ann}
				m.outlive(m.Machines[0], killed, ann, func(*machine) *machine { return m.Machines[1] })
				time.Sleep(time.Until(next))
				m.take()
				t.Logf("%v", m.outlive(m.Machines[1], killed, ann, atStandby))
			})
		})
	}
}

func TestStandbyDies(t *testing.T) {
	tier.Sim(t)
	for _, c := range inTier(2, []struct {
		browser
		death
	}{{chromium, vanished}, {firefox, killed}, {chromium, killed}, {firefox, vanished}}) {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			meet(t, setup{nodes: 3, browser: c.browser}, func(m *meeting) {
				m.end(m.armed(), c.death)
				m.armed()
				m.wantUnmoved()
				m.outlive(m.Machines[0], c.death, m.clients, atStandby)
			})
		})
	}
}
