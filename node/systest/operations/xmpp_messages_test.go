package operations

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func messageXML(kind, to, body string) string {
	return `<message type='` + kind + `' id='m' to='` + to + `'><body>` + body + `</body></message>`
}

// realJID returns the bare JID in the next presence of a nick.
func (c *tcpClient) realJID(nick string) string {
	c.t.Helper()
	c.text = c.during(time.Second)
	jid, _, _ := strings.Cut(c.expect("/"+nick+`"`, ` jid="`).text, "/")
	return jid
}

func TestXMPPPrivateMessagesArriveOrBounce(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		const room = "r@conference.localhost"
		ann, bob := w.openPage(w.a, "r", "Ann"), w.openPage(w.c, "r", "Bob")
		bot := w.guest(w.b).send(joinXML("r", "bot") + messageXML("normal", room+"/Ann", "with the join"))
		annJID, bobJID := bot.realJID("Ann"), bot.realJID("Bob")
		if !ann.got("with the join") {
			t.Error("a private message that follows the join is lost")
		}
		bot.send(messageXML("chat", bobJID, "by JID"))
		if !bob.got("by JID") || ann.got("by JID") {
			t.Error("the private message went astray")
		}
		bob.Stream().Send(messageXML("chat", room+"/"+ann.endpointOf("bot"), "answer"))
		bot.expect(`from="`+bobJID+"/", "answer")

		ann.Stream().Send(`<message to='metadata.localhost'><room_metadata xmlns='http://jitsi.org/jitmeet'>` +
			`{"key":"permissions","data":{"privateChatRestricted":true,"groupChatRestricted":true}}</room_metadata></message>`)
		time.Sleep(time.Second)
		bot.send(messageXML("chat", bobJID, "forbidden")).expect(`from="`+bobJID+`"`, "<not-allowed")
		bot.send(messageXML("chat", annJID, "to a moderator"))
		if bob.got("forbidden") || !ann.got("to a moderator") {
			t.Error("the restriction does not apply as in the room")
		}
		w.guest(w.c).send(`<presence to='`+room+`/cron'/>`+messageXML("groupchat", room, "in one go")+"</stream:stream>").
			expect(`code="110"`, "<not-allowed", "</stream:stream>")

		// The recipient leaves while the message is on its way between the nodes.
		leaver := w.guest(w.c).enter("r", "leaver")
		id := ann.endpointOf("leaver")
		leaver.send(`<presence type='unavailable'/>`)
		ann.Stream().Send(messageXML("chat", room+"/"+id, "too late"))
		if !ann.got("<item-not-found") {
			t.Error("a message to somebody who has left is lost without an error")
		}
	})
}

func TestXMPPNickIsFreeAfterLeaving(t *testing.T) {
	tier.Sim(t)
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		ann := w.openPage(w.a, "r", "Ann")
		ann.Stream().Send(`<message to='breakout.localhost'><breakout_rooms type='features/breakout-rooms/add' subject='A'/></message>`)
		if !ann.got("breakout_rooms") {
			t.Fatal("the meeting has no breakout room")
		}
		w.guest(w.b).enter("r", "bot").send(`<presence type='unavailable' to='r@conference.localhost/bot'/>`).during(time.Second)
		w.guest(w.c).enter("r", "bot")
	})
}

func TestXMPPKeepalives(t *testing.T) {
	tier.Sim(t)
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		c := w.guest(w.a)
		for range 4 {
			if got := c.send(" ").during(20 * time.Second); got != "" {
				t.Fatalf("a client that sends white space got %s", got)
			}
		}
		c.expect(`id="info"`, "disco#info").send(`<iq type='result' id='info'/>`)
		if got := c.during(24 * time.Second); strings.Contains(got, "ping") {
			t.Errorf("a client that answers service discovery got %s", got)
		}
	})
}

func TestXMPPBurstOfAClientThatHasGone(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		ann := w.openPage(w.a, "r", "Ann")
		c, burst := w.guest(w.b).enter("r", "bot"), ""
		for i := range 260 {
			burst += messageXML("groupchat", "r@conference.localhost", fmt.Sprint("line ", i))
		}
		c.send(burst)
		time.Sleep(time.Second)
		_ = c.conn.Close()
		time.Sleep(5 * time.Second)
		if n := len(ann.State().Chats); !ann.got("line 259") {
			t.Errorf("%d messages have arrived", n)
		}
	})
}
