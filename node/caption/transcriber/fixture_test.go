package transcriber

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"maps"
	"math"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	ms = time.Millisecond

	roomJID                  = "r@conference.x"
	ann, bob room.EndpointID = "aaaaaaaa", "bbbbbbbb" // ann moderates
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// word is 200 ms of Opus: a tone with a dip, from which the segmenter learns the noise floor.
var word = sync.OnceValue(func() (packets [][]byte) {
	var encoder opus.Encoder
	for _, gain := range []float64{.3, .3, .3, .3, .003, .003, .3, .3, .3, .3} {
		pcm := make([]float32, 960)
		for i := range pcm {
			pcm[i] = float32(gain * math.Sin(2*math.Pi*float64(i)/96))
		}
		packets = append(packets, slices.Clone(must(encoder.Encode(pcm))))
	}
	return packets
})

// meeting is a conference with real engines and one part. The test's goroutine is its loop.
type meeting struct {
	*Transcriber
	part.Roster
	part.Effects
	part.Links
	t       *testing.T
	began   time.Time
	mailbox chan func(time.Time)

	locals        map[room.EndpointID]*sfu.Participant
	sound         [][]byte      // what speakers repeat
	sent          uint16        // packets
	replay        time.Duration // of ann's speech, which arrives when the slots next open, as in a large room
	away          room.EndpointID
	suspendedAt   time.Time
	isBound       bool
	isLinkDown    bool
	announcements []wire.SpeechServer
	transcript    []caption.Caption
	status        captions.Coverage // as ann was last told

	response          atomic.Int32 // the speech server's status; it hangs at 0
	requests, hanging atomic.Int32
}

// inMeeting runs a test in a room with a speech server, in which captions are off.
func inMeeting(t *testing.T, test func(*meeting)) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		m := &meeting{
			t: t, began: now, mailbox: make(chan func(time.Time), 64), locals: map[room.EndpointID]*sfu.Participant{},
			sound: word(),
		}
		network := simnet.New(1)
		defer network.Close()
		host := network.Host("192.0.2.1")
		l, server := must(host.Listen("tcp", ":80")), &http.Server{Handler: m}
		go func() { _ = server.Serve(l) }()
		defer func() { _ = server.Close() }()
		service := speech.New(speech.Config{
			Log:  slog.New(slog.DiscardHandler),
			Dial: func(context.Context, string, string) (net.Conn, error) { return host.Dial("tcp", "192.0.2.1:80") },
		})
		defer service.Close()
		r := &part.Room{
			JID: roomJID, MUC: muc.New(muc.Config{JID: roomJID, Domain: "x"}), SFU: sfu.NewRoom(sfu.Config{}),
			Replica: room.NewReplica(room.Config{Self: "peer", Room: roomJID, Incarnation: 1}), // whoever is not in locals is thus at "peer"
			Effects: m, Roster: m, Peers: part.Peers{Links: m, Holders: []identity.Name{"peer"}},
			Post: func(f func(time.Time)) { m.mailbox <- f }, Contain: func() {}, Receivers: map[room.EndpointID]func(room.Kind, []sfu.Mapping){},
		}
		m.Transcriber = New(r, Config{
			Domain: "x", Speech: service, Feed: caption.NewFeed(r, func(c caption.Caption) { m.transcript = append(m.transcript, c) }),
			IsBound: func() bool { return m.isBound }, SuspendedAt: func(room.EndpointID) time.Time { return m.suspendedAt },
		})
		defer m.Abandon()
		m.setServer(speech.Server{})
		m.response.Store(http.StatusOK)
		r.Replica.Create(now, "meeting")
		join := stanza.New(stanza.Client, "presence", "to", roomJID+"/"+string(ann)).With(stanza.New("http://jabber.org/protocol/muc", "x"))
		m.ApplyMUC(now, r.MUC.Handle(now, string(ann)+"@x/web", join))
		test(m)
	})
}

func (m *meeting) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	language := r.FormValue("language")
	_, _ = io.Copy(io.Discard, r.Body)
	m.requests.Add(1)
	if status := m.response.Load(); status != 0 {
		w.WriteHeader(int(status))
		_, _ = fmt.Fprintf(w, `{"text":"in %s"}`, language)
		return
	}
	m.hanging.Add(1)
	<-r.Context().Done()
	m.hanging.Add(-1)
}

func (m *meeting) IsLocal(id room.EndpointID) bool   { return m.locals[id] != nil }
func (m *meeting) Locals() iter.Seq[room.EndpointID] { return maps.Keys(m.locals) }
func (m *meeting) IsAway(id room.EndpointID) bool    { return id == m.away }

func (m *meeting) Send(_ identity.Name, f wire.Frame) bool {
	if a, ok := f.(wire.SpeechServer); ok && !m.isLinkDown {
		m.announcements = append(m.announcements, a)
	}
	return !m.isLinkDown
}

