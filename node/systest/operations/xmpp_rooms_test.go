package operations

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// page is a participant with the protocol of the web client, and all that it has received.
type page struct {
	*participant.Participant
	t *testing.T

	mu   sync.Mutex
	text strings.Builder
}

func (w *cluster) openPage(at *server, room, name string) *page {
	w.T.Helper()
	p := &page{t: w.T}
	var err error
	p.Participant, err = participant.Join(w.T.Context(), participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: room, Name: name, SignallingOnly: true, Network: w.sockets(),
		OnStanza: func(raw []byte, _ *stanza.Element) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.text.Write(raw)
		},
	})
	if err != nil {
		w.T.Fatal(err)
	}
	w.clients = append(w.clients, &client{Participant: p.Participant})
	time.Sleep(time.Second)
	return p
}

// got reports whether the page has received a text, a second from now.
func (p *page) got(text string) bool {
	time.Sleep(time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Contains(p.text.String(), text)
}

func (p *page) endpointOf(name string) string {
	p.t.Helper()
	time.Sleep(time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	before, _, found := strings.Cut(p.text.String(), ">"+name+"</nick>")
	if !found {
		p.t.Fatalf("%s is not in %s", name, before)
	}
	_, from, _ := strings.Cut(before[strings.LastIndex(before, "<presence"):], ` from="`)
	_, endpoint, _ := strings.Cut(from, "/")
	return endpoint[:8]
}

func (p *page) request(to, payload string) {
	p.t.Helper()
	if reply, err := p.Stream().Request(p.t.Context(), to, "set", payload); err != nil || reply.Attr("type") != "result" {
		p.t.Fatalf("%s: %v, %v", payload, reply, err)
	}
	time.Sleep(time.Second)
}

func (p *page) configure(field, value string) {
	p.t.Helper()
	p.request(p.RoomJID(), `<query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'>`+
		`<field var='muc#roomconfig_`+field+`'><value>`+value+`</value></field></x></query>`)
}

func adminXML(item string) string {
	return `<query xmlns='http://jabber.org/protocol/muc#admin'><item ` + item + `/></query>`
}

func TestXMPPChatAcrossNodes(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		const room = "büro@conference.localhost"
		gone := w.openPage(w.a, "b%c3%bcro", "Gil")
		ann := w.openPage(w.a, "b%c3%bcro", "Ann")
		gone.Chat("earlier")
		gone.Leave()
		twin := w.openPage(w.c, "b%c3%bcro", "Ann")
		ann.Stream().Send(`<message type='groupchat' to='` + ann.RoomJID() + `'><subject>Plans</subject></message>`)
		time.Sleep(5 * time.Second)

		bot := w.guest(w.b).send(joinXML("Büro", "ann")).expect(`from="`+room+`/ann"`, "<conflict", "</presence>")
		burst := bot.send(joinXML("Büro", "Build &amp; test")).during(time.Second)
		if strings.Contains(burst, "focus") || strings.Contains(burst, "jitsi") {
			t.Errorf("the burst shows the conference's protocol: %s", burst)
		}
		bot.text = burst
		bot.expect(room+`/Ann"`, room+"/Ann ("+twin.Endpoint()+`)"`, `id="j"`, room+`/Build &amp; test"`, `code="110"`,
			room+`/Gil"`, "earlier", "<delay", room+`/Ann"`, "Plans")
		id := ann.endpointOf("Build &amp; test")

		bot.send(`<message type='groupchat' id='m' to='`+room+`'><body>green &lt;b&gt;</body></message>`).expect(room+`/Build &amp; test"`, `id="m"`)
		time.Sleep(time.Second)
		if chats := ann.State().Chats; !slices.Contains(chats, participant.Chat{From: id, Body: "green <b>"}) {
			t.Errorf("the page has %q", chats)
		}
		ann.Chat("thanks")
		bot.expect(room+`/Ann"`, "thanks")

		bot.send(`<message type='chat' to='` + room + `/Ann (` + twin.Endpoint() + `)'><body>psst</body></message>`)
		if !twin.got("psst") || ann.got("psst") {
			t.Error("the private message went astray")
		}
		ann.Stream().Send(`<message type='chat' to='` + ann.RoomJID() + "/" + id + `'><body>between us</body></message>`)
		bot.expect(room+`/Ann"`, "between us", "muc#user", "</message>")
		bot.send(`<message type='chat' to='` + room + `/nobody'><body>psst</body></message>`).expect("<item-not-found")
		bot.send(`<iq type='get' id='self' to='`+room+`/Build &amp; test'><ping xmlns='urn:xmpp:ping'/></iq>`).expect(`type="result"`, "/>")

		bot.during(time.Second)
		ann.SendPresence(`{}`)
		if got := bot.during(time.Second); got != "" {
			t.Errorf("a change of sources is shown: %s", got)
		}
		bot.send(`<presence to='` + room + `/ANN'/>`).expect("<conflict")
		bot.send(`<presence to='`+room+`/CI'/>`).expect(`type="unavailable"`, `nick="CI"`, `code="303"`, `code="110"`, room+`/CI"`, `code="110"`)
		if ann.endpointOf("CI") != id {
			t.Error("the change of nick made another occupant")
		}
		ann.Stream().Send(`<presence to='` + ann.RoomJID() + "/" + ann.Endpoint() + `'><nick xmlns='http://jabber.org/protocol/nick'>Anna</nick></presence>`)
		bot.expect(room+`/Ann"`, `nick="Anna"`, `code="303"`, room+`/Anna"`)
		twin.Leave()
		bot.expect(`type="unavailable"`, room+"/Ann (")

		// Leaving and joining again without waiting for the answers.
		bot.send(`<presence type='unavailable' to='`+room+`/CI'/>`+joinXML("büro", "CI")).expect(`type="unavailable"`, room+`/Anna"`, `id="j"`, "Plans")
		ann.Chat("again")
		bot.expect("again")

		// A client that joins, speaks and disconnects in one go, at a node that does not hold the room.
		time.Sleep(time.Minute / 2)
		w.guest(w.c).send(joinXML("büro", "cron") + `<message type='groupchat' to='` + room + `'><body>backup done</body></message></stream:stream>`)
		if !ann.got("backup done") {
			t.Error("the message of a client that left at once is lost")
		}
	})
}

