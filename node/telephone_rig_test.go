package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	dialDelay    = 10 * time.Millisecond // between any two hosts
	callerNumber = "+493055501234"

	callerHertz, hostHertz = 400, 1000
	// promptStep tells the prompts apart: the nth is half a second of the constant n times this, which no tone has.
	promptStep = 1000
)

// dialWorld is two nodes in virtual time. Hosts join at the first, in the region eu, and calls arrive at the second, in the region us.
type dialWorld struct {
	*testcluster.Cluster[*Node]
	ctx     context.Context
	running sync.WaitGroup
	room    string
	hosts   []*host

	mu  sync.Mutex
	log bytes.Buffer
}

func dialIn(t *testing.T, test func(*dialWorld), flags ...string) {
	t.Parallel()
	prompts := t.TempDir()
	for i, p := range menu.Prompts {
		wav := "RIFF\xff\xff\xff\xffWAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x80\x3e\x00\x00\x02\x00\x10\x00data\xff\xff\xff\xff"
		samples := bytes.Repeat(binary.LittleEndian.AppendUint16(nil, uint16((i+1)*promptStep)), 4000)
		if err := os.WriteFile(filepath.Join(prompts, string(p)+".wav"), append([]byte(wav), samples...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	testcluster.Run(t, dialDelay, StartOn, func(t *testing.T, c *testcluster.Cluster[*Node]) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &dialWorld{Cluster: c, ctx: ctx, room: "standup"}
		defer func() {
			cancel()
			w.running.Wait()
			for _, h := range w.hosts {
				h.Abort()
			}
			for _, m := range w.Machines {
				m.PowerOff()
			}
			if t.Failed() {
				t.Log(w.logged())
			}
		}()
		for _, own := range [][]string{{"--region", "eu"}, {"--region", "us", "--sip-prompts", prompts}} {
			m := w.Add(slices.Concat([]string{"--domain", "localhost", "--join", "127.0.1.1:7946"}, own, flags)...)
			m.Log = w
			m.Start("--sip", m.Addr()+":5060")
		}
		time.Sleep(3 * time.Second)
		test(w)
		seen := w.logged()
		for _, h := range w.hosts {
			seen += strings.Join(h.received(""), "")
		}
		if strings.Contains(seen, callerNumber[len(callerNumber)-8:]) {
			t.Error("the caller's number is in a log or a stanza")
		}
	})
}

func (w *dialWorld) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(line)
}

func (w *dialWorld) logged() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.String()
}

func (w *dialWorld) pin() string {
	return w.Machines[0].Node.telephone().PINs.Of(time.Now(), w.room) + "#"
}

// every calls f at an interval, with the number of the call, until it returns false or the test ends.
func (w *dialWorld) every(interval time.Duration, f func(n int) bool) {
	w.running.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for n := 0; f(n); n++ {
			select {
			case <-ticker.C:
			case <-w.ctx.Done():
				return
			}
		}
	})
}

// pulse returns the nth frame of a tone that is four times as loud in the first tenth of each second.
func pulse(n, hertz, rate int) []float32 {
	pcm, loudness := make([]float32, rate/50), 0.1
	if n%50 < 5 {
		loudness = 0.4
	}
	for i := range pcm {
		pcm[i] = float32(loudness * math.Sin(2*math.Pi*float64(hertz*i)/float64(rate)))
	}
	return pcm
}

// strength returns the amplitude of a frequency in a frame.
func strength[T int16 | float32](frame []T, hertz int) float64 {
	k := 2 * math.Cos(2*math.Pi*float64(hertz)/float64(50*len(frame)))
	var a, b float64
	for _, x := range frame {
		a, b = float64(x)+k*a-b, a
	}
	return 2 * math.Sqrt(max(a*a+b*b-k*a*b, 0)) / float64(len(frame))
}

// heardFrame is 20 ms that a caller or a host has received, with the amplitudes of both tones.
type heardFrame struct {
	at           time.Time
	caller, host float64
}

// ear keeps what somebody has heard, and when its own pulses began.
type ear struct {
	mu     sync.Mutex
	frames []heardFrame
	pulses []time.Time
}

func (e *ear) notePulse(n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if n%50 == 0 {
		e.pulses = append(e.pulses, time.Now())
	}
}

func (e *ear) since(t time.Time) []heardFrame {
	e.mu.Lock()
	defer e.mu.Unlock()
	first, _ := slices.BinarySearchFunc(e.frames, t, func(f heardFrame, t time.Time) int { return f.at.Compare(t) })
	return slices.Clone(e.frames[first:])
}

func hasCaller(f heardFrame) bool { return f.caller > 0.02 }
func hasHost(f heardFrame) bool   { return f.host > 0.02 }

// telephone is a [phone.Line] that plays a tone.
type telephone struct {
	ear
	w       *dialWorld
	audio   chan sip.Frame
	digits  chan byte
	done    chan struct{}
	hangUp  func()
	level   int
	prompts []menu.Prompt
	held    bool
	lost    uint64
}

