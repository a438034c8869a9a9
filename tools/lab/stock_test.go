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

	"github.com/atoll-mesh/atoll/tools/lab"
)

//go:embed testdata/stock.html
var stockPage []byte

// stockOrigin is where the page of the stock client is, at the home of whoever uses it.
const stockOrigin = "http://127.0.0.1:9000"

// unnoticed is how long lib-jitsi-meet may be without anything when its socket is silent and nobody closes it: it asks every 5 s, waits for the
// answer for 3 s, and then for 3 s more.
const unnoticed = 13 * time.Second

// anew is how much later its media begins anew, a break of less than a second: it does not notice either that its bridge channel is gone.
const anew = 9 * time.Second

// enterStock lets a visitor come into a room with lib-jitsi-meet, by the configuration of a node.
func (m *mesh) enterStock(v *visitor, library, origin, room string) {
	m.Helper()
	m.openStock(v, library, origin, room, "")
	m.awaitStock(v)
}

// awaitStock waits until a visitor with lib-jitsi-meet is in.
func (m *mesh) awaitStock(v *visitor) {
	m.Helper()
	if err := v.page.Wait("stock.endpoint !== ''", 20*time.Second); err != nil {
		m.tell(v, time.Time{})
		m.Fatal(err)
	}
	if err := v.page.Eval("stock.endpoint", &v.endpoint); err != nil {
		m.Fatal(err)
	}
}

// serveStock has the page of the stock client at somebody's home.
func (m *mesh) serveStock(home, library string) {
	m.Helper()
	if slices.Contains(m.stocked, home) {
		return
	}
	m.stocked = append(m.stocked, home)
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

// openStock opens lib-jitsi-meet, which asks to come into a room, with a token or without.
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

// askAny gives a host a resolver that asks all nodes and takes the first answer, as one does that knows which name servers are dead.
func (m *mesh) askAny(host *lab.Namespace) {
	m.Helper()
	resolve(m.T, host, host)
	const at = "127.0.0.1" // whatever network the host is in
	if err := os.WriteFile(filepath.Join("/etc/netns", host.Name, "resolv.conf"), []byte("nameserver "+at+"\n"), 0o644); err != nil {
		m.Fatal(err)
	}
	socket, err := host.ListenPacket(at + ":53")
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { _ = socket.Close() })
	ask := func(question []byte, from net.Addr) {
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

// stock returns the path of a build of lib-jitsi-meet, or skips the test: it is not ours to keep.
func stock(t *testing.T) string {
	t.Helper()
	library := os.Getenv("ATOLL_LAB_STOCK")
	if library == "" {
		t.Skip("needs ATOLL_LAB_STOCK=path/of/lib-jitsi-meet.js")
	}
	return library
}

// newStockMesh starts three nodes with names, which the homes of us and ap ask for.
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
		m.askAny(m.lab.Client(lab.Home(home)))
	}
	return m
}

// meetStock has somebody with lib-jitsi-meet meet somebody with our page.
func (m *mesh) meetStock(library string) (with, without *visitor) {
	m.Helper()
	with, without = m.visitor(1, "us", lab.Media{}), m.visitor(2, "ap", lab.Media{})
	m.enterBy(without, "https://"+zoneName, "stock")
	m.enterStock(with, library, "https://"+zoneName, "stock")
	for _, v := range m.people {
		if err := v.page.Arrived(1, 20*time.Second); err != nil {
			m.Fatal(err)
		}
	}
	time.Sleep(3 * time.Second) // it is on record at another node
	return with, without
}

// tell logs what a stock client noticed.
func (m *mesh) tell(v *visitor, began time.Time) {
	m.Helper()
	var events []struct {
		At   int64
		What string
	}
	if err := v.page.Eval("stock.events", &events); err != nil {
		m.Fatal(err)
	}
	for _, e := range events {
		if e.At < began.UnixMilli() {
			continue
		}
		m.Logf("%6.2f s: %s", time.UnixMilli(e.At).Sub(began).Seconds(), e.What)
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
	began, _ := m.follow(func() error { return a.page.Eval("stock.conference.restartJvbIce()", nil) })
	var after string
	if err := a.page.Eval(ufrag, &after); err != nil {
		t.Fatal(err)
	}
	if before == after {
		t.Error("ICE was not restarted")
	}
	m.tell(a, began)
	machine := m.lab.Client(lab.Home(a.home))
	began, load := m.follow(func() error {
		_, err := machine.Run(t.Context(), "sh", "-c", roam(machine))
		return err
	})
	time.Sleep(unnoticed - absence/2)
	for _, v := range m.people {
		m.returned(v, began, load, unnoticed, unnoticed)
	}
	m.tell(a, began)
	m.nobodyCameOrWent(began, b)
}

// TestStockClientVanished takes the node of somebody away who uses lib-jitsi-meet, as often as -lab.kills says.
func TestStockClientVanished(t *testing.T) {
	library, n := stock(t), *killsFlag
	for _, way := range ways {
		t.Run(way.name, func(t *testing.T) {
			bar := soon
			if way.name == "cut off" {
				bar = unnoticed + anew
			}
			m := newStockMesh(t)
			a, b := m.meetStock(library)
			for range n {
				home := m.homeOf(a, "stock")
				began, load := m.follow(func() error {
					err := way.vanish(m, home)
					m.say(b, "meanwhile")
					return err
				})
				time.Sleep(bar - soon)
				for _, v := range m.people {
					m.returned(v, began, load, bar, bar)
				}
				m.nobodyCameOrWent(began, b)
				m.tell(a, began)
				if err := way.back(m, home); err != nil {
					t.Fatal(err)
				}
				if err := m.cluster.Await(t.Context(), 15*time.Second); err != nil {
					t.Fatal(err)
				}
				time.Sleep(3 * time.Second) // it is on record again
			}
		})
	}
}