func TestXMPPClientIsNoCompanyAndNoModerator(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		bots := []*tcpClient{w.guest(w.a).enter("r", "near"), w.guest(w.b).enter("r", "far")}
		ann := w.openPage(w.a, "r", "Ann")
		if ann.got("session-initiate") {
			t.Error("a participant is offered media for the company of bots")
		}
		for _, bot := range bots {
			bot.expect(`/Ann"`, `role="moderator"`)
		}
		w.openPage(w.b, "r", "Bob")
		if !ann.got("session-initiate") {
			t.Error("two participants are offered no media")
		}
		w.wantAdmin(w.a, "GET /metrics", 200, " atoll_xmpp_tcp_sessions 1 ")
		for _, bot := range bots {
			bot.during(11 * time.Second)
		}
		w.wantAdmin(w.c, "GET /metrics", 200, " atoll_xmpp_tcp_sessions 0 ")
		w.wantAdmin(w.a, "GET /metrics", 200, " atoll_participants_without_media 1 ") // Ann, who never connects
	})
}

func TestXMPPAdmission(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		ann := w.openPage(w.a, "r", "Ann")
		ann.configure("roomsecret", "sesame")
		bot := w.guest(w.b).send(joinXML("r", "Ann")).expect("<not-authorized", "</presence>") // and not that the name is taken
		bot.send(`<message type='groupchat' to='r@conference.localhost'><body>outside</body></message>`).expect("<not-acceptable")
		join := strings.Replace(joinXML("r", "bot"), "/>", "><password>sesame</password></x>", 1)
		bot.send(join).expect(`code="110"`)
		id := ann.endpointOf("bot")
		bot.send(`<iq type='set' id='k' to='r@conference.localhost'>` + adminXML(`nick='Ann' role='none'`) + `</iq>`).expect("<forbidden")

		ann.request(ann.RoomJID(), adminXML(`nick='`+id+`' role='none'`))
		bot.expect(`type="unavailable"`, `nick="Ann"`, `code="307"`).send(join).expect(`id="j"`, `code="110"`)
		time.Sleep(time.Second)
		ann.request(ann.RoomJID(), adminXML(`nick='`+id+`' affiliation='outcast'`))
		bot.expect(`code="301"`).send(join).expect("<forbidden")

		deputy := w.guest(w.c).send(strings.Replace(join, "/bot", "/deputy", 1)).expect(`code="110"`)
		other := w.guest(w.b).send(strings.Replace(join, "/bot", "/other", 1)).expect(`code="110"`)
		ann.request(ann.RoomJID(), adminXML(`nick='`+ann.endpointOf("deputy")+`' role='moderator'`))
		deputy.send(`<iq type='set' id='k' to='r@conference.localhost'>` + adminXML(`nick='other' role='none'`) + `</iq>`)
		other.expect(`nick="deputy"`, `code="307"`)

		w.guest(w.c).send(joinXML("board", "bot")).expect(`type="error"`, "<not-allowed", "eu")
		w.guest(w.b).enter("board", "bot")

		key := w.openPage(w.a, "plain", "Eve")
		key.Stream().Send(`<presence to='secret@conference.localhost/` + key.Endpoint() + `'>` + mucX + `<e2ee xmlns='urn:atoll:e2ee' check='AAAAAAAAAAAAAAAAAAAAAA'/></presence>`)
		time.Sleep(time.Second)
		for _, extra := range []string{"", `<e2ee xmlns='urn:atoll:e2ee' check='AAAAAAAAAAAAAAAAAAAAAA'/>`} {
			w.guest(w.b).send(strings.Replace(joinXML("secret", "bot"), mucX, mucX+extra, 1)).expect("<not-acceptable", "encrypted")
		}
	})
}

