package transcription

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// result is a caption as Jitsi's clients read it.
type result struct {
	Type, Event, Language string
	ID                    string `json:"message_id"`
	IsInterim             bool   `json:"is_interim"`
	Timestamp, Duration   int64
	Participant           struct{ ID, Name string }
	Transcript            []struct{ Text string }
	Gap                   bool

	at time.Time
}

func (r result) text() string { return r.Transcript[0].Text }

// status is the module's message.
type status struct {
	On, Available bool
	Omissions     []struct {
		Reason string
		Who    []struct{ Name string }
	}
}

// omitted returns lines such as "no-server Bob".
func (s status) omitted() string {
	var all []string
	for _, o := range s.Omissions {
		for _, who := range o.Who {
			all = append(all, o.Reason+" "+who.Name)
		}
	}
	return strings.Join(all, "\n")
}

// voice sends what it is given to say, and otherwise its background.
type voice struct {
	mu         sync.Mutex
	pending    []sound
	background []sound // nil sends nothing, as a muted microphone does
}

// utter returns when the sounds will have ended.
func (v *voice) utter(sounds []sound) time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pending = append(v.pending, sounds...)
	return time.Now().Add(time.Duration(len(v.pending)) * frame)
}

// say waits until the last tone of a sentence has ended.
func (v *voice) say(text string) {
	time.Sleep(time.Until(v.utter(sentence(text))) - (wordFrames-toneFrames)*frame)
}

func (v *voice) setBackground(sounds []sound) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.background = sounds
}

func (v *voice) next(n int) (s sound) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.pending) > 0 {
		s, v.pending = v.pending[0], v.pending[1:]
	} else if v.background != nil {
		s = v.background[n%len(v.background)]
	}
	return s
}

// send catches up after a stall, as a sound card's buffer does.
func (v *voice) send(ctx context.Context, write func(*rtp.Packet, sound)) {
	packet := rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 111, SSRC: 1}}
	for n, began := 0, time.Now(); ctx.Err() == nil; n++ {
		packet.Timestamp += frameSamples
		if s := v.next(n); s.payload != nil {
			packet.SequenceNumber, packet.Payload = packet.SequenceNumber+1, s.payload
			write(&packet, s)
		}
		time.Sleep(time.Until(began.Add(time.Duration(n+1) * frame)))
	}
}

type person struct {
	*participant.Participant
	voice
	t    *testing.T
	name string
	stop func()

	seenMu    sync.Mutex
	results   []result
	status    status
	toldAt    time.Time // that captions are on
	offeredAt time.Time // media, for the first time
	metadata  string
	broadcast string
	packets   int
	audioAt   time.Time     // of the last packet
	audioGap  time.Duration // the longest
	resumedAt time.Time     // the end of that gap
}

// enter joins a room. The microphone is open in a quiet room.
func enter(t *testing.T, cfg participant.Config) (*person, error) {
	p := &person{t: t, name: cfg.Name, voice: voice{background: quiet()}}
	cfg.SSRCs, cfg.IgnoreStaleAcks, cfg.FollowMoves = participant.SSRCs{Audio: 1}, true, true
	cfg.OnBridge, cfg.OnStanza, cfg.OnRTP, cfg.OnChannel = p.onBridge, p.onStanza, p.onRTP, func() {}
	var err error
	if p.Participant, err = participant.Join(t.Context(), cfg); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { p.send(ctx, p.write) })
	p.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		p.Leave()
	})
	return p, nil
}

func (p *person) write(packet *rtp.Packet, s sound) {
	if transport := p.Transport(); transport != nil {
		_ = packet.SetExtension(1, []byte{s.level})
		b, _ := packet.Marshal()
		_ = transport.WriteRTP(b) // it fails while the session connects
	}
}

func (p *person) seen(f func()) {
	p.seenMu.Lock()
	defer p.seenMu.Unlock()
	f()
}

func (p *person) onRTP(_ *rtp.Header, _ []byte, at time.Time) {
	p.seen(func() {
		if gap := at.Sub(p.audioAt); p.packets > 0 && gap > p.audioGap {
			p.audioGap, p.resumedAt = gap, at
		}
		p.packets, p.audioAt = p.packets+1, at
	})
}

