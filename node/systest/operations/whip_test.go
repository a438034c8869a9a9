package operations

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// producer is a participant who receives media and sends none.
type producer struct {
	*participant.Participant
	w *cluster

	mu       sync.Mutex
	key      string
	encoders map[string]string // the last presence of each, by nick
	dominant string
	received reception
}

type reception struct {
	audio  int
	frames map[uint16]bool // by sequence number
	height int
}

var streamKeyPattern = regexp.MustCompile(`"streamKey":"([^"]+)"`)

func (w *cluster) joinAsProducer(at *server, room string) *producer {
	w.T.Helper()
	return w.joinAsProducerAt(at.WebSocket(), room)
}

func (w *cluster) joinAsProducerAt(url, room string) *producer {
	w.T.Helper()
	p := &producer{w: w, encoders: make(map[string]string), received: reception{frames: make(map[uint16]bool)}}
	var err error
	p.Participant, err = participant.Join(w.T.Context(), participant.Config{
		URL: url, Domain: "localhost", Room: room, Name: "Ann", Network: w.sockets(), OnStanza: p.onStanza, OnRTP: p.onRTP, OnBridge: p.onBridge,
	})
	w.must(err)
	w.clients = append(w.clients, &client{Participant: p.Participant})
	time.Sleep(time.Second)
	return p
}

func (p *producer) onStanza(raw []byte, st *stanza.Element) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if message := st.Child("*", "json-message"); message != nil {
		if match := streamKeyPattern.FindStringSubmatch(message.Text); match != nil {
			p.key = match[1]
		}
	}
	if _, nick, _ := strings.Cut(st.Attr("from"), "/"); st.Local == "presence" && strings.Contains(string(raw), "@encoder.localhost") {
		p.encoders[nick] = strings.ReplaceAll(strings.ReplaceAll(string(raw), "&quot;", `"`), "&#34;", `"`)
		if st.Attr("type") == "unavailable" {
			delete(p.encoders, nick)
		}
	}
}

func (p *producer) onRTP(h *rtp.Header, packet []byte, _ time.Time) {
	var parsed rtp.Packet
	if parsed.Unmarshal(packet) != nil || len(parsed.Payload) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch h.PayloadType {
	case 111:
		p.received.audio++
	case 100:
		p.received.frames[h.SequenceNumber], p.received.height = true, 10*int(parsed.Payload[len(parsed.Payload)-1])
	}
}

func (p *producer) onBridge(raw []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if strings.Contains(string(raw), "DominantSpeaker") {
		p.dominant = string(raw)
	}
}

func (p *producer) request(to, payload string) error {
	answer, err := p.Stream().Request(p.w.T.Context(), to, "set", payload)
	if err == nil && answer.Attr("type") == "error" {
		err = fmt.Errorf("refused: %s", answer.Bytes())
	}
	time.Sleep(time.Second)
	return err
}

