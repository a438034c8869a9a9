package operations

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

const (
	streamHeader = `<?xml version='1.0'?>` + "\n" + `<stream:stream to='localhost' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0'>` + "\n"
	bindXML      = `<iq type='set' id='b'> <bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>desk</resource></bind></iq>` + "\n"
	mucX         = `<x xmlns='http://jabber.org/protocol/muc'/>`
)

// tcpClient speaks XMPP over TCP as text, with the line breaks that real clients send between elements.
type tcpClient struct {
	t    *testing.T
	conn net.Conn
	text string // received and not yet expected
}

func inXMPPCluster(t *testing.T, test func(*testing.T, *cluster), flags ...string) {
	inCluster(t, test, append(flags, "--xmpp", ":5222")...)
}

func (w *cluster) dialXMPP(at *server) *tcpClient {
	w.T.Helper()
	conn, err := w.Outside.DialContext(w.T.Context(), "tcp", fmt.Sprintf("%s:5222", at.Addr()))
	if err != nil {
		w.T.Fatal(err)
	}
	return &tcpClient{t: w.T, conn: conn}
}

// secure returns a client that may authenticate.
func (w *cluster) secure(at *server) *tcpClient {
	w.T.Helper()
	c := w.dialXMPP(at)
	c.send(streamHeader).expect("<required>", "</stream:features>")
	c.send(`<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>` + "\n").expect("<proceed")
	c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true}) // the node's certificate is self-signed
	return c.send(streamHeader).expect("PLAIN", "ANONYMOUS", "</stream:features>")
}

func plainXML(name, password string) string {
	return `<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>` + base64.StdEncoding.EncodeToString([]byte("\x00"+name+"\x00"+password)) + "</auth>\n"
}

func (c *tcpClient) logIn(auth string) *tcpClient {
	c.t.Helper()
	c.send(auth).expect("<success")
	c.send(streamHeader).expect("xmpp-bind", "</stream:features>")
	return c.send(bindXML).expect("/desk</jid>", "</iq>")
}

func (w *cluster) guest(at *server) *tcpClient {
	w.T.Helper()
	return w.secure(at).logIn(authXML)
}

func joinXML(room, nick string) string {
	return `<presence id='j' to='` + room + `@conference.localhost/` + nick + `'>` + mucX + `</presence>`
}

// enter joins a room, and skips the burst.
func (c *tcpClient) enter(room, nick string) *tcpClient {
	c.t.Helper()
	return c.send(joinXML(room, nick)).expect(`code="110"`, "<subject", "</message>")
}

func (c *tcpClient) send(text string) *tcpClient {
	c.t.Helper()
	if _, err := c.conn.Write([]byte(text)); err != nil {
		c.t.Fatal(err)
	}
	return c
}

// receive reads for at most a time, and answers pings.
func (c *tcpClient) receive(until time.Time) error {
	_ = c.conn.SetReadDeadline(until)
	buffer := make([]byte, 16<<10)
	n, err := c.conn.Read(buffer)
	c.text += string(buffer[:n])
	if strings.Contains(string(buffer[:n]), `id="ping"`) {
		c.send(`<iq type='result' id='ping' to='localhost'/>`)
	}
	return err
}

// expect waits for the parts in their order, and drops what has come up to the last.
func (c *tcpClient) expect(parts ...string) *tcpClient {
	c.t.Helper()
	until := time.Now().Add(15 * time.Second)
	for _, part := range parts {
		for !strings.Contains(c.text, part) {
			if err := c.receive(until); err != nil && !strings.Contains(c.text, part) {
				c.t.Fatalf("want %s, got %s: %v", part, c.text, err)
			}
		}
		_, c.text, _ = strings.Cut(c.text, part)
	}
	return c
}

// during returns what has come and comes within a time.
func (c *tcpClient) during(d time.Duration) string {
	for until := time.Now().Add(d); c.receive(until) == nil; {
	}
	text := c.text
	c.text = ""
	return text
}

func (c *tcpClient) expectStreamError(condition string) {
	c.t.Helper()
	c.expect("<stream:error><"+condition+` xmlns="urn:ietf:params:xml:ns:xmpp-streams"`, "</stream:error></stream:stream>")
}