// line is how a call differs from the usual one.
type line struct {
	phone.Call
	frameTime time.Duration
	isLost    func() bool
}

func (w *dialWorld) call(options ...func(*line)) *telephone {
	p := &telephone{w: w, audio: make(chan sip.Frame, 10), digits: make(chan byte, 64), done: make(chan struct{})}
	p.hangUp = sync.OnceFunc(func() { close(p.done) })
	l := line{phone.Call{Line: p, SampleRate: 8000, Trunk: "pbx", Language: "en", Number: callerNumber}, sip.FrameDuration, func() bool { return false }}
	for _, apply := range options {
		apply(&l)
	}
	context.AfterFunc(w.ctx, p.hangUp)
	w.running.Go(func() {
		defer p.hangUp()
		w.Machines[1].Node.telephone().Calls.Serve(l.Call)
	})
	w.every(l.frameTime, func(n int) bool {
		p.notePulse(n)
		if l.isLost() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.lost++
			return true
		}
		frame := sip.Frame{Index: int64(n)}
		for i, x := range pulse(n, callerHertz, l.SampleRate) {
			frame.Samples[i] = int16(x * math.MaxInt16)
		}
		select {
		case p.audio <- frame:
			return true
		case <-p.done:
			return false
		}
	})
	time.Sleep(time.Second)
	return p
}

// enter returns a caller who has heard that it is in the meeting.
func (w *dialWorld) enter(options ...func(*line)) *telephone {
	w.T.Helper()
	p := w.call(options...).press(w.pin())
	p.expect(menu.Welcome, menu.Joined)
	return p
}

func (p *telephone) Audio() <-chan sip.Frame { return p.audio }
func (p *telephone) Digits() <-chan byte     { return p.digits }
func (p *telephone) Done() <-chan struct{}   { return p.done }
func (p *telephone) Err() error              { return nil }

func (p *telephone) OnHold() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held
}

func (p *telephone) hold(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held = on
}

func (p *telephone) Stats() sip.Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return sip.Stats{Lost: p.lost}
}

func (p *telephone) Send(pcm []int16) {
	p.mu.Lock()
	defer p.mu.Unlock()
	sum := 0.0
	for _, x := range pcm {
		sum += float64(x)
	}
	f := heardFrame{at: time.Now()}
	level := int(math.Round(sum / float64(len(pcm)) / promptStep))
	if level == p.level { // the edge of a prompt has all frequencies
		f.caller, f.host = strength(pcm, callerHertz)/math.MaxInt16, strength(pcm, hostHertz)/math.MaxInt16
	}
	if level == p.level && level > 0 && (len(p.prompts) == 0 || p.prompts[len(p.prompts)-1] != menu.Prompts[level-1]) {
		p.prompts = append(p.prompts, menu.Prompts[level-1])
	}
	if level != p.level && len(p.frames) > 0 {
		p.frames[len(p.frames)-1].caller, p.frames[len(p.frames)-1].host = 0, 0
	}
	p.level, p.frames = level, append(p.frames, f)
}

func (p *telephone) press(keys string) *telephone {
	for _, key := range []byte(keys) {
		p.digits <- key
	}
	return p
}

// expect waits for the prompts that are due, and checks those since its last call.
func (p *telephone) expect(want ...menu.Prompt) {
	p.w.T.Helper()
	time.Sleep(time.Second + time.Duration(len(want))*900*time.Millisecond)
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.prompts, want) {
		p.w.T.Fatalf("the caller has heard %q, want %q", p.prompts, want)
	}
	p.prompts = nil
}

// expectEnd is expect for the last prompts.
func (p *telephone) expectEnd(want ...menu.Prompt) {
	p.w.T.Helper()
	p.expect(want...)
	select {
	case <-p.done:
	default:
		p.w.T.Fatal("the call goes on")
	}
}

// host is a participant that plays a tone whenever it has media.
type host struct {
	*participant.Participant
	ear
	w        *dialWorld
	decoders map[uint32]*opus.Decoder
	stanzas  []string
}

var hostPackets = sync.OnceValue(func() (packets [][]byte) {
	var e opus.Encoder
	for n := range 100 {
		packet, _ := e.Encode(pulse(n, hostHertz, opus.Rate))
		packets = append(packets, bytes.Clone(packet))
	}
	return packets[50:]
})

