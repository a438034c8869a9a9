//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// The phases of a call in TestAudioRepair.
const (
	repairControl  = 4 * time.Second
	repairAdapting = 6 * time.Second
	repairWindow   = 20 * time.Second
)

// TestAudioRepair loses 10 % of the packets in outages of 80 ms, at 40 ms RTT. In nine calls of ten, that may conceal
// at most one point more of the audio than the same call did without loss.
//
// Two calls run at a time. Each has Chromium and Firefox at one node, and a third person at another. In one call those
// two have a lossy uplink and are recorded, and in the other they have a lossy downlink.
func TestAudioRepair(t *testing.T) {
	r := newRepairRig(t)
	var problems problemList
	for run := range *runsFlag {
		r.call(run)
	}
	for _, cell := range slices.Sorted(maps.Keys(r.excess)) {
		points := r.excess[cell]
		t.Logf("RESULT %s: %.1f points more are concealed", cell, points)
		missed := len(slices.DeleteFunc(points, func(p float64) bool { return p <= 1 }))
		if missed > *runsFlag/10 {
			problems.add("%s: %d of %d calls conceal over one point more", cell, missed, *runsFlag)
		}
	}
	report(t, r.load, problems)
}

// repairRig has the nodes a and b. The homes "up" and "down" reach only a, and "far" only b.
type repairRig struct {
	*mesh
	up, down []*visitor           // Chromium, Firefox, and the person at b
	excess   map[string][]float64 // by cell, in percentage points
	load     lab.Load             // of the window in which other processes took most
}

var repairRoles = []string{"chromium", "firefox", "the other node"}

func newRepairRig(t *testing.T) *repairRig {
	topology := lab.Topology{Regions: []lab.Region{{Name: "a"}}, Seed: uint64(time.Now().Unix())}
	for _, l := range []lab.Link{{A: "a", B: "b"}, {A: "a", B: "up"}, {A: "a", B: "down"}, {A: "b", B: "far"}} {
		l.Delay = 20 * ms
		topology.Links = append(topology.Links, l)
		topology.Regions = append(topology.Regions, lab.Region{Name: l.B})
	}
	r := &repairRig{mesh: &mesh{T: t, lab: lab.New(t, topology)}, excess: map[string][]float64{}}
	var err error
	r.cluster, err = r.lab.Cluster(program(t))
	r.must(err)
	for _, region := range []string{"a", "b"} {
		flags := []string{"--gather", "off", "--handover", "off"}
		if region == "a" {
			flags = append(flags, "--record", "up*", "--recordings", t.TempDir())
		}
		node, err := r.cluster.Start(region, flags...)
		r.must(err)
		r.origins = append(r.origins, node.Origin())
	}
	r.must(r.cluster.Await(t.Context(), 10*time.Second))
	// The numbers select tones that lie far enough apart to be told from each other in a recording.
	far := r.launch(30, "far", *engineFlag)
	secondTab := *far
	r.up = []*visitor{r.launch(1, "up", "chromium"), r.launch(16, "up", "firefox"), far}
	r.down = []*visitor{r.launch(1, "down", "chromium"), r.launch(16, "down", "firefox"), &secondTab}
	return r
}

func (r *repairRig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *repairRig) launch(number uint8, home, engine string) *visitor {
	b, err := r.lab.Browser(r.lab.Client(home), lab.BrowserOptions{
		Engine: engine, Media: lab.Media{Participant: number, Device: true}, Secure: r.origins,
		Window: lab.Window{Width: 640, Height: 480},
	})
	r.must(err)
	return &visitor{number: number, home: home, browser: b}
}

// call measures every cell once, in new rooms and newly loaded pages.
func (r *repairRig) call(run int) {
	upRoom, downRoom := fmt.Sprint("up", run), fmt.Sprint("down", run)
	joined := make(chan error, len(r.up)+len(r.down))
	for k, origin := range []string{r.origins[0], r.origins[0], r.origins[1]} {
		go func() { joined <- joinWithAudio(r.up[k], origin+"/"+upRoom, r.up[k].home == "far") }()
		go func() { joined <- joinWithAudio(r.down[k], origin+"/"+downRoom, false) }()
	}
	for range cap(joined) {
		r.must(<-joined)
	}
	time.Sleep(*settlesFlag)
	controlStart := time.Now()
	control := r.listen(repairControl)
	r.lose(0.1)
	time.Sleep(repairAdapting)
	lossyStart := time.Now()
	lossy := r.listen(repairWindow)
	r.lose(0)
	r.hangUpAll()
	recording := r.recording(upRoom)
	for k, v := range r.up[:2] {
		cell := fmt.Sprintf("uplink of %s, in the recording", repairRoles[k])
		control[cell] = playout{concealed: recording.damaged(v.number, controlStart, repairControl)}
		lossy[cell] = playout{concealed: recording.damaged(v.number, lossyStart, repairWindow)}
	}
	for _, cell := range slices.Sorted(maps.Keys(lossy)) {
		r.Logf("call %d, %s: %v; without loss %v", run+1, cell, lossy[cell], control[cell])
		excess := lossy[cell].concealed
		if control[cell].concealed <= maxControlConcealed {
			excess -= control[cell].concealed
		}
		r.excess[cell] = append(r.excess[cell], 100*excess)
	}
}

