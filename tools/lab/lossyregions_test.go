//go:build lab && long && linux

package lab_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestLossyRegions has three people meet in three regions with 720p cameras while every link between the nodes loses 1 % in both directions.
// The control is the same meeting without loss, before and after.
func TestLossyRegions(t *testing.T) {
	regions := []string{"eu", "us", "ap"}
	m := newMesh(t, lab.Mesh(), regions...)
	// Two cores encode and decode no more than this frame rate; the bitrate is that of any 720p camera.
	camera := lab.Media{Format: picture.Format{Width: 1280, Height: 720, FPS: 8, Noise: true, NoiseRows: 48}}
	for k, region := range regions {
		m.enter(m.visitor(uint8(k+1), region, camera), m.cluster.Member(region), "lossy", codecParameter())
	}
	m.awaitVideo(m.people...)
	for _, v := range m.people {
		if err := errors.Join(v.page.Eval(request720p, nil), v.page.Eval(keepResolution, nil)); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(30 * time.Second) // encoders start at a low bitrate
	setLoss := func(loss float64) {
		for _, link := range lab.Mesh().Links {
			if err := m.lab.ChangeBoth(link.A, link.B, func(i *wan.Impairment) { i.Loss = loss }); err != nil {
				t.Fatal(err)
			}
		}
	}

	control, lossy, started := receptions{}, receptions{}, time.Now()
	measure(t, m.lab, func() (problems problemList) {
		control.measure(m, min(time.Minute, *lastsFlag/2))
		setLoss(0.01)
		lossy.measure(m, *lastsFlag)
		setLoss(0)
		control.measure(m, min(time.Minute, *lastsFlag/2))

		if want := 2 * len(regions) * (len(regions) - 1); len(lossy) != want || len(control) != want {
			problems.must("%d streams with loss and %d without, want %d", len(lossy), len(control), want)
		}
		for stream, got := range lossy {
			want := control[stream]
			t.Logf("%s: %v; control %v", stream, got, want)
			if got.empty() || want.empty() || got.fps() < 0.9*want.fps() || got.concealed > 0.01*got.samples {
				problems.add("%s: want 90 %% of the control's frames, and under 1 %% of the audio concealed", stream)
			}
			if got.heights < 0.95*720*got.frames {
				problems.add("%s: want 720p", stream)
			}
		}
		return problems
	})
	m.checkRosterStable(started, m.people...)
}

// keepResolution stops Chromium from lowering resolution or frame rate when three encoders share two cores.
const keepResolution = `(() => {
	const setParameters = RTCRtpSender.prototype.setParameters;
	RTCRtpSender.prototype.setParameters = function (parameters) {
		return setParameters.call(this, { ...parameters, degradationPreference: 'maintain-framerate-and-resolution' });
	};
	const cameras = atollLab.connections.flatMap((c) => c.getSenders()).filter((s) => s.track?.kind === 'video');
	return Promise.all(cameras.map((s) => s.setParameters(s.getParameters())));
})()`

// reception sums up what a browser reports about one stream.
type reception struct {
	seconds, bytes, frames, heights, frozen, samples, concealed float64
}

func (r reception) fps() float64 { return r.frames / r.seconds }

func (r reception) empty() bool { return r.frames == 0 && r.samples == 0 }

func (r reception) String() string {
	if r.samples > 0 {
		return fmt.Sprintf("%.2f %% concealed", 100*r.concealed/r.samples)
	}
	return fmt.Sprintf("%.2f fps, mean height %.0f, %.0f kbit/s, %.1f s frozen", r.fps(), r.heights/r.frames, 8*r.bytes/r.seconds/1000, r.frozen)
}

// receptions are by receiver and stream.
type receptions map[string]reception

func (all receptions) measure(m *mesh, d time.Duration) {
	before := m.inbound()
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(min(30*time.Second, time.Until(end)))
		after := m.inbound()
		for stream, b := range after {
			a, r := before[stream], all[stream]
			r.seconds += (b.Timestamp - a.Timestamp) / 1000
			r.bytes += float64(b.BytesReceived - a.BytesReceived)
			r.frames += float64(b.FramesDecoded - a.FramesDecoded)
			r.heights += float64(b.Height * (b.FramesDecoded - a.FramesDecoded))
			r.frozen += b.FreezeSeconds - a.FreezeSeconds
			r.samples += float64(b.Samples - a.Samples)
			r.concealed += float64(b.Concealed - a.Concealed)
			all[stream] = r
		}
		before = after
	}
}

// inbound returns the counters of every stream that anybody has played.
func (m *mesh) inbound() map[string]lab.Inbound {
	all := map[string]lab.Inbound{}
	for k, report := range m.judge(100*ms, m.people) {
		for _, s := range report.Stats[0].Inbound {
			if s.PacketsReceived > 0 && s.FramesDecoded+s.Samples > 0 {
				all[fmt.Sprintf("%v, %s %d", m.people[k], s.Kind, s.SSRC)] = s
			}
		}
	}
	return all
}