// streamKey makes a request about the keys, unless action is "", and returns the last key that p was told.
func (p *producer) streamKey(action string) string {
	if action != "" {
		p.w.must(p.request("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="`+action+`"/>`))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.key
}

func (p *producer) administer(item string) error {
	return p.request(p.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#admin"><item `+item+`/></query>`)
}

func (p *producer) configure(field, value string) {
	p.w.must(p.request(p.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x></query>`))
}

// wantEncoders checks how many encoders p sees, and returns the nick of one.
func (p *producer) wantEncoders(n int, inPresence ...string) (nick string) {
	p.w.T.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.encoders) != n {
		p.w.T.Fatalf("got the encoders %q, want %d", p.encoders, n)
	}
	for nick = range p.encoders {
		for _, text := range inPresence {
			if !strings.Contains(p.encoders[nick], text) {
				p.w.T.Errorf("want %s in %s", text, p.encoders[nick])
			}
		}
	}
	return nick
}

// measure returns what arrives in a time, after a second for changes to settle.
func (p *producer) measure(d time.Duration) reception {
	swap := func() reception {
		p.mu.Lock()
		defer p.mu.Unlock()
		last := p.received
		p.received = reception{frames: make(map[uint16]bool)}
		return last
	}
	time.Sleep(time.Second)
	swap()
	time.Sleep(d)
	return swap()
}

func (p *producer) wantMedia(audio bool, height int) {
	p.w.T.Helper()
	got := p.measure(time.Second)
	if audio && got.audio < 45 || !audio && got.audio > 0 || got.height != height || height > 0 && len(got.frames) < 20 {
		p.w.T.Errorf("got %d audio packets and %d frames of height %d, want audio: %v, height %d", got.audio, len(got.frames), got.height, audio, height)
	}
}

func (p *producer) look(height int) {
	p.w.T.Helper()
	p.w.must(p.AwaitMedia(p.w.T.Context()))
	p.w.must(p.RequestVideo(height, nil))
}

func TestEncoderIsSeenAndHeardAtAnotherNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "[team]all%20hands")
		e := w.publish(w.b, "/Team/whip/All%20Hands?name=Studio+%3C1%3E", host.streamKey("create-keys"), encoding{}).want(http.StatusCreated)
		nick := host.wantEncoders(1, "Studio &lt;1", `role="participant"`, `-a0":{"muted":false}`, `-v0":{"muted":false,"videoType":"camera"}`)
		host.look(720)
		host.wantMedia(true, 720)
		host.mu.Lock()
		if !strings.Contains(host.dominant, nick) {
			t.Errorf("the encoder is not the dominant speaker: %s", host.dominant)
		}
		host.mu.Unlock()
		if err := host.request(host.RoomJID()+"/"+nick, `<query xmlns="jabber:iq:version"/>`); err == nil || !strings.Contains(err.Error(), "service-unavailable") {
			t.Errorf("an IQ to the encoder: %v", err)
		}

		w.Network.Connect(e.host, w.b.Host, simnet.Link{Delay: 20 * time.Millisecond, Loss: 0.1})
		if frames := len(host.measure(8 * time.Second).frames); frames < 195 || e.got("TransportLayerNack") == 0 {
			t.Errorf("with loss, %d of 200 frames arrived after %d NACKs", frames, e.got("TransportLayerNack"))
		}
		if e.got("ReceiverReport") == 0 || e.got("TransportLayerCC") > 0 {
			t.Errorf("got %d receiver reports and %d TWCC packets", e.got("ReceiverReport"), e.got("TransportLayerCC"))
		}

		elsewhere := strings.Replace(e.response.Header.Get("Location"), w.b.Addr(), w.c.Addr(), 1)
		if response, body := w.sdp(http.MethodDelete, elsewhere, "", ""); response.StatusCode != http.StatusOK {
			t.Errorf("DELETE at another node: %d %s", response.StatusCode, body)
		}
		time.Sleep(time.Second)
		host.wantEncoders(0)
	})
}

func TestEncoderWithSimulcast(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		near, far := w.joinAsProducer(w.a, "demo"), w.joinAsProducer(w.c, "demo")
		e := w.publish(w.a, "/whip/demo", near.streamKey("create-keys"), encoding{simulcast: true}).want(http.StatusCreated)
		for _, heights := range [][2]int{{720, 180}, {360, 720}} {
			near.look(heights[0])
			far.look(heights[1])
			time.Sleep(3 * time.Second)
			near.wantMedia(true, heights[0])
			far.wantMedia(true, heights[1])
		}
		if e.got("TransportLayerCC") == 0 {
			t.Error("no TWCC feedback")
		}
	})
}

func TestEncoderNeedsTheStreamKey(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.publish(w.a, "/whip/demo", "guess", encoding{}).want(http.StatusUnauthorized)
		host, other := w.joinAsProducer(w.a, "demo"), w.joinAsProducer(w.a, "other")
		w.publish(w.b, "/whip/demo", "", encoding{}).want(http.StatusUnauthorized)
		key := host.streamKey("create-keys")
		w.publish(w.b, "/whip/demo", other.streamKey("create-keys"), encoding{}).want(http.StatusUnauthorized)
		w.publish(w.b, "/whip/demo?name=%00", key, encoding{}).want(http.StatusBadRequest)
		host.wantEncoders(0)

		host.configure("roomsecret", "secret")
		host.configure("membersonly", "true")
		e := w.publish(w.b, "/whip/demo", key, encoding{noAudio: true}).want(http.StatusCreated)
		host.wantEncoders(1, `"videoType":"desktop"`)
		next := host.streamKey("replace-stream-key")
		host.wantEncoders(0)
		if e.isConnected() {
			t.Error("the encoder has outlived its key")
		}
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusUnauthorized)

		e = w.publish(w.b, "/whip/demo", next, encoding{}).want(http.StatusCreated)
		w.wantAdmin(w.c, end+"demo", http.StatusOK, `"removed": 2`)
		time.Sleep(time.Second)
		if e.isConnected() {
			t.Error("the encoder has outlived its meeting")
		}
		w.publish(w.b, "/whip/demo", next, encoding{}).want(http.StatusUnauthorized)
	})
}

func TestEncoderIsModerated(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		e := w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		nick := host.wantEncoders(1)
		jid := host.RoomJID() + "/" + nick
		moderate := func(attributes string) {
			host.Stream().Send(`<message xmlns="jabber:client" to="avmoderation.localhost"><av_moderation ` + attributes + `/></message>`)
			time.Sleep(time.Second)
		}
		host.look(720)
		w.must(host.request(host.RoomJID()+"/focus", `<mute xmlns="http://jitsi.org/jitmeet/audio" jid="`+jid+`">true</mute>`))
		host.wantEncoders(1, `-a0":{"muted":true}`)
		host.wantMedia(false, 720)
		moderate(`mediaType="audio" jidToWhitelist="` + jid + `"`)
		moderate(`mediaType="video" enable="true"`)
		host.wantEncoders(1, `-a0":{"muted":false}`, `-v0":{"muted":true`)
		host.wantMedia(true, 0)
		moderate(`mediaType="video" enable="false"`)
		host.wantMedia(true, 720)

		for _, right := range []string{`role="moderator"`, `affiliation="owner"`} {
			if host.administer(`nick="`+nick+`" `+right) == nil {
				t.Errorf("the encoder was given %s", right)
			}
		}
		w.must(host.administer(`nick="` + nick + `" role="none"`))
		host.wantEncoders(0)
		if e.isConnected() {
			t.Error("the encoder has outlived its kick")
		}
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusUnauthorized)

		key = host.streamKey("")
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		w.must(host.administer(`nick="` + host.wantEncoders(1) + `" affiliation="outcast"`))
		w.publish(w.c, "/whip/demo", key, encoding{}).want(http.StatusForbidden)
	})
}

func TestEncoderStaysAloneUntilAnotherMeetingBegins(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		e := w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		host.Leave()
		time.Sleep(25 * time.Second)
		if !e.isConnected() {
			t.Fatal("the encoder has not stayed")
		}
		next := w.joinAsProducer(w.c, "demo")
		next.wantEncoders(0)
		if e.isConnected() || next.streamKey("") != "" || next.streamKey("create-keys") == key {
			t.Error("the next meeting has the encoder or the key of the last")
		}
	})
}

func TestEncoderReconnectsToAFullRoomAndVanishes(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(_ *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		first := w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusServiceUnavailable)
		first.host.Close()
		time.Sleep(3 * time.Second)
		second := w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		host.wantEncoders(1)
		host.look(720)
		host.wantMedia(true, 720)
		second.host.Close()
		time.Sleep(18 * time.Second)
		host.wantEncoders(0)
	}, "--max-room-size", "2")
}

