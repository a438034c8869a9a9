package operations

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/handover/drain"
)

// A BOSH client sends each request to the next node, also after its holder has been drained or has crashed.
func TestBOSHAcrossNodes(t *testing.T) {
	for _, how := range []string{"drain", "crash"} {
		t.Run(how, func(t *testing.T) {
			inCluster(t, func(t *testing.T, w *cluster) { boshAcrossNodes(t, w, how) })
		})
	}
}

func boshAcrossNodes(t *testing.T, w *cluster, how string) {
	nodes, rid, sid := []*server{w.c, w.a, w.b}, 0, ""
	post := func(at *server, attrs, payload string) string {
		t.Helper()
		body := fmt.Sprintf(`<body xmlns='http://jabber.org/protocol/httpbind' rid='%d' sid='%s' %s>%s</body>`, rid, sid, attrs, payload)
		response, text := w.Fetch(http.MethodPost, at.URL("/acme/http-bind?room=r"), body, "Content-Type", "text/plain")
		if response.StatusCode != http.StatusOK {
			t.Fatalf("%s: status %d, %s", body, response.StatusCode, text)
		}
		return text
	}
	// exchange sends a request, polls until a response has want, and returns what follows that.
	exchange := func(attrs, payload, want string) string {
		t.Helper()
		for range 10 {
			rid++
			got := post(nodes[rid%len(nodes)], attrs, payload)
			if sid != "" && !strings.Contains(attrs, "terminate") {
				if again := post(nodes[(rid+1)%len(nodes)], attrs, payload); again != got {
					t.Fatalf("a repeated request got %s, want %s", again, got)
				}
			}
			if _, rest, ok := strings.Cut(got, want); ok {
				return rest
			}
			attrs, payload = "", ""
		}
		t.Fatalf("no response has %s", want)
		return ""
	}
	sid, _, _ = strings.Cut(exchange(`to='localhost' wait='60' hold='1'`, "", `sid="`), `"`)
	exchange("", `<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>`, "<success")
	exchange(`xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'`, "", "<bind")
	nick := exchange("", `<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>`, `<jid xmlns="urn:ietf:params:xml:ns:xmpp-bind">`)[:8]
	other := w.join(w.c, "r")
	exchange("", `<presence to='r@conference.localhost/`+nick+`'><x xmlns='http://jabber.org/protocol/muc'/></presence>`, `"110"`)
	time.Sleep(3 * time.Second)
	occupants := len(other.State().Occupants)
	if how == "crash" {
		w.a.PowerOff()
	} else {
		// A request that waits at the node looks for the session the moment it leaves, before it has arrived anywhere.
		drained := make(chan drain.Result, 1)
		time.AfterFunc(10*time.Second, func() { drained <- w.a.Node.Drain(t.Context()) })
		for len(drained) == 0 {
			rid++
			post(w.a, "", "")
		}
		if result := <-drained; result.Without != 1 || result.Left != 0 {
			t.Fatalf("drained %+v, want the one participant moved once", result)
		}
		w.a.Stop()
	}
	nodes = []*server{w.b, w.c}
	other.Chat("meanwhile")
	exchange("", "", "meanwhile")
	exchange("", `<message to='r@conference.localhost' type='groupchat'><body>still here</body></message>`, "still here")
	time.Sleep(time.Second)
	if s := other.State(); len(s.Chats) != 2 || len(s.Occupants) != occupants {
		t.Errorf("the other participant has %+v, want two messages and %d occupants", s, occupants)
	}
	exchange(`type='terminate'`, "", `type="terminate"/>`)
	time.Sleep(time.Second)
	if n := len(other.State().Occupants); n != occupants-1 {
		t.Errorf("%d occupants after the end, want %d", n, occupants-1)
	}
	exchange("", "", "item-not-found")
}
