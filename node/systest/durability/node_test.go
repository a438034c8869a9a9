//go:build long && linux && amd64

package durability_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	publicPort = ":8080"
	adminPort  = ":9090"
	apiKey     = "the-key-of-the-operator-0123456789"
)

var client = &http.Client{Timeout: timeout, Transport: &http.Transport{}}

// node is a machine with a disk, and the process that runs there.
type node struct {
	*world
	name, ip, program string
	flags             []string
	skew              int // days by which its clock is wrong
	process           *os.Process
	exited            chan struct{}

	held      versions // what it has confirmed, or had when the nodes last agreed
	tables    []checkpoint
	mayRefuse bool
	isDoomed  bool // a power cut will come before its responses
}

func newNode(w *world, name, ip, program string) *node {
	n := &node{world: w, name: name, ip: ip, program: program, held: versions{}, exited: make(chan struct{})}
	close(n.exited)
	w.must(os.Mkdir(n.disk(), 0o700))
	w.must(syscall.Mount("tmpfs", n.disk(), "tmpfs", 0, fmt.Sprint("mode=700,size=", diskSize)))
	w.t.Cleanup(func() {
		n.end(syscall.SIGKILL)
		w.must(syscall.Unmount(n.disk(), syscall.MNT_DETACH))
	})
	return n
}

func (n *node) peers() []*node {
	return slices.DeleteFunc(slices.Clone(n.nodes), func(other *node) bool { return other == n })
}

func (n *node) command(args ...string) *exec.Cmd {
	program, err := withClock(n.program, n.today+n.skew)
	n.must(err)
	c := exec.Command(program, args...)
	c.Env = []string{"GOMAXPROCS=1", "GOGC=400", "ATOLL_ADMIN=" + n.ip + adminPort}
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c
}

// run returns the outcome of a command as that of a request.
func (n *node) run(args ...string) response {
	output, err := n.command(args...).CombinedOutput()
	if err != nil {
		return response{body: fmt.Sprintf("%v: %s", err, output)}
	}
	return response{http.StatusOK, string(output)}
}

// start starts the nodes that are down, and does not wait for them.
func start(nodes ...*node) {
	for _, n := range nodes {
		if n.isRunning() {
			continue
		}
		n.step("start", "%s, %s on day %d", n.name, filepath.Base(n.program), n.today+n.skew)
		c := n.command(append([]string{
			"run", "--http", n.ip + publicPort, "--admin", n.ip + adminPort, "--media", n.ip + ":10000",
			"--mesh", n.ip + ":7946", "--turn", "off", "--advertise", n.ip, "--shedding", "off",
			"--data", n.file(""), "--secret-file", n.path("secret"),
		}, n.flags...)...)
		log, err := os.OpenFile(n.path(n.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		n.must(err)
		c.Stderr = log
		n.must(errors.Join(c.Start(), log.Close()))
		exited := make(chan struct{})
		n.process, n.exited = c.Process, exited
		go func() {
			_ = c.Wait() // the log has the reason
			close(exited)
		}()
	}
}

// serve starts the nodes that are down, and checks their answers until they are healthy.
func serve(nodes ...*node) {
	down := slices.DeleteFunc(slices.Clone(nodes), (*node).isRunning)
	start(down...)
	for _, n := range nodes {
		n.await("health", n.isHealthy)
		if slices.Contains(down, n) {
			n.checkAll()
		}
	}
}

// stop shuts the nodes down or kills them.
func stop(nodes ...*node) {
	for _, n := range nodes {
		signal := pick(n.world, syscall.SIGINT, syscall.SIGKILL)
		n.step("stop: "+signal.String(), "%s", n.name)
		n.end(signal)
	}
}

func (n *node) end(signal syscall.Signal) {
	if n.isRunning() {
		_ = n.process.Signal(signal) // fails if it has just exited
		n.await("exit", func() bool { return !n.isRunning() })
	}
}

func (n *node) isRunning() bool {
	select {
	case <-n.exited:
		return false
	default:
		return true
	}
}

func (n *node) await(what string, condition func() bool) {
	var isMet bool
	within(timeout, func() bool {
		hasExited := !n.isRunning()
		isMet = condition()
		return isMet || hasExited
	})
	if !isMet {
		n.violate(stuck, what, "at %s, whose doctor says %q, and its log %s", n.name, n.diagnose("fail"), n.lastWords())
		n.stopIfViolated()
	}
}

func (n *node) log() string { return testfile.Text(n.t, n.path(n.name+".log")) }

func (n *node) lastWords() string {
	log := strings.TrimSpace(n.log())
	return log[strings.LastIndex(log, "\n")+1:]
}

func (n *node) health() response { return n.request("GET", adminPort+"/about/health", "", "") }
func (n *node) answers() bool    { return n.health().status != 0 }
func (n *node) isHealthy() bool  { return n.health().ok() }

// diagnose returns the doctor's checks of a status, but for those of the network, which a stopped peer causes.
func (n *node) diagnose(status string) (texts []string) {
	var report struct {
		Checks []struct{ Area, Status, Text string }
	}
	n.admin("GET", "doctor", "").decode(&report)
	for _, c := range report.Checks {
		if c.Status == status && c.Area != "links" && c.Area != "ports" {
			texts = append(texts, c.Area+": "+c.Text)
		}
	}
	return texts
}

// response has the status 0 if none has arrived.
type response struct {
	status int
	body   string
}

func (r response) ok() bool             { return r.status/100 == 2 }
func (r response) decode(into any) bool { return r.ok() && json.Unmarshal([]byte(r.body), into) == nil }

func (r response) isDenial() bool {
	return r.status == http.StatusUnauthorized || r.status == http.StatusForbidden || r.status == http.StatusNotFound
}

// field returns a value in the JSON body as text.
func (r response) field(path ...string) string {
	var value any
	r.decode(&value)
	for _, key := range path {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	return fmt.Sprint(value)
}

func (n *node) admin(method, route, body string) response {
	return n.request(method, adminPort+"/api/v1/"+route, "", body)
}

func (n *node) public(method, route, token, body string) response {
	return n.request(method, publicPort+"/api/v1/"+route, token, body)
}

func (n *node) request(method, target, token, body string) response {
	request, err := http.NewRequest(method, "http://"+n.ip+target, strings.NewReader(body))
	n.must(err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	r, err := client.Do(request)
	if err != nil {
		return response{body: err.Error()}
	}
	text, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return response{body: err.Error()}
	}
	return response{r.StatusCode, strings.TrimSpace(string(text))}
}

// require returns a response that must be a success.
func (n *node) require(what string, r response) response {
	if !r.ok() {
		n.violate(refused, what, "at %s: %v", n.name, r)
		n.stopIfViolated()
	}
	return r
}