func TestEncoderIsRedirectedByBindingAndDrain(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "board")
		key := host.streamKey("create-keys")
		redirect := func(at *server) string {
			return w.publish(at, "/whip/Board?name=x", key, encoding{}).want(http.StatusTemporaryRedirect).response.Header.Get("Location")
		}
		if to := redirect(w.c); !regexp.MustCompile(`^http://127\.0\.1\.[12]:8080/whip/Board\?name=x$`).MatchString(to) {
			t.Errorf("from another region to %s", to)
		}
		e := w.publish(w.b, "/whip/board", key, encoding{}).want(http.StatusCreated)
		if result := w.b.Node.Drain(t.Context()); result.Seconds > 5 {
			t.Errorf("the drain waited for the encoder: %+v", result)
		}
		if to := redirect(w.b); to != "http://127.0.1.1:8080/whip/Board?name=x" || e.isConnected() {
			t.Errorf("from a draining node to %s, still connected: %v", to, e.isConnected())
		}
	})
}

func TestEncoderWaitsForADistantMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(_ *testing.T, w *cluster) {
		for _, near := range []*server{w.a, w.b} {
			w.Network.Connect(near.Host, w.c.Host, simnet.Link{Delay: 300 * time.Millisecond})
		}
		time.Sleep(5 * time.Second)
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		w.publish(w.c, "/whip/demo", "guess", encoding{}).want(http.StatusUnauthorized)
		time.Sleep(5 * time.Second)
		w.publish(w.c, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		host.wantEncoders(1)
		host.look(720)
		time.Sleep(2 * time.Second)
		host.wantMedia(true, 720)
	})
}

func TestEncoderNeedsNoLogin(t *testing.T) {
	tier.Sim(t)
	const secret = "0123456789abcdef0123456789abcdef"
	file := testfile.Temp(t, "secret", secret)
	inCluster(t, func(_ *testing.T, w *cluster) {
		token := testtoken.Sign(w.T, testtoken.HS256(secret), map[string]any{"iss": "app", "room": "demo", "exp": time.Now().Add(time.Hour).Unix()})
		host := w.joinAsProducerAt(w.a.WebSocket()+"?token="+token, "demo")
		key := host.streamKey("create-keys")
		w.publish(w.b, "/whip/demo", token, encoding{}).want(http.StatusUnauthorized)
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		host.wantEncoders(1, `role="participant"`)
	}, "--login", fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}}`, file))
}

func TestEncoderIsRefusedByAnEncryptedMeeting(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		host.Leave()
		time.Sleep(time.Second)
		next := w.joinAsProducer(w.a, "other")
		next.Stream().Send(`<presence xmlns="jabber:client" to="demo@conference.localhost/` + next.Endpoint() + `"><x xmlns="http://jabber.org/protocol/muc"/>` +
			`<e2ee xmlns="urn:atoll:e2ee" check="AAAAAAAAAAAAAAAAAAAAAA"/></presence>`)
		time.Sleep(time.Second)
		err := next.request("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="create-keys" room="demo@conference.localhost"/>`)
		if err == nil || !strings.Contains(err.Error(), "encrypted") {
			t.Errorf("asking for a key: %v", err)
		}
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusUnauthorized)
	})
}
