package conference

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// connect joins the first two nodes at 100 ms RTT. A rate comes with a queue of 100 ms.
func (c *cluster) connect(rate int, loss float64) {
	c.net.Connect(c.nodes[0].host, c.nodes[1].host, simnet.Link{Delay: 50 * time.Millisecond, Rate: int64(rate), Queue: rate / 80, Loss: loss})
}

// wantFullVideo streams for two seconds, in which the viewer must decode every camera at 720p.
func wantFullVideo(t *testing.T, when string, cameras []*browser, viewer *browser) {
	t.Helper()
	viewer.tallies()
	stream(2*time.Second, cameras, viewer)
	all, bytes := viewer.tallies(), 0
	for i, got := range all[:len(cameras)] {
		bytes += got.bytes
		if got.frames[2] < 56 {
			t.Errorf("%s: camera %d: %v of 60 frames by layer", when, i, got.frames)
		}
	}
	t.Logf("%s: %d kbit/s", when, 8*bytes/2000)
}

// TestBottleneck sends six cameras and microphones over a link that drops to 1 Mbit/s and then recovers.
func TestBottleneck(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		c.connect(0, 0)
		cameras, viewer := c.browsers(testRoom, 6)
		stream(3*time.Second, cameras, viewer)
		wantFullVideo(t, "control", cameras, viewer)
		c.connect(1e6, 0)
		stream(3*time.Second, cameras, viewer)
		t.Logf("the speaker in the first 3 s: %+v", viewer.tallies()[0])
		seconds := 30
		if testing.Short() {
			seconds = 5
		}
		audio, lost, frames, slowest, switches := 0, 0, 0, 30, 0
		for range seconds {
			stream(time.Second, cameras, viewer)
			all := viewer.tallies()
			for _, got := range all {
				audio, lost = audio+got.packets[audioLayer], lost+got.audioLost
			}
			frames, slowest, switches = frames+all[0].decoded(), min(slowest, all[0].decoded()), switches+all[0].switches
		}
		shed := c.nodes[0].mesh.Shed(c.nodes[1].mesh.Name())
		t.Logf("audio %d of %d, %d lost, speaker %.1f fps (worst second %d), %d switches, shed %+v", audio, 300*seconds, lost, float64(frames)/float64(seconds), slowest, switches, shed)
		const queued = 30 // audio packets in the bottleneck's queue
		if lost > 0 || audio < 300*seconds-queued || slowest < 10 || switches > 2 || shed.Layers < 11 {
			t.Error("want all audio, and the speaker at 10 fps in one layer")
		}
		c.connect(0, 0)
		lifted := time.Now()
		for c.nodes[0].mesh.Shed(c.nodes[1].mesh.Name()).Layers > 0 && time.Since(lifted) < 30*time.Second {
			stream(time.Second, cameras, viewer)
		}
		t.Logf("nothing is shed after %v", time.Since(lifted))
		stream(2*time.Second, cameras, viewer)
		wantFullVideo(t, "recovered", cameras, viewer)
	})
}

// TestRoomsShareABottleneck: a room with three times the demand of another gets about as much.
func TestRoomsShareABottleneck(t *testing.T) {
	tier.Sim(t)
	if testing.Short() {
		t.Skip("streams eight cameras for 25 s")
	}
	inCluster(t, 2, 2, func(t *testing.T, c *cluster) {
		c.connect(4e6, 0)
		large, largeViewer := c.browsers(testRoom, 6)
		small, smallViewer := c.browsers("other@conference.example.org", 2)
		cameras, viewers := slices.Concat(large, small), []*browser{largeViewer, smallViewer}
		stream(15*time.Second, cameras, viewers...)
		largeViewer.tallies()
		smallViewer.tallies()
		stream(10*time.Second, cameras, viewers...)
		var bitrates [2]int
		for i, v := range viewers {
			all := v.tallies()
			for _, got := range all {
				bitrates[i] += 8 * got.bytes / 10
			}
			if all[0].decoded() < 250 {
				t.Errorf("room %d: %d of 300 frames of the speaker", i, all[0].decoded())
			}
		}
		t.Logf("%v bit/s", bitrates)
		if sum := bitrates[0] + bitrates[1]; 3*min(bitrates[0], bitrates[1]) < sum || sum < 2e6 {
			t.Error("want half of the link in use, and a third of that for each room")
		}
	})
}

// TestSixCamerasOverALossyLink: at 2 % loss both ways a viewer gets 99 % of the 720p packets.
func TestSixCamerasOverALossyLink(t *testing.T) {
	tier.Sim(t)
	lossy := 20 * time.Second
	if testing.Short() {
		lossy = 5 * time.Second
	}
	inCluster(t, 3, 2, func(t *testing.T, c *cluster) {
		c.connect(0, 0)
		cameras, viewer := c.browsers(testRoom, 6)
		stream(3*time.Second, cameras, viewer)
		for _, run := range []struct {
			loss float64
			time time.Duration
		}{{0, 3 * time.Second}, {0.02, lossy}} {
			wait(400 * time.Millisecond)
			viewer.tallies()
			c.connect(0, run.loss)
			sent, received, frames := 0, 0, 0
			for _, b := range cameras {
				sent -= int(b.seq[2])
			}
			stream(run.time, cameras, viewer)
			wait(400 * time.Millisecond)
			all := viewer.tallies()
			for i, b := range cameras {
				sent, received, frames = sent+int(b.seq[2]), received+all[i].packets[2], frames+all[i].frames[2]
			}
			t.Logf("loss %v: %d of %d packets, %.1f fps", run.loss, received, sent, float64(frames)/6/run.time.Seconds())
			if 100*received < 99*sent {
				t.Error("want 99 %")
			}
			stream(time.Second, cameras, viewer)
		}
	})
}
