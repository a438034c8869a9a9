//go:build lab && long && linux

package lab_test

import (
	_ "embed"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/lab"
)

//go:embed testdata/stock.html
var stockPage []byte

// stockOrigin serves the stock client's page on each user's own host.
const stockOrigin = "http://127.0.0.1:9000"

// stockPingTimeout bounds the recovery of lib-jitsi-meet from a silent socket. It notices within 5.4 s, resumes up to 3 s later, and
// then restarts ICE.
const stockPingTimeout = 13 * time.Second

// enterStock joins a visitor with lib-jitsi-meet, using a node's configuration.
func (m *mesh) enterStock(v *visitor, library, origin, room string) {
	m.Helper()
	m.openStock(v, library, origin, room, "")
	m.awaitStock(v)
}

// awaitStock waits until a visitor's lib-jitsi-meet has joined.
func (m *mesh) awaitStock(v *visitor) {
	m.Helper()
	if err := v.page.Wait("stock.endpoint !== ''", 20*time.Second); err != nil {
		m.logStockEvents(v, time.Time{})
		m.Fatal(err)
	}
	if err := v.page.Eval("stock.endpoint", &v.endpoint); err != nil {
		m.Fatal(err)
	}
}

// serveStock serves the stock client's page in a home region.
func (m *mesh) serveStock(home, library string) {
	m.Helper()
	if slices.Contains(m.stockHomes, home) {
		return
	}
	m.stockHomes = append(m.stockHomes, home)
	listener, err := m.lab.Client(lab.Home(home)).Listen(stockOrigin[len("http://"):])
	if err != nil {
		m.Fatal(err)
	}
	files := http.NewServeMux()
	files.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(stockPage) })
	files.HandleFunc("GET /lib-jitsi-meet.js", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, library) })
	files.Handle("GET /lib-jitsi-meet.e2ee-worker.js", http.FileServer(http.Dir(filepath.Dir(library))))
	go func() { _ = http.Serve(listener, files) }()
	m.Cleanup(func() { _ = listener.Close() })
}

// openStock opens lib-jitsi-meet and starts a join, with an optional token.
func (m *mesh) openStock(v *visitor, library, origin, room, token string) {
	m.Helper()
	query := url.Values{"node": {origin}, "room": {room}}
	if token != "" {
		query.Set("token", token)
	}
	m.openStockWith(v, library, query)
}

// openStockWith opens lib-jitsi-meet with the parameters that testdata/stock.html describes.
func (m *mesh) openStockWith(v *visitor, library string, query url.Values) {
	m.Helper()
	m.serveStock(v.home, library)
	query.Set("name", name(v.number))
	var err error
	if v.page, err = v.browser.Open(stockOrigin + "/?" + query.Encode()); err != nil {
		m.Fatal(err)
	}
}

// useRacingResolver gives a host a resolver that queries all nodes and takes the first answer, like a resolver that knows which
// name servers are dead. The cluster's own name has the fixed addresses apex instead, if there are any.
func (m *mesh) useRacingResolver(host *lab.Namespace, apex ...netip.Addr) {
	m.Helper()
	resolve(m.T, host, host)
	const at = "127.0.0.1" // valid in any network
	if err := os.WriteFile(filepath.Join("/etc/netns", host.Name, "resolv.conf"), []byte("nameserver "+at+"\n"), 0o644); err != nil {
		m.Fatal(err)
	}
	socket, err := host.ListenPacket(at + ":53")
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { _ = socket.Close() })
	ask := func(question []byte, from net.Addr) {
		if answer := answerApex(question, apex); answer != nil {
			_, _ = socket.WriteTo(answer, from)
			return
		}
		for _, node := range m.cluster.Members {
			go func() {
				conn, err := host.Dial(m.Context(), "udp", netip.AddrPortFrom(m.lab.Node(node.Region).Addr(), 53).String())
				if err != nil {
					return
				}
				defer conn.Close()
				_ = conn.SetDeadline(time.Now().Add(2 * time.Second))
				answer := make([]byte, 1500)
				if _, err = conn.Write(question); err == nil {
					if n, err := conn.Read(answer); err == nil {
						_, _ = socket.WriteTo(answer[:n], from)
					}
				}
			}()
		}
	}
	go func() {
		for {
			question := make([]byte, 1500)
			n, from, err := socket.ReadFrom(question)
			if err != nil {
				return
			}
			ask(question[:n], from)
		}
	}()
}

