package warmpath

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// wantVideoRate waits, and checks that Ann receives all of Bob's video meanwhile.
func (m *meeting) wantVideoRate(lasts time.Duration) {
	m.T.Helper()
	before := m.ann.videoPackets.Load()
	time.Sleep(lasts)
	got := int(m.ann.videoPackets.Load() - before)
	rate := int(m.bob.videoRate.Load())
	if want := rate*int(lasts.Seconds()) - rate/frameRate; got < want {
		m.T.Errorf("Ann gets %d video packets in %v, want at least %d", got, lasts, want)
	}
}

// armedAtRate is armed, after which Ann receives video with so many packets per second.
func (m *meeting) armedAtRate(rate int32) *machine {
	m.T.Helper()
	standby := m.armed()
	m.bob.videoRate.Store(rate)
	m.wantVideoRate(time.Second)
	return standby
}

func (m *meeting) isolate(n *machine) {
	m.logf("== %s is cut off", n.Name)
	for _, other := range m.Machines {
		if other != n {
			m.Network.Partition([]simnet.Site{n.Host}, []simnet.Site{other.Host})
		}
	}
}

func (m *meeting) resumeAndHeal(standby *machine) {
	m.ann.resumeAt(standby)
	time.Sleep(2 * time.Second)
	m.logf("== healed")
	m.Network.Heal()
	time.Sleep(10 * time.Second)
}

// wantNewKeys checks that Ann receives video in a new media session. Its SSRCs are new too, so her downlink is judged as a whole.
func (m *meeting) wantNewKeys() {
	m.T.Helper()
	if m.ann.Transport() == m.ann.session {
		m.T.Error("Ann has kept her media session")
	}
	if err := m.ann.downlink.Reused(); err != nil {
		m.T.Error(err)
	}
	m.wantVideoRate(time.Second)
}

// The holder keeps sending during a partition, and Ann then resumes from the standby's last record.
func TestResumeRepeatsNoNonce(t *testing.T) {
	tier.Sim(t)
	for _, c := range []struct {
		rate    int32
		after   time.Duration
		newKeys bool
	}{
		{600, 18 * time.Second, false},
		{1000, 10 * time.Second, false},
		{1000, 18 * time.Second, false},
		{1600, 11 * time.Second, false},
		{1000, 22 * time.Second, true},
		{5000, 4 * time.Second, false},
		{5000, 18 * time.Second, false},
	} {
		for _, seed := range inTier(1, []uint64{0, 1}) {
			t.Run(fmt.Sprint(c.rate, ",", c.after, ",", seed), func(t *testing.T) {
				runMeeting(t, setup{nodes: 2, browser: browsers[seed], seed: seed}, func(m *meeting) {
					standby := m.armedAtRate(c.rate)
					m.isolate(standby)
					time.Sleep(c.after)
					m.wantNoLoss("during the partition")
					m.resumeAndHeal(standby)
					if c.newKeys {
						m.wantNewKeys()
					} else {
						m.check()
					}
				})
			})
		}
	}
}

// The next holder would know nothing of the record that the first has left beyond the partition.
func TestMoveDuringAPartitionRepeatsNoNonce(t *testing.T) {
	tier.Sim(t)
	for name, move := range map[string]func(m *meeting, to *machine){
		"resumption": func(m *meeting, to *machine) { m.ann.resumeAt(to) },
		"drain":      func(m *meeting, _ *machine) { m.drain(m.Machines[0]) },
	} {
		t.Run(name, func(t *testing.T) {
			runMeeting(t, setup{nodes: 3, browser: chromium, staleAcks: true}, func(m *meeting) {
				standby := m.armedAtRate(2000)
				m.isolate(standby)
				time.Sleep(3 * time.Second)
				move(m, m.another(m.Machines[0], standby))
				time.Sleep(7 * time.Second)
				m.wantNewKeys()
				m.resumeAndHeal(standby)
				m.wantNewKeys()
			})
		})
	}
}

// Both standbys would jump from nearly the same indices.
func TestFormerStandbyRepeatsNoNonce(t *testing.T) {
	runMeeting(t, setup{nodes: 3, browser: chromium, staleAcks: true}, func(m *meeting) {
		former := m.armedAtRate(100)
		m.isolate(former)
		time.Sleep(5 * time.Second)
		m.end(m.Machines[0], killed)
		time.Sleep(idleTime)
		m.resumeAndHeal(former)
		m.wantNewKeys()
	})
}

// Ann follows the claim late, as does a client that sends only receiver reports. Her uplink still shows that she has no other standby.
func TestLateFollowerKeepsItsKeysBesideADeadNode(t *testing.T) {
	meet(t, setup{nodes: 3, browser: chromium}, func(m *meeting) {
		holder, standby := m.Machines[0], m.armed()
		m.end(m.another(holder, standby), killed)
		time.Sleep(6 * time.Second)
		m.Network.Cut(m.ann.host, standby.Host)
		m.end(holder, killed)
		time.Sleep(time.Second)
		m.Network.Heal()
		time.Sleep(idleTime)
		m.ann.resumeAt(standby)
		m.bob.resumeAt(standby)
		time.Sleep(2 * settleTime)
	})
}

func TestFastStreamIsNotPausedWithoutAFailure(t *testing.T) {
	tier.Sim(t)
	meet(t, setup{nodes: 3, browser: chromium}, func(m *meeting) {
		standby := m.armedAtRate(5000)
		m.wantVideoRate(4 * time.Second)
		m.bob.videoRate.Store(2000) // an idle standby may leave before it has erased its record
		m.wantVideoRate(time.Second)
		m.drain(standby)
		m.wantVideoRate(10 * time.Second)
	})
}

// Audio never pauses, and video only from its ceiling until the standby answers or its record has lost its keys.
func TestStreamOutlivesItsStandby(t *testing.T) {
	tier.Sim(t)
	for _, c := range []struct {
		rate             int32
		outage, maxPause time.Duration
	}{
		{600, 30 * time.Second, 200 * time.Millisecond},
		{5000, 5 * time.Second, 6 * time.Second},
		{5000, 26 * time.Second, 22 * time.Second},
	} {
		t.Run(fmt.Sprint(c.rate, ",", c.outage), func(t *testing.T) {
			meet(t, setup{nodes: 2, browser: chromium}, func(m *meeting) {
				m.isolate(m.armedAtRate(c.rate))
				time.Sleep(c.outage)
				m.Network.Heal()
				time.Sleep(4 * time.Second)
				got := m.take()
				m.T.Log(got)
				if got.lost > 0 || got.videoGap > c.maxPause {
					m.T.Errorf("want all audio, and video after at most %v", c.maxPause)
				}
				m.wantUnmoved()
			})
		})
	}
}
