package conference

import (
	"fmt"
	"testing"
	"time"
)

// sendEarly sends a message of the bridge channel over XMPP.
func (c *client) sendEarly(message string) {
	c.mu.Lock()
	sid := c.lastOffer.Attr("sid")
	c.mu.Unlock()
	c.send(fmt.Sprintf(`<iq id="early" to="%s/focus" type="set" xmlns="jabber:client">`+
		`<jingle action="session-info" sid="%s" xmlns="urn:xmpp:jingle:1">`+
		`<json-message xmlns="http://jitsi.org/jitmeet">%s</json-message></jingle></iq>`, testRoom, sid, message))
}

func TestVideoStartsWhenTheChannelOpens(t *testing.T) {
	const (
		some = `{"colibriClass":"ReceiverVideoConstraints","defaultConstraints":{"maxHeight":180}}`
		none = `{"colibriClass":"ReceiverVideoConstraints","defaultConstraints":{"maxHeight":0}}`
	)
	inCluster(t, 7, 2, func(t *testing.T, c *cluster) {
		cameras, viewer := c.browsers(testRoom, 1)
		viewer.sendEarly(none) // so that the link carries no video
		wait(time.Second)
		viewer.rig.countMaps(viewer.client)
		for _, test := range []struct {
			name, early, late string
			node              int
			want              bool
		}{
			{name: "at the sender's node", early: some, want: true},
			{name: "behind a link", early: some, node: 1, want: true},
			{name: "none wanted", early: none},
			{name: "malformed", early: "{"},
			{name: "overtaken by the channel", early: some, late: none, want: true},
		} {
			joiner := newBrowser(c.at(test.node), 2)
			joiner.sendEarly(test.early)
			joiner.connect()
			stream(500*time.Millisecond, cameras, joiner)
			if joiner.tallies()[0].packets[0] > 0 {
				t.Errorf("%s: video precedes the source map", test.name)
			}
			joiner.rig.countMaps(joiner.client)
			joiner.sendEarly(test.late)
			stream(200*time.Millisecond, cameras, joiner)
			frames := joiner.tallies()[0].decoded()
			// Of six frames, one round trip of the link may take three.
			if test.want && frames < 3 || !test.want && frames > 0 {
				t.Errorf("%s: %d frames, want video: %v", test.name, frames, test.want)
			}
		}
	})
}
