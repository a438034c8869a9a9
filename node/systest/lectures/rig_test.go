package lectures

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"math"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/at-wat/ebml-go"
	"github.com/at-wat/ebml-go/webm"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	delay        = 10 * time.Millisecond
	frame        = 20 * time.Millisecond
	frameSamples = opus.Rate / 50

	// Tones in Hz. Each has whole periods in a frame.
	silent, lecture, question, aside = 0, 400, 1000, 1700
)

// tones are packets that can be repeated for ever.
var tones = sync.OnceValue(func() map[int32][]byte {
	packets := make(map[int32][]byte)
	for _, hertz := range []int32{lecture, question, aside} {
		var encoder opus.Encoder
		pcm := make([]float32, frameSamples)
		for i := range pcm {
			pcm[i] = float32(0.3 * math.Sin(2*math.Pi*float64(hertz)*float64(i)/opus.Rate))
		}
		for range 20 {
			packet, _ := encoder.Encode(pcm) // a failure shows as silence
			packets[hertz] = bytes.Clone(packet)
		}
	}
	return packets
})

// cluster is nodes that each have a store.
type cluster struct {
	*testcluster.Cluster[*node.Node]
	people  []*person
	running sync.WaitGroup
	stored  sync.Map // the IDs of the webhooks recording.stored
}

func inCluster(t *testing.T, nodes int, test func(*testing.T, *cluster)) {
	t.Parallel()
	testcluster.Run(t, delay, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		w := &cluster{Cluster: c}
		listener, err := simnet.Sockets{Host: c.Network.Host("127.0.3.1")}.Listen("tcp", "127.0.3.1:80")
		w.must(err)
		hooks := &http.Server{Handler: http.HandlerFunc(w.takeWebhook)}
		w.running.Go(func() { _ = hooks.Serve(listener) })
		defer func() {
			w.leave()
			_ = hooks.Close()
			w.running.Wait()
		}()
		for range nodes {
			s := w.Add("--domain", "localhost", "--region", "eu", "--join", "127.0.1.1:7946", "--recordings", t.TempDir(), "--webhook-url", "http://127.0.3.1/")
			s.Env = append(s.Env, "ATOLL_WEBHOOK_SECRET=whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 24)))
			s.WriteSecrets(w.Secret)
			s.Start()
		}
		time.Sleep(5 * time.Second)
		test(t, w)
	})
}

func (w *cluster) must(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}

func (w *cluster) takeWebhook(_ http.ResponseWriter, r *http.Request) {
	if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte(`"recording.stored"`)) {
		w.stored.Store(r.Header.Get("Webhook-Id"), true)
	}
}

func (w *cluster) announced() (n int) {
	for range w.stored.Range {
		n++
	}
	return n
}

type person struct {
	*participant.Participant
	w    *cluster
	tone atomic.Int32
	stop context.CancelFunc
}

// join adds somebody who is silent at first.
func (w *cluster) join(at int, room string) *person {
	w.T.Helper()
	ctx, stop := context.WithCancel(w.T.Context())
	joined, err := participant.Join(w.T.Context(), participant.Config{
		URL: w.Machines[at].WebSocket(), Domain: "localhost", Room: room, Name: "Ann", SSRCs: participant.SSRCs{Audio: 1},
		Network: testcluster.ClientNetwork{Host: w.Outside}, IgnoreStaleAcks: true,
	})
	p := &person{Participant: joined, w: w, stop: stop}
	w.must(err)
	w.people = append(w.people, p)
	w.running.Go(func() { p.speak(ctx) })
	return p
}

func (p *person) speak(ctx context.Context) {
	ticker := time.NewTicker(frame)
	defer ticker.Stop()
	packet := rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 111, SSRC: 1}}
	_ = packet.SetExtension(1, []byte{0x80 | 20}) // a valid level
	for ; ctx.Err() == nil; <-ticker.C {
		packet.Timestamp += frameSamples
		if transport, tone := p.Transport(), p.tone.Load(); transport != nil && tone != silent {
			packet.SequenceNumber, packet.Payload = packet.SequenceNumber+1, tones()[tone]
			b, _ := packet.Marshal()
			_ = transport.WriteRTP(b) // it fails while the session connects
		}
	}
}

func (p *person) ask(action string) {
	p.w.T.Helper()
	answer, err := p.Stream().Request(p.w.T.Context(), p.RoomJID()+"/focus", "set",
		`<jibri xmlns="http://jitsi.org/protocol/jibri" action="`+action+`" recording_mode="file"/>`)
	if p.w.must(err); answer.Attr("type") != "result" {
		p.w.T.Fatalf("%s: %s", action, answer.Bytes())
	}
}

func (w *cluster) leave() {
	for _, p := range w.people {
		p.stop()
	}
	testcluster.Together(w.people, (*person).Leave)
	w.people = nil
}

func (w *cluster) list(at int) []admin.Recording {
	w.T.Helper()
	var list admin.Recordings
	_, body := w.Fetch(http.MethodGet, w.Machines[at].AdminURL("/api/v1/recordings"), "")
	w.must(json.Unmarshal([]byte(body), &list))
	return list.Recordings
}

// audio says for how long a file has each tone, and with silent, how long it is.
type audio map[int]time.Duration

// listen decodes all files of a recording, of which the first is the one that a link plays.
func (w *cluster) listen(at int, r admin.Recording) (files []audio) {
	w.T.Helper()
	if r.State != "ready" {
		w.T.Errorf("%s is %s", r.Room, r.State)
	}
	queries := []string{""}
	for _, c := range r.Copies {
		queries = append(queries, "?copy="+c.Tag)
	}
	var seen []string
	for _, query := range queries {
		response, body := w.Fetch(http.MethodGet, w.Machines[at].AdminURL("/api/v1/recordings/"+r.ID+"/video.webm"+query), "")
		if tag := response.Header.Get("ETag"); !slices.Contains(seen, tag) {
			seen, files = append(seen, tag), append(files, w.decode(body))
		}
	}
	return files
}

func (w *cluster) decode(video string) audio {
	w.T.Helper()
	var file struct{ Segment webm.Segment }
	w.must(ebml.Unmarshal(bytes.NewReader([]byte(video)), &file, ebml.WithIgnoreUnknown(true)))
	var decoder opus.Decoder
	heard, pcm := audio{}, make([]float32, opus.MaxSamples)
	for _, cluster := range file.Segment.Cluster {
		for _, block := range cluster.SimpleBlock {
			if block.TrackNumber != 2 {
				continue
			}
			n, err := decoder.Decode(block.Data[0], pcm)
			w.must(err)
			heard[silent] += frame
			for _, hertz := range []int{lecture, question, aside} {
				if amplitude(pcm[:n], hertz) > 0.1 {
					heard[hertz] += frame
				}
			}
		}
	}
	return heard
}

// amplitude is Goertzel's algorithm.
func amplitude(pcm []float32, hertz int) float64 {
	var a, b float64
	k := 2 * math.Cos(2*math.Pi*float64(hertz)/opus.Rate)
	for _, x := range pcm {
		a, b = float64(x)+k*a-b, a
	}
	return 2 * math.Sqrt(a*a+b*b-k*a*b) / float64(len(pcm))
}