func (p *person) onBridge(raw []byte) {
	var m struct {
		From    string
		Payload result `json:"msgPayload"`
	}
	if json.Unmarshal(raw, &m) == nil && m.From == "transcriber" {
		m.Payload.at = time.Now()
		p.seen(func() { p.results = append(p.results, m.Payload) })
	}
}

func (p *person) onStanza(_ []byte, st *stanza.Element) {
	p.seen(func() {
		if st.Child("urn:xmpp:jingle:1", "jingle") != nil && p.offeredAt.IsZero() {
			p.offeredAt = time.Now()
		}
		switch e := st.Child("http://jitsi.org/jitmeet", "json-message"); {
		case e == nil:
		case st.Attr("from") == "metadata.localhost":
			p.metadata = e.Text
		case st.Attr("from") == "broadcast.localhost":
			p.broadcast = e.Text
		case st.Attr("from") == "captions.localhost":
			p.status = status{}
			if _ = json.Unmarshal([]byte(e.Text), &p.status); p.status.On && p.toldAt.IsZero() {
				p.toldAt = time.Now()
			}
		}
	})
}

func (p *person) told() (s status) {
	p.seen(func() { s = p.status })
	return s
}

// take returns the captions since the last call.
func (p *person) take() (all []result) {
	p.seen(func() { all, p.results = p.results, nil })
	return all
}

// transcript returns the final texts of one speaker.
func transcript(all []result, speaker string) string {
	var texts []string
	for _, r := range finals(all) {
		if r.Participant.Name == speaker && r.text() != "" {
			texts = append(texts, r.text())
		}
	}
	return strings.Join(texts, " ")
}

func finals(all []result) []result {
	return slices.DeleteFunc(slices.Clone(all), func(r result) bool { return r.IsInterim })
}

// wantRead checks the transcript since the last call, by pairs of speaker and text.
func (p *person) wantRead(pairs ...string) []result {
	p.t.Helper()
	all := p.take()
	for pair := range slices.Chunk(pairs, 2) {
		if got := transcript(all, pair[0]); got != pair[1] {
			p.t.Errorf("%s reads that %s has said %q, want %q", p.name, pair[0], got, pair[1])
		}
	}
	if len(pairs) == 0 && len(all) > 0 {
		p.t.Errorf("%s reads %+v", p.name, all)
	}
	return all
}

func (p *person) wantTold(on bool, omitted string) {
	p.t.Helper()
	if s := p.told(); s.On != on || s.omitted() != omitted {
		p.t.Errorf("%s is told %+v, want on: %t and the omissions %q", p.name, s, on, omitted)
	}
}

// request returns the answer to an IQ if that is an error.
func (p *person) request(to, payload string) (refusal string) {
	p.t.Helper()
	answer, err := p.Stream().Request(p.t.Context(), to, "set", payload)
	if err != nil {
		p.t.Fatal(err)
	}
	if answer.Attr("type") == "result" {
		return ""
	}
	return string(answer.Bytes())
}

func (p *person) try(action string, attributes ...string) (refusal string) {
	p.t.Helper()
	return p.request("captions.localhost", `<captions xmlns="urn:atoll:captions" action="`+action+`" `+strings.Join(attributes, " ")+`/>`)
}

// do returns when everybody has been told, and a participant who is alone has media.
func (p *person) do(action string, attributes ...string) {
	p.t.Helper()
	if refusal := p.try(action, attributes...); refusal != "" {
		p.t.Fatalf("%s: %s", action, refusal)
	}
	time.Sleep(time.Second)
}

// announce replaces the presence.
func (p *person) announce(children string) {
	p.Stream().Send(`<presence xmlns="jabber:client" to="` + p.RoomJID() + "/" + p.Endpoint() + `">` +
		`<nick xmlns="http://jabber.org/protocol/nick">` + p.name + `</nick>` + children + `</presence>`)
	time.Sleep(300 * time.Millisecond)
}

func (p *person) message(to, payload string) {
	p.Stream().Send(`<message xmlns="jabber:client" to="` + to + `">` + payload + `</message>`)
	time.Sleep(time.Second)
}
