//go:build lab && linux

package lab_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load"
)

// TestNodeVanished kills the node of one of two participants, and then lets its next node vanish. The nodes have no names and are in
// different regions. The participant must continue at another node within seconds, and nobody may see it leave.
func TestNodeVanished(t *testing.T) {
	m := newMesh(t, lab.Mesh(), "eu", "us", "ap")
	r := &failoverRig{mesh: m}
	for k, region := range []string{"us", "eu"} {
		r.join(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region).Origin())
	}
	m.awaitVideo(m.people...)
	for k, mode := range []failureMode{processKilled, machineVanished} {
		r.awaitArmed()
		death := r.fail(m.homeOf(m.people[0], failoverRoom), mode)
		r.awaitResumed(death)
		if missed := r.missed(death.at)[m.people[0]]; missed.audio+missed.videoLag > maxOutage {
			t.Errorf("%s: audio is back after %v and video %v later, want %v at most", mode, missed.audio, missed.videoLag, maxOutage)
		}
		m.checkRosterStable(death.at, m.people...)
		if k == 0 {
			r.repair(death)
		}
	}
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	m.chat("vanished", m.people...)
}

const (
	failoverRoom = "failover"
	// maxOutage bounds the loss of audio or video, in both directions, for a participant whose node is gone, on a machine that may be busy.
	maxOutage = 5 * time.Second
)

// cutOff makes a machine drop all packets silently.
const cutOff = `nft 'add table inet vanished
	add chain inet vanished in { type filter hook input priority 0; policy drop; }
	add chain inet vanished out { type filter hook output priority 0; policy drop; }'`

type failureMode string

const (
	processKilled   failureMode = "killed"
	machineVanished failureMode = "vanished"
)

// failoverRig is a meeting whose nodes fail one after the other. Its pages run gapsScript.
type failoverRig struct {
	*mesh
	sites     []string
	stock     *visitor // who uses lib-jitsi-meet, if anybody
	bystander *witness // or nil
	muted     bool
}

// death is the failure of a node.
type death struct {
	node    *lab.Member
	mode    failureMode
	at      time.Time
	victims []*visitor
}

// join is [mesh.enterBy] with gapsScript.
func (r *failoverRig) join(v *visitor, origin string, parameters ...string) {
	r.Helper()
	r.open(v, origin, parameters...)
	r.clickJoin(v)
}

// clickJoin also consents to a recording.
func (r *failoverRig) clickJoin(v *visitor) {
	r.Helper()
	r.must(v.page.Click("[data-testid=join]"))
	r.must(v.page.Wait("(document.querySelector('[data-testid=consent-join]')?.click(), document.querySelector('[data-phase=joined]'))", 20*time.Second))
	r.awaitJoined(v)
}

func (r *failoverRig) open(v *visitor, origin string, parameters ...string) {
	r.Helper()
	link := fmt.Sprintf(`%s/%s#userInfo.displayName=%%22%s%%22`, origin, failoverRoom, name(v.number))
	var err error
	v.page, err = v.browser.Open(strings.Join(append([]string{link}, parameters...), "&"))
	r.must(err)
	r.must(v.page.Eval(gapsScript, nil))
}

// awaitArmed waits until everybody has been offered a standby and has had the time to connect there, and its node has completed that ICE restart.
func (r *failoverRig) awaitArmed() {
	r.Helper()
	for _, v := range r.people {
		if err := v.page.Wait("atollLab.last.armed > 0 && Date.now() - atollLab.last.armed > 1300", 20*time.Second); err != nil {
			r.logTimeline(v, time.Now().Add(-30*time.Second))
			r.Fatalf("%v has no standby: %v", v, err)
		}
	}
	began := time.Now()
	for _, node := range r.cluster.Members {
		served := len(r.servedBy(node))
		r.must(lab.Eventually(r.Context(), 15*time.Second, func(ctx context.Context) error {
			text, err := r.lab.Node(node.Region).Get(ctx, "http://127.0.0.1:9090/metrics")
			if err != nil {
				return err
			}
			armed, err := load.Metric(text, "atoll_failover_armed")
			if err == nil && int(armed) < served {
				err = fmt.Errorf("the node of %s has armed %v of %d", node.Region, armed, served)
			}
			return err
		}))
	}
	r.Logf("all are armed %v later", time.Since(began).Round(ms))
}

