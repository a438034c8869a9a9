//go:build lab && long && linux

package lab_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/calls/summary"
	callverdict "github.com/atoll-mesh/atoll/node/calls/verdict"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	beforeCause = 3 * time.Second
	causeLasts  = 10 * time.Second
)

// TestPlantedCauses lets a browser call a sender and a receiver at another node, and plants one cause in the call. It then asks
// the cluster for the ID that the page shows, as an operator would. Nine in ten verdicts must name the cause.
func TestPlantedCauses(t *testing.T) {
	t.Setenv("ATOLL_CALLS_RETENTION", "1h")
	home := lab.Home(viewerRegion)
	for _, cause := range []struct {
		want  string
		plant func(*call) (remove func())
	}{
		{callverdict.Good, func(*call) func() { return func() {} }},
		{callverdict.Uplink, func(c *call) func() { return c.lose(home, viewerRegion, 0.16) }},
		{callverdict.Downlink, func(c *call) func() {
			c.limitDownlink(250_000)
			return func() { c.limitDownlink(0) }
		}},
		{callverdict.Device, (*call).starveBrowser},
		{callverdict.Link, func(c *call) func() { return c.lose(c.senders, viewerRegion, 0.1) }},
		{callverdict.Node, (*call).overloadNode},
	} {
		t.Run(cause.want, func(t *testing.T) {
			c, right := newJudgedCall(t), 0
			for range *runsFlag {
				s := c.judgedRun(cause.plant)
				if s.Verdict.Cause == cause.want && c.namesPlace(s.Verdict) {
					right++
				}
				if cause.want == callverdict.Node {
					c.restartNode() // a node that was full sheds for up to minutes, and sends newcomers away
				}
			}
			t.Logf("RESULT %s: %d of %d", cause.want, right, *runsFlag)
			if 10*right < 9**runsFlag {
				t.Errorf("%d of %d verdicts are right, want nine in ten", right, *runsFlag)
			}
		})
	}
}

