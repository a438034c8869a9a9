// Package siptest is the far end of telephone calls, for tests. It writes and reads SIP as text, so that it shares no
// parser with the node and can send what no library would.
//
//	peer := siptest.NewPeer(t, network, "10.0.0.2:5060", node)
//	call := peer.Dial(siptest.Invite{Number: "+49301234"})
//	call.Speak(440)
//	call.Press("1234567890#")
//	level := siptest.Level(call.Heard(since), call.SampleRate(), 880)
//
// It works on the machine's sockets and, in virtual time, on those of simnet.
package siptest

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Network opens sockets: member.Sockets, or simnet.Sockets.
type Network interface {
	ListenPacket(network, address string) (net.PacketConn, error)
}

// Message is a request or a response.
type Message struct {
	Start   string // the first line
	Headers []string
	Body    string
	Source  netip.AddrPort
}

// Header returns the value of the first header with a name, or "".
func (m Message) Header(name string) string {
	if values := m.All(name); len(values) > 0 {
		return values[0]
	}
	return ""
}

// All returns the values of the headers with a name.
func (m Message) All(name string) (values []string) {
	for _, line := range m.Headers {
		if key, value, _ := strings.Cut(line, ":"); strings.EqualFold(key, name) {
			values = append(values, strings.TrimSpace(value))
		}
	}
	return values
}

// Status returns the code of a response, and 0 for anything else.
func (m Message) Status() (code int) {
	_, _ = fmt.Sscanf(m.Start, "SIP/2.0 %d", &code)
	return code
}

// Method returns the method of a request, or of the request that a response answers.
func (m Message) Method() string {
	_, method, _ := strings.Cut(m.Header("CSeq"), " ")
	return method
}

// Reply returns a response to a request, with further headers.
func (m Message) Reply(status int, headers ...string) Message {
	reply := Message{Start: fmt.Sprintf("SIP/2.0 %d Test", status), Source: m.Source}
	for _, name := range []string{"Via", "From", "To", "Call-ID", "CSeq"} {
		value := m.Header(name)
		if name == "Via" && strings.HasSuffix(value, ";rport") {
			value += fmt.Sprintf("=%d;received=%s", m.Source.Port(), m.Source.Addr())
		}
		reply.Headers = append(reply.Headers, name+": "+value)
	}
	reply.Headers = append(reply.Headers, headers...)
	return reply
}

func (m Message) String() string {
	text := m.Start + "\r\n" + strings.Join(m.Headers, "\r\n") + "\r\n"
	if m.Body != "" && m.Header("Content-Type") == "" {
		text += "Content-Type: application/sdp\r\n"
	}
	if m.Header("Content-Length") == "" {
		text += fmt.Sprintf("Content-Length: %d\r\n", len(m.Body))
	}
	return text + "\r\n" + m.Body
}

func readMessage(r *bufio.Reader) (m Message, err error) {
	for {
		line, err := r.ReadString('\n')
		switch line = strings.TrimRight(line, "\r\n"); {
		case err != nil:
			return m, err
		case m.Start == "":
			m.Start = line
		case line != "":
			m.Headers = append(m.Headers, line)
		default:
			length, _ := strconv.Atoi(m.Header("Content-Length"))
			body := make([]byte, length)
			_, err = io.ReadFull(r, body)
			m.Body = string(body)
			return m, err
		}
	}
}

// Peer is a trunk. It ends with its test.
type Peer struct {
	// Inbox has the messages that belong to none of its calls, such as REGISTER. It drops what does not fit.
	Inbox chan Message

	t         testing.TB
	network   Network
	local     netip.AddrPort
	node      netip.AddrPort
	transport string
	write     func(data []byte, to netip.AddrPort)
	life      context.Context
	running   sync.WaitGroup

	mu    sync.Mutex
	calls map[string]*Call
}

func newPeer(t testing.TB, network Network, socket io.Closer, local net.Addr, node netip.AddrPort, transport string) *Peer {
	life, end := context.WithCancel(context.Background())
	p := &Peer{Inbox: make(chan Message, 64), t: t, network: network, local: addrPort(local), node: node, transport: transport, life: life, calls: map[string]*Call{}}
	t.Cleanup(func() {
		end()
		_ = socket.Close()
		p.running.Wait()
	})
	return p
}

// NewPeer returns a peer that speaks UDP from an address, whose port may be 0.
func NewPeer(t testing.TB, network Network, address string, node netip.AddrPort) *Peer {
	t.Helper()
	socket, err := network.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	p := newPeer(t, network, socket, socket.LocalAddr(), node, "UDP")
	p.write = func(data []byte, to netip.AddrPort) { _, _ = socket.WriteTo(data, net.UDPAddrFromAddrPort(to)) }
	p.running.Go(func() {
		buffer := make([]byte, 1<<16)
		for {
			n, from, err := socket.ReadFrom(buffer)
			if err != nil {
				return
			}
			if m, err := readMessage(bufio.NewReader(bytes.NewReader(buffer[:n]))); err == nil {
				p.receive(m, from)
			}
		}
	})
	return p
}

// NewStreamPeer returns a peer that speaks over a connection. The transport is TCP or TLS.
func NewStreamPeer(t testing.TB, network Network, conn net.Conn, transport string) *Peer {
	p := newPeer(t, network, conn, conn.LocalAddr(), addrPort(conn.RemoteAddr()), transport)
	p.write = func(data []byte, _ netip.AddrPort) { _, _ = conn.Write(data) }
	p.running.Go(func() {
		for reader := bufio.NewReader(conn); ; {
			m, err := readMessage(reader)
			if err != nil {
				return
			}
			p.receive(m, conn.RemoteAddr())
		}
	})
	return p
}

// SendText sends anything to the node.
func (p *Peer) SendText(text string) { p.write([]byte(text), p.node) }

// Send sends a response to the source of its request, and all else to the node.
func (p *Peer) Send(m Message) {
	if m.Source.IsValid() {
		p.write([]byte(m.String()), m.Source)
	} else {
		p.SendText(m.String())
	}
}

func (p *Peer) receive(m Message, from net.Addr) {
	m.Source = addrPort(from)
	p.mu.Lock()
	call := p.calls[m.Header("Call-ID")]
	p.mu.Unlock()
	if call != nil {
		call.receive(m)
	} else {
		offer(p.Inbox, m)
	}
}

func offer(to chan Message, m Message) {
	select {
	case to <- m:
	default:
	}
}

func addrPort(address net.Addr) netip.AddrPort {
	parsed := netip.MustParseAddrPort(address.String())
	return netip.AddrPortFrom(parsed.Addr().Unmap(), parsed.Port())
}
