package stream

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// A nearby client can be back before the hand-over that cut its socket has exported the session. It belongs at the
// session's next server, unless the hand-over is given up.
func TestRefusingServerWaitsForALeavingSession(t *testing.T) {
	for name, exported := range map[string]bool{"exported": true, "given up": false} {
		t.Run(name, func(t *testing.T) {
			elsewhere := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
			forwarding := func(c *Config) { c.Instead = func(*http.Request) http.Handler { return elsewhere } }
			bubble(t, forwarding, func(t *testing.T, n *network) {
				c := n.dial("").bind()
				token := c.enable()
				s := n.recorder.last()
				n.server.Refuse()
				s.Suspend()
				synctest.Wait()
				_ = c.ws.CloseNow()

				if !exported {
					c = n.dial("?previd=" + token).login()
					c.send(resumeXML(token, 0))
					c.expect("<resumed ")
					return
				}
				time.AfterFunc(50*time.Millisecond, func() { s.Export() })
				r, w := httptest.NewRequest(http.MethodGet, "/xmpp-websocket?previd="+token, nil), httptest.NewRecorder()
				r.Header.Set("Upgrade", "websocket")
				n.server.ServeHTTP(w, r)
				if w.Code != http.StatusTeapot {
					t.Errorf("the client is not forwarded: status %d", w.Code)
				}
			})
		})
	}
}
