package load

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const startTimeout = 20 * time.Second

// Node is a node under test: the real binary as a child process, with its own data folder.
type Node struct {
	URL    string // of the XMPP WebSocket
	Domain string
	Site   string // http://host:port of the web listener
	Admin  string // http://host:port of the admin listener
	Media  string // host:port of the media port
	PID    int

	child *Process
	data  string
	argv  []string
}

// StartNode runs the binary, with further flags, on free ports of loopback and returns once it is healthy. A flag of the
// form GONAME=value is an environment variable of the Go runtime.
func StartNode(ctx context.Context, binary string, flags ...string) (*Node, error) {
	return startNode(ctx, binary, append([]string{"--mesh", "off"}, flags...)...)
}

func startNode(ctx context.Context, binary string, flags ...string) (*Node, error) {
	ports, err := freePorts(3)
	if err != nil {
		return nil, err
	}
	data, err := os.MkdirTemp("", "atoll-load-")
	if err != nil {
		return nil, fmt.Errorf("make data folder: %w", err)
	}
	n := &Node{URL: "ws://" + ports[0] + "/xmpp-websocket?room=load", Domain: "localhost", Admin: "http://" + ports[2], Media: ports[1], data: data}
	n.Site = "http://" + ports[0]
	isVariable := func(flag string) bool { return strings.HasPrefix(flag, "GO") && strings.Contains(flag, "=") }
	if variables := slices.DeleteFunc(slices.Clone(flags), func(f string) bool { return !isVariable(f) }); len(variables) > 0 {
		n.argv = append([]string{"env"}, variables...)
	}
	n.argv = slices.Concat(n.argv, []string{
		binary, "run", "--http", ports[0], "--media", ports[1], "--admin", ports[2], "--mesh", "127.0.0.1:0", "--data", data, "--turn", "off", "--log", "warn",
	}, slices.DeleteFunc(slices.Clone(flags), isVariable))
	if err := n.Restart(ctx); err != nil {
		_ = os.RemoveAll(data)
		return nil, err
	}
	return n, nil
}

// Kill ends the node with SIGKILL and keeps its data.
func (n *Node) Kill() {
	_ = n.child.cmd.Process.Kill()
	<-n.child.ended
}

// Terminate stops the node with SIGTERM and keeps its data. It returns an error if the node had to be killed.
func (n *Node) Terminate() error { return n.child.Stop() }

// Restart starts a stopped node again, with the same ports and data.
func (n *Node) Restart(ctx context.Context) error {
	child, err := Spawn("node", nil, n.argv...)
	if err != nil {
		return err
	}
	n.child, n.PID = child, child.PID()
	if err := n.healthy(ctx); err != nil {
		_ = child.Stop()
		return err
	}
	return nil
}

func (n *Node) healthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		_, err := n.Get(ctx, "/about/health")
		if err == nil {
			return nil
		}
		select {
		case <-n.child.ended:
			return n.child.Failure()
		case <-ctx.Done():
			return fmt.Errorf("wait for the node: %w\n%s", err, n.child.tail.String())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Get fetches a path from the admin listener. It closes the connection, so that the node keeps no state for it.
func (n *Node) Get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.Admin+path, nil)
	if err != nil {
		return nil, err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 16<<20))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("get %s: %s: %.200s", path, resp.Status, body)
	}
	return body, err
}

// Log returns the tail of the node's output.
func (n *Node) Log() string { return n.child.tail.String() }

// Stop stops the node and removes its data. It returns an error if the node had to be killed.
func (n *Node) Stop() error {
	err := n.Terminate()
	if remove := os.RemoveAll(n.data); err == nil {
		err = remove
	}
	return err
}

// StartControl runs the control server by the given command line and returns its URL.
func StartControl(ctx context.Context, argv []string) (*Process, string, error) {
	first := make(chan string, 1)
	c, err := Spawn("control server", first, argv...)
	if err != nil {
		return nil, "", err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	select {
	case url := <-first:
		return c, url, nil
	case <-c.ended:
		return nil, "", c.Failure()
	case <-ctx.Done():
		_ = c.Stop()
		return nil, "", fmt.Errorf("wait for the control server: %w\n%s", ctx.Err(), c.tail.String())
	}
}

// givenPorts holds the addresses that this process has handed out. The kernel offers a port again until its node has bound it.
var givenPorts sync.Map

// reserve reports whether an address had not been handed out yet.
func reserve(address string) bool {
	_, given := givenPorts.LoadOrStore(address, true)
	return !given
}

// FreeAddress returns a loopback address for a further listener of a node.
func FreeAddress() (string, error) {
	ports, err := freePorts(1)
	if err != nil {
		return "", err
	}
	return ports[0], nil
}

// freePorts returns n loopback addresses whose ports are currently free for TCP and UDP.
func freePorts(n int) ([]string, error) {
	var out []string
	for len(out) < n {
		tcp, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		defer func() { _ = tcp.Close() }()
		address := tcp.Addr().String()
		udp, err := net.ListenPacket("udp4", address)
		if err != nil {
			continue
		}
		_ = udp.Close()
		if reserve(address) {
			out = append(out, address)
		}
	}
	return out, nil
}
