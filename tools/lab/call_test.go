//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// viewerRegion has the node of a call's viewer.
const viewerRegion = "eu"

// call is a room with one viewer in Chromium, which has a downlink of its own with 80 ms of RTT and sends nothing but silence.
type call struct {
	*mesh
	viewer  *visitor
	senders string // region of all other participants, who are next to its node
}

// atBothNodes runs a test with the senders at the viewer's node, and at another one.
func atBothNodes(t *testing.T, test func(t *testing.T, senders string)) {
	t.Run("same_node", func(t *testing.T) { test(t, viewerRegion) })
	t.Run("other_node", func(t *testing.T) { test(t, "us") })
}

// fullScreen is a window in which a pinned camera is subscribed to at 720p.
var fullScreen = lab.Window{Width: 1280, Height: 900}

func newCall(t *testing.T, senders string, window lab.Window) *call {
	t.Helper()
	topology, regions := lab.Topology{Regions: []lab.Region{{Name: viewerRegion}}}, []string{viewerRegion}
	if senders != viewerRegion {
		topology.Regions, regions = append(topology.Regions, lab.Region{Name: senders}), append(regions, senders)
		topology.Links = []lab.Link{{A: viewerRegion, B: senders, Impairment: wan.Impairment{Delay: oneWay}}}
	}
	c := &call{mesh: newMesh(t, topology, regions...), senders: senders}
	home := lab.Home(viewerRegion)
	for _, region := range regions {
		if err := c.lab.ChangeBoth(home, region, func(i *wan.Impairment) { i.Delay += oneWay - homeDelay }); err != nil {
			t.Fatal(err)
		}
	}
	c.viewer = c.joinMuted(1, c.lab.Client(home), viewerRegion, window)
	c.eval(c.viewer, followFrames, nil)
	return c
}

// joinMuted brings a browser on a host to the node of a region, with its microphone and camera off.
func (c *call) joinMuted(number uint8, host *lab.Namespace, region string, window lab.Window) *visitor {
	c.Helper()
	b, err := c.lab.Browser(host, lab.BrowserOptions{Media: lab.Media{Participant: number, Device: true}, Secure: c.origins, Window: window})
	if err != nil {
		c.Fatal(err)
	}
	v := &visitor{number: number, home: region, browser: b}
	c.enter(v, c.cluster.Member(region), syntheticRoom, "config.startWithAudioMuted=true", "config.startWithVideoMuted=true")
	return v
}

func (c *call) eval(v *visitor, expression string, result any) {
	c.Helper()
	if err := v.page.Eval(expression, result); err != nil {
		c.Fatal(err)
	}
}

// await waits until an expression is true in the viewer's page.
func (c *call) await(expression string) {
	c.Helper()
	if err := c.viewer.page.Wait(expression, 30*time.Second); err != nil {
		c.follow("waiting", 3*time.Second)
		c.Fatal(err)
	}
}

func tileOf(endpoint string) string {
	return fmt.Sprintf(`document.querySelector('[data-endpoint="%s"]')`, endpoint)
}

// awaitHeight waits until the viewer shows a camera with at least a height.
func (c *call) awaitHeight(of *replayer, height int) {
	c.Helper()
	c.await(fmt.Sprintf("%s?.querySelector('video')?.videoHeight >= %d", tileOf(of.endpoint), height))
}

// pin puts a camera on the viewer's stage, where its size does not depend on who else is there.
func (c *call) pin(of *replayer) {
	c.Helper()
	c.await(tileOf(of.endpoint))
	c.eval(c.viewer, tileOf(of.endpoint)+".dispatchEvent(new MouseEvent('dblclick'))", nil)
}

func (c *call) impairDownlink(edit func(*wan.Impairment)) {
	c.Helper()
	if err := c.lab.Change(viewerRegion, lab.Home(viewerRegion), edit); err != nil {
		c.Fatal(err)
	}
}

// limitDownlink gives the downlink a bottleneck with a queue of 100 ms.
func (c *call) limitDownlink(bitrate int) {
	c.Helper()
	c.impairDownlink(func(i *wan.Impairment) { i.Rate, i.Queue = int64(bitrate), bitrate/8/10 })
}

// checkPlacement fails unless the viewer and a number of senders are at the nodes that they joined.
func (c *call) checkPlacement(senders int) {
	c.Helper()
	status, err := c.cluster.Member(viewerRegion).Room(c.Context(), syntheticRoom)
	if err != nil || len(status.Participants) != senders+1 {
		c.Fatalf("the room has %d participants, want %d: %v", len(status.Participants), senders+1, err)
	}
	for _, p := range status.Participants {
		want := c.senders
		if p.ID == c.viewer.endpoint {
			want = viewerRegion
		}
		if got := c.cluster.Region(p.Node); got != want {
			c.Errorf("%s is at the node in %q, want %s", p.ID, got, want)
		}
	}
}