func (m *meeting) ApplyMUC(_ time.Time, effects []muc.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case muc.Write:
			m.write(e.Fields...)
		case muc.Deliver:
			var status struct {
				captions.Coverage
				Type string
			}
			message := must(stanza.Parse(e.Stanza, stanza.Limits{})).Child("*", "json-message")
			if message != nil && json.Unmarshal([]byte(message.Text), &status) == nil && status.Type == "captions" {
				m.status = status.Coverage
			}
		}
	}
}

func (m *meeting) ApplySFU(now time.Time, effects []sfu.Effect) {
	for _, e := range effects {
		if e, ok := e.(sfu.AudioMap); ok && m.Receivers[e.To] != nil {
			m.Receivers[e.To](room.Audio, e.Mapped)
			m.Receivers[e.To](room.Video, nil)
		}
	}
	m.SFU.Open(now)
	for ; m.replay > 0; m.replay -= 20 * ms {
		m.speak(now.Sub(m.began)-m.replay, ann)
	}
}

func (m *meeting) setServer(s speech.Server) {
	s.URL, s.Requests = "http://localhost/", 1
	m.cfg.Speech.Set(s)
}

func (m *meeting) write(writes ...room.Write) {
	now := time.Now()
	must(m.Replica.Write(now, writes))
	m.ApplyMUC(now, m.MUC.SetState(now, m.Replica.Values()))
	m.StateVersion++
	m.StateChanged(now, nil)
}

// start switches captions on, after some participants have joined.
func (m *meeting) start(ids ...room.EndpointID) {
	for _, id := range ids {
		m.put(id, "")
	}
	m.write(captions.Field.Set(captions.Switch{On: true, Since: time.Now().UnixMilli(), Language: "fr"}))
	m.Tick(time.Now())
}

// put adds or changes a local participant with a microphone and a camera. Its name is the first letter of its ID.
func (m *meeting) put(id room.EndpointID, presence string) {
	now := time.Now()
	sources := []room.Source{
		{Name: room.SourceName(id + "-a0"), Encodings: []room.Encoding{{SSRC: 1}}},
		{Name: room.SourceName(id + "-v0"), Encodings: []room.Encoding{{SSRC: 2}}},
	}
	presence += `<nick xmlns="http://jabber.org/protocol/nick">` + string(id[:1]) + `</nick>`
	m.Replica.Put(now, room.Occupant{Endpoint: id, JID: string(id) + "@x/web", Presence: []byte(presence), Sources: sources})
	if m.locals[id] == nil {
		m.locals[id] = m.SFU.JoinLocal(now, id, new(egress))
		m.ApplySFU(now, m.SFU.SetSources(now, id, sources))
	}
}

func (m *meeting) leave(id room.EndpointID) {
	delete(m.locals, id)
	m.Replica.Remove(time.Now(), room.Removal{Endpoint: id})
	m.ApplySFU(time.Now(), m.SFU.Leave(time.Now(), id))
}

// run runs the loop for a time, in which some participants speak.
func (m *meeting) run(d time.Duration, speakers ...room.EndpointID) {
	m.Tick(time.Now())
	for range d / (20 * ms) {
		synctest.Wait()
		m.speak(time.Since(m.began), speakers...)
		time.Sleep(20 * ms)
		m.deliver()
		m.Tick(time.Now())
	}
	m.deliver()
}

func (m *meeting) deliver() {
	for synctest.Wait(); len(m.mailbox) > 0; synctest.Wait() {
		(<-m.mailbox)(time.Now())
	}
}

func (m *meeting) speak(capturedAt time.Duration, speakers ...room.EndpointID) {
	header := rtp.Header{Version: 2, PayloadType: 111, SSRC: 1, SequenceNumber: m.sent, Timestamp: uint32(capturedAt / ms * 48)}
	for _, id := range speakers {
		m.locals[id].RTP(must(rtp.Packet{Header: header, Payload: m.sound[int(header.SequenceNumber)%len(m.sound)]}.Marshal()), time.Now())
		m.locals[id].Flush()
		m.sent = header.SequenceNumber + 1
	}
}

func (m *meeting) check(what string, got, want any) {
	m.t.Helper()
	if !cmp.Equal(got, want) {
		m.t.Errorf("%s at %v: got %+v, want %+v", what, time.Since(m.began), got, want)
	}
}

func (m *meeting) wantSpeakers(want int64) {
	m.t.Helper()
	synctest.Wait()
	m.check("speakers", m.cfg.Speech.Speakers.Load(), want)
}

// wantCaptions takes the captions so far. Their times are rounded to words.
func (m *meeting) wantCaptions(want ...string) {
	m.t.Helper()
	var got []string
	for _, c := range m.transcript {
		line := fmt.Sprintf("%s %v-%v: %s", c.Name, c.Start.Sub(m.began).Round(200*ms), c.End.Sub(m.began).Round(200*ms), c.Text)
		if c.Interim {
			line += " (interim)"
		}
		got = append(got, line)
	}
	m.transcript = nil
	m.check("captions", got, want)
}