// answerApex returns nil unless a query asks for the cluster's IPv4 addresses and there are some.
func answerApex(packed []byte, addrs []netip.Addr) []byte {
	var query, answer dns.Msg
	if len(addrs) == 0 || query.Unpack(packed) != nil || len(query.Question) != 1 {
		return nil
	}
	q := query.Question[0]
	if q.Qtype != dns.TypeA || !strings.EqualFold(q.Name, zoneName+".") {
		return nil
	}
	answer.SetReply(&query)
	for _, addr := range addrs {
		answer.Answer = append(answer.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 30}, A: addr.AsSlice()})
	}
	packed, _ = answer.Pack() // nil on an error
	return packed
}

// stock returns the path of a lib-jitsi-meet build, which is not in this repository, or skips the test.
func stock(t *testing.T) string {
	t.Helper()
	library := os.Getenv("ATOLL_LAB_STOCK")
	if library == "" {
		t.Skip("needs ATOLL_LAB_STOCK=path/of/lib-jitsi-meet.js")
	}
	return library
}

// newStockMesh starts three nodes with names, which the homes of us and ap can resolve.
func newStockMesh(t *testing.T) *mesh {
	t.Helper()
	m := newMesh(t, lab.Mesh())
	for _, region := range []string{"eu", "us", "ap"} {
		if _, err := m.cluster.Start(region, "--domain", zoneName, "--https", ":443", "--dns", ":53",
			"--origins", strings.Join(append(m.origins, "https://"+zoneName, stockOrigin), ",")); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	for _, home := range []string{"us", "ap"} {
		m.useRacingResolver(m.lab.Client(lab.Home(home)))
	}
	return m
}

// meetStock joins one visitor with lib-jitsi-meet and one with the web client.
func (m *mesh) meetStock(library string) (with, without *visitor) {
	m.Helper()
	with, without = m.visitor(1, "us", lab.Media{}), m.visitor(2, "ap", lab.Media{})
	m.enterBy(without, "https://"+zoneName, "stock")
	m.enterStock(with, library, "https://"+zoneName, "stock")
	for _, v := range m.people {
		if err := v.page.WaitVideos(1, 20*time.Second); err != nil {
			m.Fatal(err)
		}
	}
	time.Sleep(3 * time.Second) // the session is replicated
	return with, without
}

// logStockEvents logs a stock client's events.
func (m *mesh) logStockEvents(v *visitor, started time.Time) {
	m.Helper()
	var events []struct {
		At   int64
		What string
	}
	if err := v.page.Eval("stock.events", &events); err != nil {
		m.Fatal(err)
	}
	for _, e := range events {
		if e.At < started.UnixMilli() {
			continue
		}
		m.Logf("%6.2f s: %s", time.UnixMilli(e.At).Sub(started).Seconds(), e.What)
	}
}

// TestStockClientRestartsICE has lib-jitsi-meet ask for an ICE restart in place, and then gives its machine another address.
func TestStockClientRestartsICE(t *testing.T) {
	library := stock(t)
	m := newStockMesh(t)
	a, b := m.meetStock(library)
	const ufrag = `atollLab.connections[0].currentRemoteDescription.sdp.match(/ice-ufrag:(.*)/)[1]`
	var before string
	if err := a.page.Eval(ufrag, &before); err != nil {
		t.Fatal(err)
	}
	started, _ := m.follow(func() error { return a.page.Eval("stock.conference.restartJvbIce()", nil) })
	var after string
	if err := a.page.Eval(ufrag, &after); err != nil {
		t.Fatal(err)
	}
	if before == after {
		t.Error("ICE was not restarted")
	}
	m.logStockEvents(a, started)
	machine := m.lab.Client(lab.Home(a.home))
	started, load := m.follow(func() error {
		_, err := machine.Run(t.Context(), "sh", "-c", roam(machine))
		return err
	})
	time.Sleep(stockPingTimeout - outageWindow/2)
	for _, v := range m.people {
		m.checkRecovered(v, started, load, stockPingTimeout, stockPingTimeout)
	}
	m.logStockEvents(a, started)
	m.checkRosterStable(started, b)
}
