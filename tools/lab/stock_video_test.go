//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/release"
)

// stockPlacement says where the sender is. Receivers are in eu.
type stockPlacement struct {
	name   string
	region string // of the sender
	older  string // the region, if any, whose node runs the last release
}

var (
	stockLocal  = stockPlacement{name: "local", region: "eu"}
	stockRemote = stockPlacement{name: "remote", region: "us"}
)

// stockRoom is a room in which one lib-jitsi-meet sends a 720p camera and others only watch.
type stockRoom struct {
	*mesh
	library  string
	codec    string
	sender   *visitor
	watchers *lab.Browser // one browser for all receivers, to save CPU
}

func newStockRoom(t *testing.T, where stockPlacement, codec string) *stockRoom {
	t.Helper()
	library := stock(t)
	r := &stockRoom{mesh: newMesh(t, lab.Mesh()), library: library, codec: codec}
	for _, region := range slices.Compact([]string{"eu", where.region}) {
		r.cluster.Program = program(t)
		if region == where.older {
			r.cluster.Program = "../../" + release.Program
		}
		if _, err := r.cluster.Start(region, "--origins", strings.Join(append(r.origins, stockOrigin), ",")); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	r.sender = r.visitor(1, where.region, lab.Media{Device: true}) // the lab's test pattern compresses too well to compare bitrates
	r.watchers = r.visitor(2, "eu", lab.Media{}).browser
	r.join(r.sender, "camera", 720)
	return r
}

// join brings v into the room. role is the page's parameter for sending or for watching at the given height.
func (r *stockRoom) join(v *visitor, role string, height int) {
	r.Helper()
	node := r.cluster.Member(v.home).Origin()
	r.openStockWith(v, r.library, url.Values{"node": {node}, "room": {"stock"}, "codec": {r.codec}, role: {strconv.Itoa(height)}})
	r.awaitStock(v)
}

// watch adds a receiver that asks for the given height.
func (r *stockRoom) watch(number uint8, height int) *visitor {
	r.Helper()
	v := &visitor{number: number, home: "eu", browser: r.watchers}
	r.join(v, "watch", height)
	return v
}

// inboundVideo returns the statistics of the one video that v receives.
func (r *stockRoom) inboundVideo(v *visitor) (stats lab.Inbound) {
	r.Helper()
	const read = `atollLab.connections[0].getStats().then((all) => {
		const video = [...all.values()].find((s) => s.type === 'inbound-rtp' && s.kind === 'video' && s.framesDecoded > 0);
		return { ...video, codec: all.get(video?.codecId)?.mimeType.split('/')[1] };
	})`
	if err := v.page.Eval(read, &stats); err != nil {
		r.Fatal(err)
	}
	return stats
}

// expectHeights waits until every receiver shows its height, and checks that they then all keep it for some seconds. A greater height must
// come with a greater bitrate.
func (r *stockRoom) expectHeights(receivers []*visitor, heights ...int) {
	r.Helper()
	for i, v := range receivers {
		// A sender starts with a low estimate of its uplink and adds layers step by step.
		if err := v.page.Wait(fmt.Sprintf("document.querySelector('video')?.videoHeight === %d", heights[i]), 40*time.Second); err != nil {
			r.Fatalf("%s should get %dp and decodes %+v", v, heights[i], r.inboundVideo(v))
		}
	}
	var before []lab.Inbound
	for _, v := range receivers {
		before = append(before, r.inboundVideo(v))
	}
	time.Sleep(4 * time.Second)
	bitrates := map[int]float64{}
	for i, v := range receivers {
		from, to := before[i], r.inboundVideo(v)
		seconds := (to.Timestamp - from.Timestamp) / 1000
		fps := float64(to.FramesDecoded-from.FramesDecoded) / seconds
		bitrates[heights[i]] = 8 * float64(to.BytesReceived-from.BytesReceived) / seconds
		r.Logf("%s should get %dp: %s %dp, %.0f kbit/s, %.1f fps, %d PLIs, %d NACKs", v, heights[i], to.Codec, to.Height, bitrates[heights[i]]/1000, fps,
			to.PLIs-from.PLIs, to.NACKs-from.NACKs)
		if to.Codec != r.codec || to.Height != heights[i] || fps < 5 || to.PLIs != from.PLIs {
			r.Errorf("%s does not get steady %s at %dp", v, r.codec, heights[i])
		}
	}
	for height, bitrate := range bitrates {
		if half, ok := bitrates[height/2]; ok && half >= bitrate {
			r.Errorf("%dp takes no more bandwidth than %dp", height, height/2)
		}
	}
}

// TestStockClientSendsSVC has lib-jitsi-meet send spatial layers on the first of the three SSRCs that it signals. It reconfigures its encoder
// for fewer layers when nobody wants the upper ones.
func TestStockClientSendsSVC(t *testing.T) {
	for _, codec := range []string{"VP9", "AV1"} {
		for _, where := range []stockPlacement{stockLocal, stockRemote} {
			t.Run(codec+"/"+where.name, func(t *testing.T) {
				r := newStockRoom(t, where, codec)
				receivers := []*visitor{r.watch(2, 720), r.watch(3, 360), r.watch(4, 180)}
				r.expectHeights(receivers, 720, 360, 180)
				for _, heights := range [][]int{{180, 180, 360}, {180, 180, 180}, {360, 180, 720}} {
					for i, v := range receivers {
						if err := v.page.Eval(fmt.Sprintf("stock.watch(%d)", heights[i]), nil); err != nil {
							t.Fatal(err)
						}
					}
					r.expectHeights(receivers, heights...)
				}
			})
		}
	}
}

// TestStockClientChangesCodec has lib-jitsi-meet change between SVC and simulcast on the same SSRCs. One receiver gets half the frame rate.
func TestStockClientChangesCodec(t *testing.T) {
	r := newStockRoom(t, stockRemote, "VP9")
	receivers := []*visitor{r.watch(2, 720), r.watch(3, 360)}
	if err := receivers[1].page.Eval("stock.watch(360, 15)", nil); err != nil {
		t.Fatal(err)
	}
	r.expectHeights(receivers, 720, 360)
	for _, codec := range []string{"VP8", "AV1", "VP8", "VP9"} {
		r.codec = codec
		if err := r.sender.page.Eval(fmt.Sprintf("stock.conference.jvbJingleSession.setVideoCodecs([%q])", strings.ToLower(codec)), nil); err != nil {
			t.Fatal(err)
		}
		for _, v := range receivers {
			if err := lab.Eventually(t.Context(), 10*time.Second, func(context.Context) error {
				if got := r.inboundVideo(v).Codec; got != codec {
					return fmt.Errorf("%s decodes %s, want %s", v, got, codec)
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		r.expectHeights(receivers, 720, 360)
	}
}

// TestStockClientSendsSVCAcrossReleases puts the sender or the receivers at a node of the last release.
func TestStockClientSendsSVCAcrossReleases(t *testing.T) {
	for _, codec := range []string{"VP9", "AV1"} {
		for _, older := range []string{"us", "eu"} {
			t.Run(codec+"/"+older, func(t *testing.T) {
				r := newStockRoom(t, stockPlacement{region: "us", older: older}, codec)
				r.expectHeights([]*visitor{r.watch(2, 720), r.watch(3, 180)}, 720, 180)
			})
		}
	}
}

// eventTime returns when the page of a stock client first noted an event.
func (r *stockRoom) eventTime(v *visitor, what string) time.Time {
	r.Helper()
	event := fmt.Sprintf("stock.events.find((e) => e.what === %q)", what)
	if err := v.page.Wait(event, 20*time.Second); err != nil {
		r.Fatal(err)
	}
	var at int64
	if err := v.page.Eval(event+".at", &at); err != nil {
		r.Fatal(err)
	}
	return time.UnixMilli(at)
}

// TestStockClientFirstFrame measures the time from a joiner's media connection to its first frame. lib-jitsi-meet often sets up an SSRC
// only after the first keyframe on it has arrived, and then needs another.
func TestStockClientFirstFrame(t *testing.T) {
	for _, where := range []stockPlacement{stockLocal, stockRemote} {
		t.Run(where.name, func(t *testing.T) {
			r := newStockRoom(t, where, "VP8")
			r.eventTime(r.watch(2, 180), "video plays")
			var delays []time.Duration
			for n := range uint8(8) {
				v := r.watch(3+n, 180)
				plays, connected := r.eventTime(v, "video plays"), r.eventTime(v, "media connected")
				delays = append(delays, plays.Sub(connected))
				t.Logf("after connecting: channel %v, track %v, first frame %v with %d PLIs", r.eventTime(v, "channel open").Sub(connected),
					r.eventTime(v, "video added").Sub(connected), plays.Sub(connected), r.inboundVideo(v).PLIs)
				if err := v.page.Eval("stock.conference.leave()", nil); err != nil {
					t.Fatal(err)
				}
				if err := v.page.Close(); err != nil {
					t.Fatal(err)
				}
			}
			slices.Sort(delays)
			if slow := delays[len(delays)*3/4]; slow >= time.Second {
				t.Errorf("first frames after %v, want nearly all within a second", delays)
			}
		})
	}
}
