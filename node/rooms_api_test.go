package node

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// A node outside a name's regions cannot open the room, and must still find its meeting.
func TestStoringANameAsksItsMeeting(t *testing.T) {
	inLiveCluster(t, "eu us", func(t *testing.T, c *liveCluster) {
		c.set(`--regions {"rooms":{"name":"board*","region":"eu"}}`)
		time.Sleep(2 * time.Second)
		c.join(0, "board", "")
		c.join(0, "standup", "")
		for name, want := range map[string]string{"board": "name_in_use", "standup": "name_in_use", "board-2": `"active"`, "other": `"active"`} {
			w := httptest.NewRecorder()
			c.nodes[1].public.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost/api/v1/stored-rooms", strings.NewReader(`{"name":"`+name+`"}`)))
			if !strings.Contains(w.Body.String(), want) {
				t.Errorf("%s: %s, want %s", name, w.Body, want)
			}
		}
		time.Sleep(time.Second)
		c.shows("/metrics", "atoll_stored_rooms 2", true)
	})
}
