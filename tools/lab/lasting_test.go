//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestLastingMeeting has two participants meet at two of three nodes that are linked by IPv6, with video that saturates
// their encoders, one VP8 and one AV1. A listener is at the third node. Video and audio must be as good at the end as
// at the start, also once the paths between the nodes have an MTU of 1280.
func TestLastingMeeting(t *testing.T) {
	const room, limit = "lasting", 7
	m := newMesh(t, lab.Mesh())
	m.cluster.IPv6 = true
	for _, region := range []string{"eu", "us", "ap"} {
		if _, err := m.cluster.Start(region); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	camera := lab.Media{Format: picture.Format{Width: 1280, Height: 720, FPS: 15, Noise: true}}
	for k, region := range []string{"eu", "us"} {
		v := m.visitor(uint8(k+1), region, camera)
		m.enter(v, m.cluster.Member(region), room, fmt.Sprintf("config.videoQuality.codecPreferenceOrder=[%%22%s%%22]", []string{"VP8", "AV1"}[k]))
	}
	m.awaitVideo(m.people...)
	l, err := m.listen("ap", room, "")
	if err != nil {
		t.Fatal(err)
	}
	defer l.leave()
	for _, v := range m.people {
		if err := v.page.Eval(request720p, nil); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(20 * time.Second) // senders ramp up

	var first, last qualities
	started := time.Now()
	m.measureSome(15*time.Second, m.people, m.noWorseThan(&first, nil, limit))
	since, before := time.Now(), l.received.Load()
	time.Sleep(time.Until(started.Add(*lastsFlag)))
	m.measureSome(15*time.Second, m.people, m.noWorseThan(&last, first, limit))
	heard, sent := l.received.Load()-before, time.Since(since).Seconds()*50*float64(len(m.people))
	t.Logf("the listener heard %d packets in %.0f s", heard, time.Since(since).Seconds())
	if float64(heard) < 0.95*sent {
		t.Errorf("the listener heard %d packets of about %.0f", heard, sent)
	}

	for _, link := range [][2]string{{"eu", "us"}, {"eu", "ap"}, {"us", "ap"}} {
		if err := m.lab.ChangeBoth(link[0], link[1], func(i *wan.Impairment) { i.MTU = 1280 }); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(5 * time.Second)
	m.measureSome(6*time.Second, m.people, m.noWorseThan(&last, first, limit))
}

// request720p makes a page request 720p of everybody, however small its tiles are.
const request720p = `(() => {
	atollLab.outgoing = (text) => text.startsWith('{"colibriClass":"ReceiverVideoConstraints"')
		? JSON.stringify({ ...JSON.parse(text), constraints: {}, defaultConstraints: { maxHeight: 720 } }) : text;
	const channel = atollLab.sockets.find((s) => s.url.includes('/colibri-ws/') && s.readyState === 1);
	channel.send(JSON.stringify({ colibriClass: 'ReceiverVideoConstraints', lastN: -1 }));
})()`

// quality is what one participant receives of another.
type quality struct {
	fps       float64
	height    int
	bitrate   float64 // of the video, in bit/s
	concealed float64 // share of the audio samples
}

// qualities are keyed by receiver and sender.
type qualities map[[2]uint8]quality

// noWorseThan checks the meeting's media, and that it is no worse than before.
func (m *mesh) noWorseThan(now *qualities, before qualities, fps float64) verdict {
	meet := m.checkMeeting(m.people, fps)
	return func(reports []lab.Report) problemList {
		problems := meet(reports)
		*now = qualities{}
		for k, self := range m.people {
			first, last := reports[k].Stats[0].Inbound, reports[k].Stats[len(reports[k].Stats)-1].Inbound
			for _, v := range reports[k].Remote() {
				of := labelled(v.Label, m.people)
				if of == 0 {
					continue
				}
				q := quality{fps: v.FPS(), height: v.Last.Height, concealed: 1}
				voice := slices.IndexFunc(reports[k].Audios, func(s lab.Audio) bool { return s.Remote && labelled(s.Label, m.people) == of })
				for i := range min(len(first), len(last)) {
					a, b := first[i], last[i]
					switch seconds := (b.Timestamp - a.Timestamp) / 1000; {
					case a.SSRC != b.SSRC || seconds <= 0:
					case b.Kind == "video" && b.Track == v.Track:
						q.bitrate = 8 * float64(b.BytesReceived-a.BytesReceived) / seconds
					case b.Kind == "audio" && voice >= 0 && b.Track == reports[k].Audios[voice].Track && b.Samples > a.Samples:
						q.concealed = float64(b.Concealed-a.Concealed) / float64(b.Samples-a.Samples)
					}
				}
				pair := [2]uint8{self.number, of}
				(*now)[pair] = q
				m.Logf("%v gets %s: %.0f fps, %dp, %.0f kbit/s, %.1f %% of the audio concealed", self, name(of), q.fps, q.height, q.bitrate/1000, 100*q.concealed)
				if q.concealed > maxControlConcealed {
					problems.add("%v gets %s with %.1f %% of the audio concealed", self, name(of), 100*q.concealed)
				}
				if then, ok := before[pair]; ok && (q.fps < 0.8*then.fps || q.concealed > then.concealed+0.02) {
					problems.add("%v gets %s with %+v, in the beginning it was %+v", self, name(of), q, then)
				}
			}
		}
		return problems
	}
}