// newJudgedCall returns a call whose viewer has a camera, and has not joined.
func newJudgedCall(t *testing.T) *call {
	window := lab.Window{Width: 800, Height: 600}
	c := newCall(t, "us", window)
	sender := c.replay(c.speakingMicrophone(), simulcast(360)...)
	c.subscribeAll(c.joinSynthetic(c.senders, participant.Config{}), 360) // nobody sends video that nobody watches
	c.awaitHeight(sender, 180)
	c.leave(c.viewer)
	c.viewer.browser.Close()
	media := slowCamera
	media.Participant = c.viewer.number
	var err error
	c.viewer.browser, err = c.lab.Browser(c.lab.Client(lab.Home(viewerRegion)),
		lab.BrowserOptions{Engine: *engineFlag, Media: media, Secure: c.origins, Window: window})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// judgedRun returns the summary of one session.
func (c *call) judgedRun(plant func(*call) (remove func())) summary.Summary {
	c.enter(c.viewer, c.cluster.Member(viewerRegion), syntheticRoom)
	page := c.viewer.page
	if err := page.WaitVideos(1, 30*time.Second); err != nil {
		c.Fatal(err)
	}
	time.Sleep(beforeCause)
	remove := plant(c)
	time.Sleep(causeLasts)
	remove()
	if err := hangUp(page); err != nil {
		c.Fatal(err)
	}
	const shown = "document.querySelector('[data-testid=ending] ~ * [data-testid=session-id]')?.textContent"
	c.await(shown)
	var id string
	c.eval(c.viewer, shown, &id)
	s := c.keptCall(id)
	if err := page.Close(); err != nil {
		c.Fatal(err)
	}
	brief, _ := json.Marshal(s.Brief()) // it came as JSON
	c.Logf("%s: %s\nSUMMARY %s", s.Verdict.Cause, s.Verdict.Text, brief)
	return s
}

// keptCall asks the node at which the session was not.
func (c *call) keptCall(id string) summary.Summary {
	var found struct{ Calls []summary.Summary }
	if err := lab.Eventually(c.Context(), 20*time.Second, func(ctx context.Context) error {
		body, err := c.lab.Node(c.senders).Get(ctx, "http://127.0.0.1:9090/api/v1/calls/"+id)
		if err != nil {
			return err
		}
		if err := json.Unmarshal(body, &found); err != nil || len(found.Calls) != 1 {
			return fmt.Errorf("want one call with the ID %s, got %s", id, body)
		}
		return nil
	}); err != nil {
		c.Fatal(err)
	}
	return found.Calls[0]
}

// namesPlace reports whether a verdict on a link or a node says which.
func (c *call) namesPlace(v summary.Verdict) bool {
	near, far := c.cluster.Member(viewerRegion).Name, c.cluster.Member(c.senders).Name
	return strings.Contains(v.Text, map[string]string{
		callverdict.Link: fmt.Sprintf("from node %s to node %s", far, near),
		callverdict.Node: fmt.Sprintf("node %s was overloaded", near),
	}[v.Cause])
}

func (c *call) lose(from, to string, share float64) (remove func()) {
	set := func(share float64) {
		if err := c.lab.Change(from, to, func(i *wan.Impairment) { i.Loss = share }); err != nil {
			c.Fatal(err)
		}
	}
	set(share)
	return func() { set(0) }
}

// starveBrowser leaves the viewer's browser a third of the CPU time that it uses.
func (c *call) starveBrowser() (release func()) {
	pids := c.browserPIDs()
	return c.third(pids...).Limit(pids...)
}

func (c *call) browserPIDs() []int {
	out, err := exec.Command("ip", "netns", "pids", c.lab.Client(lab.Home(viewerRegion)).Name).Output()
	if err != nil {
		c.Fatal(err)
	}
	var pids []int
	for field := range strings.FieldsSeq(string(out)) {
		pid, _ := strconv.Atoi(field)
		pids = append(pids, pid)
	}
	return pids
}

// overloadNode brings a crowd to the viewer's node, and lowers the node's quota for as long as it copes. No fixed share does: a
// node that waits works in larger batches, which cost less, and with far too little it is dead to its standby.
func (c *call) overloadNode() (release func()) {
	var crowd []*participant.Participant
	for range 16 {
		p := c.joinSynthetic(viewerRegion, participant.Config{Network: c.lab.Client(viewerRegion)})
		c.subscribeAll(p, 360)
		crowd = append(crowd, p)
	}
	node := c.cluster.Member(viewerRegion).Process
	logged, quota := len(node.Log()), c.third(node.PID())
	quota.MaxPause = 50 * ms
	ctx, stop := context.WithCancel(c.Context())
	var limiting sync.WaitGroup
	limiting.Go(func() {
		for ctx.Err() == nil {
			unlimit := quota.Limit(node.PID())
			time.Sleep(time.Second)
			unlimit()
			if log := node.Log()[logged:]; strings.Count(log, "the node is overloaded") <= strings.Count(log, "the overload is over") {
				quota.Cores *= 0.7
			}
		}
	})
	return func() {
		stop()
		limiting.Wait()
		for _, p := range crowd {
			p.Leave()
		}
	}
}

// third returns a third of what processes use now, which starves them on a machine of any speed.
func (c *call) third(pids ...int) load.Quota { return load.Quota{Cores: c.coresOf(pids...) / 3} }

func (c *call) coresOf(pids ...int) float64 {
	used := func() (sum time.Duration) {
		for _, pid := range pids {
			cpu, _ := load.CPU(pid) // 0 if it has ended
			sum += cpu
		}
		return sum
	}
	before := used()
	time.Sleep(time.Second)
	cores := (used() - before).Seconds()
	c.Logf("%d processes use %.3f cores", len(pids), cores)
	return cores
}

func (c *call) restartNode() {
	node := c.cluster.Member(viewerRegion)
	if err := node.Process.Stop(10 * time.Second); err != nil {
		c.Fatal(err)
	}
	if err := node.Restart(); err != nil {
		c.Fatal(err)
	}
	if err := c.cluster.Await(c.Context(), 20*time.Second); err != nil {
		c.Fatal(err)
	}
}
