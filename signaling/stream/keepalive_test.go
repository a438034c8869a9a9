package stream

import (
	"testing"
	"time"
)

const pingXML = `<iq id="p" type="get" xmlns="jabber:client"><ping xmlns="urn:xmpp:ping"/></iq>`

func TestEagerPingsStartKeepAlives(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.dial("").bind()
		c.enable()
		for range 2 {
			c.send(pingXML, message("no ping"))
			time.Sleep(3 * time.Second)
		}
		n.recorder.last().Send(toClient("first"))
		c.expect(`id="first"`)

		c.send(pingXML)
		time.Sleep(1200 * time.Millisecond)
		c.send(pingXML, pingXML)
		c.expect(`<a xmlns="urn:xmpp:sm:3" h="7"/>`)
		for range 3 {
			before := time.Now()
			c.expect(`<a xmlns="urn:xmpp:sm:3" h="7"/>`)
			if gap := time.Since(before); gap != time.Second {
				t.Errorf("an acknowledgement follows after %v, want 1s", gap)
			}
		}
	})
}