func (r *failoverRig) fail(node *lab.Member, mode failureMode) death {
	r.Helper()
	d := death{node: node, mode: mode, victims: r.servedBy(node), at: time.Now()}
	r.Logf("%s: the node of %s is %s, with %v", d.at.Format("15:04:05.000"), node.Region, mode, d.victims)
	if mode == processKilled {
		node.Kill()
		return d
	}
	_, err := r.lab.Node(node.Region).Run(r.Context(), "sh", "-c", cutOff)
	r.must(err)
	node.Kill() // nothing of this gets out
	return d
}

func (r *failoverRig) servedBy(node *lab.Member) (served []*visitor) {
	status, _ := node.Room(r.Context(), failoverRoom) // without the room it serves nobody
	for _, p := range status.Participants {
		if k := slices.IndexFunc(r.people, func(v *visitor) bool { return v.endpoint == p.ID }); k >= 0 && p.Node == node.Name {
			served = append(served, r.people[k])
		}
	}
	return served
}

// awaitResumed waits until the victims have their stream, their bridge channel and their audio again, and for an ICE restart or a new
// session that may follow.
func (r *failoverRig) awaitResumed(d death) {
	r.Helper()
	back := fmt.Sprintf("Math.min(atollLab.last.resumed, atollLab.last.channel) > %d", d.at.UnixMilli())
	for _, v := range d.victims {
		if err := v.page.Wait(back, 40*time.Second); err != nil {
			r.logTimeline(v, d.at)
			r.Fatalf("%v has not resumed: %v", v, err)
		}
	}
	if !r.muted {
		r.awaitAudio()
	}
	time.Sleep(1500 * ms)
	for _, v := range r.people {
		r.logTimeline(v, d.at)
	}
}

// awaitAudio waits until every visitor hears every other.
func (r *failoverRig) awaitAudio() {
	r.Helper()
	for _, v := range r.people {
		for _, other := range r.people {
			if other == v {
				continue
			}
			if err := v.page.Wait(fmt.Sprintf("atollLab.hears(%q)", other.endpoint), 20*time.Second); err != nil {
				r.logTimeline(v, time.Now().Add(-25*time.Second))
				r.Fatalf("%v does not hear %v: %v", v, other, err)
			}
		}
	}
}

// repair restarts a dead node.
func (r *failoverRig) repair(deaths ...death) {
	r.Helper()
	for _, d := range deaths {
		if d.mode == machineVanished {
			_, err := r.lab.Node(d.node.Region).Run(r.Context(), "nft", "delete table inet vanished")
			r.must(err)
		}
		r.must(d.node.Restart())
	}
	r.must(r.cluster.Await(r.Context(), 15*time.Second))
}

// missed returns for each visitor the worst that it has missed of another, or another of it. What passes between a page and lib-jitsi-meet
// counts only for the latter, which has the laxer bar.
func (r *failoverRig) missed(since time.Time) map[*visitor]interruption {
	r.Helper()
	worst := map[*visitor]interruption{}
	var table strings.Builder
	count := func(receiver any, gaps []gap, sender string, video bool, concerned ...*visitor) {
		i, ok := interruptionOf(gaps, sender, video)
		if !ok {
			r.Fatalf("%v has never had the media of %s: %v", receiver, sender, gaps)
		}
		fmt.Fprintf(&table, "\n%v misses %s for %v, video %v longer", receiver, sender, i.audio, i.videoLag)
		if slices.Contains(concerned, r.stock) {
			concerned = []*visitor{r.stock}
		}
		for _, v := range concerned {
			worst[v] = worst[v].worst(i)
		}
	}
	for _, v := range r.people {
		gaps := r.gapsSince(v, since)
		for _, other := range r.people {
			if other != v {
				count(v, gaps, other.endpoint, true, v, other)
			}
		}
		if r.bystander != nil {
			count(v, gaps, r.bystander.Endpoint(), false, v)
			count("the witness", r.bystander.gapsSince(since), v.endpoint, false, v)
		}
	}
	r.Log(table.String())
	return worst
}
