package transcription

import (
	"bytes"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	delay = 10 * time.Millisecond
	// settle is enough for the caption of a sentence that has ended.
	settle = 1500 * time.Millisecond

	// The stub has two addresses, as if it were two servers.
	serverURL = "http://speech.example" + apiPath
	otherURL  = "http://other.example" + apiPath
)

type machine = testcluster.Machine[*node.Node]

type cluster struct {
	*testcluster.Cluster[*node.Node]
	server stub
	people []*person

	logMu sync.Mutex
	log   bytes.Buffer
}

// inCluster starts a node for each of the regions. The flags are those of all.
func inCluster(t *testing.T, regions, flags []string, test func(*testing.T, *cluster)) {
	t.Parallel()
	quiet()
	hiss()
	words()
	testcluster.Run(t, delay, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		w := &cluster{Cluster: c}
		c.Network.Name("speech.example", "127.0.3.1")
		c.Network.Name("other.example", "127.0.3.1")
		listener, err := simnet.Sockets{Host: c.Network.Host("127.0.3.1")}.Listen("tcp", "127.0.3.1:80")
		w.must(err)
		server := &http.Server{Handler: &w.server}
		go func() { _ = server.Serve(listener) }()
		defer func() {
			testcluster.Together(w.people, func(p *person) { p.stop() })
			_ = server.Close()
		}()
		for _, region := range regions {
			m := w.Add(slices.Concat([]string{"--domain", "localhost", "--region", region, "--join", "127.0.1.1:7946", "--log", "debug"}, flags)...)
			m.Log = w
			m.Start()
		}
		time.Sleep(5 * time.Second)
		test(t, w)
	})
}

// withServer starts some nodes of one region, with the stub as their server.
func withServer(t *testing.T, nodes int, test func(*testing.T, *cluster), flags ...string) {
	inCluster(t, slices.Repeat([]string{"eu"}, nodes), append(flags, "--speech-url", serverURL), test)
}

func (w *cluster) Write(b []byte) (int, error) {
	w.logMu.Lock()
	defer w.logMu.Unlock()
	return w.log.Write(b)
}

func (w *cluster) logged() string {
	w.logMu.Lock()
	defer w.logMu.Unlock()
	return w.log.String()
}

func (w *cluster) must(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}

func (w *cluster) join(at int, name string) *person { return w.joinRoom(at, "hall", name) }

func (w *cluster) joinRoom(at int, room, name string) *person {
	w.T.Helper()
	p, err := enter(w.T, participant.Config{
		URL: w.Machines[at].WebSocket(), Domain: "localhost", Room: room, Name: name, Network: testcluster.ClientNetwork{Host: w.Outside},
	})
	w.must(err)
	w.people = append(w.people, p)
	time.Sleep(500 * time.Millisecond)
	return p
}

func (w *cluster) wantNoRequest(when string) {
	w.T.Helper()
	if got := w.server.got(); len(got) > 0 {
		w.T.Fatalf("%s, the server has got %+v", when, got)
	}
}

func (w *cluster) forgetRequests() {
	w.server.mu.Lock()
	defer w.server.mu.Unlock()
	w.server.requests = nil
}

// await returns how long a condition has taken.
func (w *cluster) await(what string, limit time.Duration, holds func() bool) time.Duration {
	w.T.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > limit {
			w.T.Fatalf("waited %v for %s", limit, what)
		}
		time.Sleep(50 * time.Millisecond)
	}
	return time.Since(began)
}

// metric returns the sum of the series that begin with a text.
func (w *cluster) metric(m *machine, prefix string) (sum float64) {
	_, text := w.Fetch(http.MethodGet, m.AdminURL("/metrics"), "")
	for _, found := range regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(prefix)+`\S* (\S+)$`).FindAllStringSubmatch(text, -1) {
		value, err := strconv.ParseFloat(found[1], 64)
		w.must(err)
		sum += value
	}
	return sum
}

// findings returns what the doctor says of captions.
func (w *cluster) findings(m *machine) []doctor.Check {
	_, body := w.Fetch(http.MethodGet, m.AdminURL("/api/v1/doctor"), "")
	return captionFindings(w.T, []byte(body))
}

func captionFindings(t *testing.T, body []byte) []doctor.Check {
	var report doctor.Report
	if err := json.Unmarshal(body, &report); err != nil {
		t.Fatalf("%v: %s", err, body)
	}
	return slices.DeleteFunc(report.Checks, func(c doctor.Check) bool { return c.Area != "captions" })
}

func (w *cluster) applySettings(file string) {
	w.T.Helper()
	request, _ := json.Marshal(map[string]string{"settings": file})
	response, body := w.Fetch(http.MethodPost, w.Machines[0].AdminURL("/api/v1/settings/apply"), string(request), "Content-Type", "application/json")
	if response.StatusCode != http.StatusOK {
		w.T.Fatalf("apply %s: %s", file, body)
	}
	time.Sleep(3 * time.Second)
}
