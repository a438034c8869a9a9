package warmpath

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestFailedLinkMovesNobody(t *testing.T) {
	tier.Sim(t)
	type scenario struct {
		setup
		cut string // the direction between holder and standby
	}
	quick := []scenario{
		{setup{nodes: 2, browser: chromium}, "both"},
		{setup{nodes: 2, browser: firefox}, "to the standby"},
		{setup{nodes: 3, browser: firefox}, "both"},
		{setup{nodes: 3, browser: chromium}, "to the holder"},
	}
	var all []scenario
	for _, s := range []setup{{nodes: 2}, {nodes: 3}, {nodes: 2, far: true}} {
		for _, s.browser = range browsers {
			all = append(all, scenario{s, "both"}, scenario{s, "to the standby"}, scenario{s, "to the holder"})
		}
	}
	for _, s := range tier.Pick(quick, all) {
		t.Run(fmt.Sprint(s.setup, ",", s.cut), func(t *testing.T) {
			meet(t, s.setup, func(m *meeting) {
				holder, standby := m.Machines[0], m.armed()
				m.logf("== the link is cut")
				if s.cut != "to the holder" {
					m.Network.Cut(holder.Host, standby.Host)
				}
				if s.cut != "to the standby" {
					m.Network.Cut(standby.Host, holder.Host)
				}
				time.Sleep(tier.Pick(5*time.Second, 40*time.Second))
				m.wantNoLoss("while the link is cut")
				m.logf("== healed")
				m.Network.Heal()
				m.armed()
				m.wantUnmoved()
			})
		})
	}
}

// Ann resumes at a node that cannot hear her holder, which is alive and has Bob's voice for her.
func TestResumeBeyondAFailedLink(t *testing.T) {
	tier.Sim(t)
	for _, b := range inTier(1, browsers) {
		for _, after := range inTier(2, []time.Duration{3 * time.Second, 0, 400 * time.Millisecond}) {
			t.Run(fmt.Sprint(b, ",", after), func(t *testing.T) {
				meet(t, setup{nodes: 2, browser: b}, func(m *meeting) {
					holder, standby := m.Machines[0], m.armed()
					m.Network.Partition([]simnet.Site{holder.Host}, []simnet.Site{standby.Host})
					time.Sleep(after)
					m.ann.resumeAt(standby)
					time.Sleep(4 * time.Second)
					m.logf("== healed")
					m.Network.Heal()
					time.Sleep(10 * time.Second)
				})
			})
		}
	}
}

// A stalled host keeps its timers, so it even wakes with the fence and the media of the whole pause.
func TestPausedHolderGivesWay(t *testing.T) {
	tier.Sim(t)
	for _, c := range inTier(3, []struct {
		browser
		pause time.Duration
	}{{chromium, time.Second}, {firefox, time.Second}, {chromium, 20 * time.Second}, {firefox, 20 * time.Second}}) {
		t.Run(fmt.Sprint(c.browser, ",", c.pause), func(t *testing.T) {
			meet(t, setup{nodes: 2, browser: c.browser, apart: true}, func(m *meeting) {
				holder, standby := m.Machines[0], m.armed()
				m.logf("== %s pauses", holder.Name)
				holder.Host.Stall()
				time.Sleep(c.pause)
				m.logf("== %s wakes", holder.Name)
				holder.Host.Wake()
				time.Sleep(idleTime)
				if got := m.take(); got.audioGap > maxGap {
					t.Errorf("audio pauses for %v, want at most %v", got.audioGap, maxGap)
				}
				if n := m.metric(holder, "atoll_participants"); n != 0 || m.ann.sendsTo() != standby {
					t.Errorf("the old holder has %d participants, and Ann sends to %v", n, m.ann.session.Uplink())
				}
				m.ann.resumeAt(holder) // it is still the nearest
				m.ann.standby()
				time.Sleep(2 * settleTime)
			})
		})
	}
}

func TestBadLinkMovesNobody(t *testing.T) {
	tier.Sim(t)
	const pause = 150 * time.Millisecond
	lasts := tier.Pick(time.Minute, time.Hour)
	meet(t, setup{nodes: 2, browser: firefox}, func(m *meeting) {
		holder, standby := m.Machines[0], m.armed()
		before := m.ann.restarts.Load() + m.bob.restarts.Load()
		random, pauses := rand.New(rand.NewPCG(1, 1)), 0
		link := simnet.Link{Delay: regionRTT / 2, Loss: 0.02}
		m.Network.Connect(holder.Host, standby.Host, link)
		for end := time.Now().Add(lasts); time.Now().Before(end); pauses++ {
			time.Sleep(time.Second + time.Duration(random.Int64N(int64(2*time.Second))))
			switch random.IntN(4) {
			case 0:
				m.Network.Cut(holder.Host, standby.Host)
			case 1:
				m.Network.Cut(standby.Host, holder.Host)
			case 2:
				m.Network.Partition([]simnet.Site{holder.Host}, []simnet.Site{standby.Host})
			default:
				standby.Host.Stall() // nothing is lost, but all is late
			}
			time.Sleep(pause)
			m.Network.Heal()
			standby.Host.Wake()
		}
		m.wantNoLoss("on the bad link")
		m.wantUnmoved()
		restarts := m.ann.restarts.Load() + m.bob.restarts.Load() - before
		fences, claims := m.metric(holder, "atoll_failover_fences_total"), m.metric(standby, "atoll_failover_claims_total")
		t.Logf("%d pauses in %v cause %d fences, %d claims and %d ICE restarts of two clients", pauses, lasts, fences, claims, restarts)
		if limit := 2 * (1 + pauses/50); fences > limit || claims > 0 {
			t.Errorf("want at most %d fences, and no claim", limit)
		}
	})
}