func (w *dialWorld) join(frameTime time.Duration, options ...func(*participant.Config)) *host {
	w.T.Helper()
	h := &host{w: w, decoders: make(map[uint32]*opus.Decoder)}
	cfg := participant.Config{
		URL: w.Machines[0].WebSocket(), Domain: "localhost", Room: w.room, Name: "Ann", SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}},
		Network: testcluster.ClientNetwork{Host: w.Network.Host(fmt.Sprint("127.0.2.", len(w.hosts)+1))}, OnRTP: h.onRTP,
		OnStanza: func(raw []byte, _ *stanza.Element) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.stanzas = append(h.stanzas, string(raw))
		},
	}
	for _, apply := range options {
		apply(&cfg)
	}
	var err error
	if h.Participant, err = participant.Join(w.ctx, cfg); err != nil {
		w.T.Fatal(err)
	}
	w.hosts = append(w.hosts, h)
	w.every(frameTime, func(n int) bool {
		h.notePulse(n)
		select {
		case <-h.Connected():
			header := rtp.Header{Version: 2, PayloadType: 111, SequenceNumber: uint16(n), Timestamp: uint32(n * 960), SSRC: 1}
			_ = header.SetExtension(1, []byte{20})
			packet, _ := (&rtp.Packet{Header: header, Payload: hostPackets()[n%50]}).Marshal()
			if transport := h.Transport(); transport != nil {
				_ = transport.WriteRTP(packet) // the caller notices
			}
		default:
		}
		return true
	})
	return h
}

func (w *dialWorld) host(options ...func(*participant.Config)) *host {
	w.T.Helper()
	return w.join(sip.FrameDuration, options...)
}

func (h *host) onRTP(header *rtp.Header, packet []byte, at time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var p rtp.Packet
	if header.PayloadType != 111 || p.Unmarshal(packet) != nil || len(p.Payload) == 0 {
		return
	}
	if h.decoders[header.SSRC] == nil {
		h.decoders[header.SSRC] = new(opus.Decoder)
	}
	var pcm [opus.Rate / 50]float32
	if _, err := h.decoders[header.SSRC].Decode(p.Payload, pcm[:]); err != nil {
		h.w.T.Error(err)
	}
	h.frames = append(h.frames, heardFrame{at, strength(pcm[:], callerHertz), strength(pcm[:], hostHertz)})
}

// received returns the stanzas that contain all the texts.
func (h *host) received(texts ...string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.stanzas), func(s string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(s, text) })
	})
}

// seenCaller is the latest presence of a caller.
type seenCaller struct{ jid, nick, presence string }

// sees returns the latest presence of a caller in the room ("conference") or in the lobby ("lobby").
func (h *host) sees(where string) seenCaller {
	h.w.T.Helper()
	all := h.received("<presence", "@"+where+".localhost/", "@caller.localhost")
	if len(all) == 0 {
		h.w.T.Fatalf("no presence of a caller from the %s", where)
	}
	last := all[len(all)-1]
	before, after, _ := strings.Cut(last, "@caller.localhost/")
	return seenCaller{before[strings.LastIndexAny(before, `"'`)+1:] + "@caller.localhost", after[:8], last}
}

func (h *host) request(to, kind, payload string) string {
	h.w.T.Helper()
	reply, err := h.Stream().Request(h.w.ctx, to, kind, payload)
	if err != nil {
		h.w.T.Fatalf("%s: %v", payload, err)
	}
	if reply.Attr("type") == "error" {
		h.w.T.Fatalf("%s: %s", payload, reply.Bytes())
	}
	return string(reply.Bytes())
}

func (h *host) administer(item string) {
	h.w.T.Helper()
	h.request(h.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#admin">`+item+`</query>`)
}

func (h *host) configure(field, value string) {
	h.w.T.Helper()
	h.request(h.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x></query>`)
}

func (h *host) record(action string) {
	h.w.T.Helper()
	h.request(h.RoomJID()+"/focus", "set", `<jibri xmlns="http://jitsi.org/protocol/jibri" recording_mode="file" action="`+action+`"/>`)
}

func (h *host) message(to, payload string) {
	h.Stream().Send(`<message xmlns="jabber:client" to="` + to + `">` + payload + `</message>`)
}

// expectAudio checks for half a second whether the caller hears the host, and the host the caller.
func (h *host) expectAudio(p *telephone, callerHears, hostHears bool) {
	h.w.T.Helper()
	start := time.Now()
	time.Sleep(time.Second / 2)
	if got := slices.ContainsFunc(p.since(start), hasHost); got != callerHears {
		h.w.T.Fatalf("the caller hears the host: %v, want %v", got, callerHears)
	}
	if got := slices.ContainsFunc(h.since(start), hasCaller); got != hostHears {
		h.w.T.Fatalf("the host hears the caller: %v, want %v", got, hostHears)
	}
}

// expectNoAudioEver fails if the caller has heard the meeting, or the meeting the caller.
func (h *host) expectNoAudioEver(p *telephone) {
	h.w.T.Helper()
	if slices.ContainsFunc(p.since(time.Time{}), hasHost) || slices.ContainsFunc(h.since(time.Time{}), hasCaller) {
		h.w.T.Fatal("audio has passed between the meeting and a caller outside it")
	}
}