func TestXMPPLobby(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		const lobby = "r@lobby.localhost"
		ann := w.openPage(w.a, "r", "Ann")
		ann.configure("membersonly", "1")
		ann.JoinLobby(lobby)
		knock := func(name string) *tcpClient {
			return w.guest(w.b).send(joinXML("r", name)).expect("This room has a lobby")
		}
		admitted, denied, patient := knock("admitted"), knock("denied"), knock("patient")
		ann.Chat("internal")
		if got := admitted.during(time.Second); strings.Contains(got, "internal") || strings.Contains(got, "Ann") {
			t.Errorf("a waiting client got %s", got)
		}

		id := ann.endpointOf("admitted")
		ann.mu.Lock()
		_, rest, _ := strings.Cut(ann.text.String(), `jid="`+id)
		ann.mu.Unlock()
		rest, _, _ = strings.Cut(rest, `"`)
		ann.Stream().Send(`<message to='` + ann.RoomJID() + `'><x xmlns='http://jabber.org/protocol/muc#user'><invite to='` + id + rest + `'/></x></message>`)
		admitted.expect(`/Ann"`, `id="j"`, `code="110"`, "internal")

		ann.request(lobby, adminXML(`nick='`+ann.endpointOf("denied")+`' role='none'`))
		denied.expect(`type="error"`, `id="j"`, "<registration-required")

		ann.configure("membersonly", "0")
		patient.expect(`id="j"`, `code="110"`)
	})
}

func TestXMPPRoomSizeAndDrain(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		ann := w.openPage(w.a, "r", "Ann")
		bot := w.guest(w.b).enter("r", "bot")
		w.guest(w.c).send(joinXML("r", "third")).expect(`type="error"`, "<service-unavailable")

		w.wantAdmin(w.b, "POST /api/v1/drain", 200, `"left": 0`)
		bot.expectStreamError("system-shutdown")
		if _, err := w.Outside.DialContext(t.Context(), "tcp", fmt.Sprintf("%s:5222", w.b.Addr())); err == nil {
			t.Error("a drained node accepts connections")
		}
		w.guest(w.c).enter("r", "bot").send(`<message type='groupchat' to='r@conference.localhost'><body>back</body></message>`)
		if !ann.got("back") {
			t.Error("the client cannot go on at another node")
		}
	}, "--max-room-size", "2")
}