func joinWithAudio(v *visitor, room string, muted bool) (err error) {
	link := fmt.Sprintf("%s#userInfo.displayName=%%22%s%%22&config.startWithVideoMuted=true&config.startWithAudioMuted=%t",
		room, name(v.number), muted)
	if v.page == nil {
		v.page, err = v.browser.Open(link)
	} else {
		err = v.page.Goto(link)
	}
	if err != nil {
		return err
	}
	const click = "document.querySelector('[data-testid=join], [data-testid=consent-join]')?.click()"
	const own = "document.querySelector('[data-phase=joined] [data-endpoint][data-local]')"
	if err := v.page.Wait(click+", "+own, 30*time.Second); err != nil {
		return err
	}
	return v.page.Eval(own+".dataset.endpoint", &v.endpoint)
}

func (r *repairRig) lose(share float64) {
	edit := func(i *wan.Impairment) { i.Loss, i.Outage = share, 80*ms }
	r.must(r.lab.Change("up", "a", edit))
	r.must(r.lab.Change("a", "down", edit))
}

// hangUpAll leaves as a closing tab does, without the question about the recording.
func (r *repairRig) hangUpAll() {
	for _, v := range slices.Concat(r.up, r.down) {
		r.must(v.page.Eval("dispatchEvent(new Event('pagehide'))", nil))
	}
}

// playout is how a stream was played in a window.
type playout struct {
	concealed float64 // share of the samples
	delay     float64 // in the jitter buffer, in seconds
}

func (p playout) String() string {
	return fmt.Sprintf("%.2f %% concealed, buffer %.0f ms", 100*p.concealed, 1000*p.delay)
}

// listen measures a window, by cell. A stream that was not played throughout counts as concealed.
func (r *repairRig) listen(window time.Duration) map[string]playout {
	before := r.audioStats()
	load, err := r.lab.Load(func() { time.Sleep(window) })
	r.must(err)
	if load.Others >= r.load.Others {
		r.load = load
	}
	played := map[string]playout{}
	for cell, now := range r.audioStats() {
		was := before[cell]
		emitted := now.JitterBufferEmittedCount - was.JitterBufferEmittedCount
		played[cell] = playout{concealed: 1}
		if emitted > 0.8*sampleRate*window.Seconds() {
			played[cell] = playout{
				concealed: (now.ConcealedSamples - was.ConcealedSamples) / (now.TotalSamplesReceived - was.TotalSamplesReceived),
				delay:     (now.JitterBufferDelay - was.JitterBufferDelay) / emitted,
			}
		}
	}
	return played
}

type audioStats struct {
	ConcealedSamples, TotalSamplesReceived, JitterBufferDelay, JitterBufferEmittedCount float64
}

// readAudioStats evaluates to the statistics of a page's received audio, by the speaker's endpoint.
const readAudioStats = `(async () => {
	const all = [...(await atollLab.connections.at(-1).getStats()).values()];
	return Object.fromEntries([...document.querySelectorAll('[data-endpoint] audio')].map((audio) => [
		audio.closest('[data-endpoint]').dataset.endpoint,
		all.find((s) => s.type === 'inbound-rtp' && s.trackIdentifier === audio.srcObject?.getAudioTracks()[0]?.id),
	]));
})()`

func (r *repairRig) audioStats() map[string]audioStats {
	cells := map[string]audioStats{}
	for k, listener := range repairRoles {
		var up, down map[string]audioStats
		r.must(r.up[k].page.Eval(readAudioStats, &up))
		r.must(r.down[k].page.Eval(readAudioStats, &down))
		for j, speaker := range repairRoles {
			if j != k && r.up[j].home == "up" {
				cells[fmt.Sprintf("uplink of %s, to %s", speaker, listener)] = up[r.up[j].endpoint]
			}
			if j != k && r.down[k].home == "down" {
				cells[fmt.Sprintf("downlink of %s, from %s", listener, speaker)] = down[r.down[j].endpoint]
			}
		}
	}
	return cells
}
