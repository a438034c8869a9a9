package warmpath

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func (m *meeting) drain(n *machine) {
	m.logf("== %s drains", n.Name)
	var following sync.WaitGroup
	for _, c := range m.at(n) {
		following.Go(c.follow)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	m.logf("== %+v", n.Node.Drain(ctx))
	following.Wait()
	n.Stop()
}

func TestDrainLosesNoPacket(t *testing.T) {
	tier.Sim(t)
	type scenario struct {
		browser
		who   string
		after time.Duration // the arming offer has reached Ann
	}
	quick := []scenario{{chromium, "holder", settleTime}, {firefox, "holder", 0}, {firefox, "standby", settleTime}, {chromium, "standby", 0}}
	var all []scenario
	for _, b := range browsers {
		for _, after := range []time.Duration{0, clientRTT / 2, clientRTT, 2 * clientRTT, 3 * clientRTT, 300 * time.Millisecond, settleTime} {
			all = append(all, scenario{b, "holder", after}, scenario{b, "standby", after})
		}
	}
	for _, s := range tier.Pick(quick, all) {
		t.Run(fmt.Sprint(s.browser, ",", s.who, ",", s.after), func(t *testing.T) {
			meet(t, setup{nodes: 3, browser: s.browser}, func(m *meeting) {
				drained := m.ann.standby()
				if s.who == "holder" {
					drained = m.Machines[0]
				}
				time.Sleep(s.after)
				m.drain(drained)
				m.wantNoLoss("during the drain")
				m.armed()
				if s.who == "standby" {
					m.wantUnmoved()
				}
			})
		})
	}
}

func TestOnlyStandbyModeArms(t *testing.T) {
	for _, mode := range []string{"off", "drain"} {
		t.Run(mode, func(t *testing.T) {
			meet(t, setup{nodes: 2, flags: []string{"--handover", mode}}, func(m *meeting) {
				time.Sleep(5 * time.Second)
				for _, c := range m.clients {
					if n, sent := c.restarts.Load(), m.Network.Stats(m.Machines[1].Host, c.host).Sent; n > 0 || sent > 0 {
						t.Errorf("%s gets %d ICE restarts, and %d packets from the other node", c.name, n, sent)
					}
				}
			})
		})
	}
}

func TestClientThatIgnoresRestartsIsLeftAlone(t *testing.T) {
	tier.Sim(t)
	meet(t, setup{nodes: 2, deaf: true}, func(m *meeting) {
		time.Sleep(tier.Pick(40*time.Second, 10*time.Minute))
		m.wantNoLoss("while the offer is ignored")
		m.wantUnmoved()
		if n := m.ann.restarts.Load(); n > 1 {
			t.Errorf("Ann is offered %d ICE restarts, want at most one", n)
		}
	})
}

func TestLeaveClearsTheStandby(t *testing.T) {
	meet(t, setup{nodes: 2}, func(m *meeting) {
		standby := m.armed()
		sent := func() uint64 { return m.Network.Stats(standby.Host, m.ann.host).Sent }
		if records := m.metric(standby, "atoll_resume_records"); records != 2 || sent() == 0 {
			t.Errorf("the standby has %d records, and has sent Ann %d packets", records, sent())
		}
		m.leave()
		time.Sleep(1500 * time.Millisecond)
		before := sent()
		for _, name := range []string{"atoll_resume_records", "atoll_failover_paths", "atoll_rooms"} {
			if n := m.metric(standby, name); n != 0 {
				t.Errorf("%s is %d at the standby", name, n)
			}
		}
		time.Sleep(3 * time.Second)
		if n := sent() - before; n > 0 {
			t.Errorf("the standby sends Ann %d more checks", n)
		}
	})
}

// An ICE restart may end just after the participant's record was made, and the next one is seconds away.
func TestArmsAgainSoonAfterRestart(t *testing.T) {
	tier.Sim(t)
	meet(t, setup{nodes: 2, browser: chromium}, func(m *meeting) {
		m.armed()
		for phase := 850 * time.Millisecond; phase < time.Second; phase += 15 * time.Millisecond {
			time.Sleep(5*time.Second - time.Since(m.began)%time.Second + phase)
			before := m.ann.restarts.Load()
			m.ann.RequestICERestart()
			time.Sleep(2 * time.Second)
			if offers := m.ann.restarts.Load() - before; offers != 2 || m.ann.Standby() == "" {
				t.Errorf("2 s after a restart at %v, Ann has had %d offers and has the standby %q", phase, offers, m.ann.Standby())
			}
		}
	})
}
