package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const (
	// adminTimeout bounds a request to the admin API.
	adminTimeout = 5 * time.Second
	// doctorTimeout is longer, because the node queries its peers.
	doctorTimeout = 20 * time.Second
	// maxResponseBytes bounds a response. A few thousand rooms take a few megabytes.
	maxResponseBytes = 64 << 20
	// maxRefusalBytes bounds the text of an error response.
	maxRefusalBytes = 16 << 10
)

// adminFlags are the flags of every command that reaches a running node.
type adminFlags struct {
	Admin  string `placeholder:"ADDR" help:"Address or Unix socket of the node's admin API (default: ATOLL_ADMIN, else admin of the settings, else ${admin})."`
	Config string `placeholder:"FILE" help:"Settings file of the node (default: ATOLL_CONFIG, else /etc/atoll/atoll.yaml)."`
}

// client returns a client for the node that the flags, the environment or the settings file name.
func (f adminFlags) client(s streams) (adminClient, error) {
	addr, err := f.address(s.err)
	if err == nil && addr.Port == 0 && addr.Socket == "" {
		err = fmt.Errorf("--admin: %q is not an address to connect to", addr)
	}
	return adminClient{addr}, err
}

func (f adminFlags) address(warnings io.Writer) (config.Addr, error) {
	if text := cmp.Or(f.Admin, textfile.Value(os.Getenv("ATOLL_ADMIN"))); text != "" {
		addr, err := config.ParseAdmin(text, os.Getenv("HOME"))
		if err != nil {
			return addr, fmt.Errorf("--admin: %w", err)
		}
		return addr, nil
	}
	cfg, err := config.Peek("admin", f.Config, unitSettingsFile, os.Environ())
	if err != nil && f.Config == "" { // a node outlives a bad edit of its file, and must still be drained and diagnosed
		_, _ = fmt.Fprintf(warnings, "atoll: warning: trying %s, because the settings cannot be read: %s\n", config.DefaultAdmin, errorLines(err)[0])
		return config.Default().Admin, nil
	}
	return cfg.Admin, err
}

// jsonFlags are those of a command that can also print its result as JSON.
type jsonFlags struct {
	adminFlags

	JSON bool `name:"json" help:"Print JSON."`
}

// print writes the result as JSON, or else the text.
func (f jsonFlags) print(w io.Writer, result any, text string) error {
	if !f.JSON {
		_, err := io.WriteString(w, text)
		return err
	}
	encoded, err := json.MarshalIndent(result, "", "  ")
	if err != nil {
		return err
	}
	var escaped []byte
	for _, r := range string(encoded) + "\n" {
		if r != '\n' && controlsTerminal(r) { // package json escapes only some of them
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	_, err = w.Write(escaped)
	return err
}

// adminClient sends requests to a node's admin API. It ignores the environment's HTTP proxy, which must not come between
// a node and its operator.
type adminClient struct{ addr config.Addr }

// refusalError is a response whose status is not 2xx.
type refusalError struct {
	status int
	text   string // printable, possibly several lines
}

func (e refusalError) Error() string {
	return fmt.Sprintf("%d %s: %s", e.status, http.StatusText(e.status), e.text)
}

// baseURL reaches a wildcard address through loopback.
func (c adminClient) baseURL() string {
	addr := c.addr
	if addr.Socket != "" {
		return "http://localhost"
	}
	if ip, err := netip.ParseAddr(addr.Host); addr.Host == "" || err == nil && ip.IsUnspecified() {
		addr.Host = "127.0.0.1"
		if err == nil && ip.Is6() {
			addr.Host = "::1"
		}
	}
	return "http://" + addr.String()
}

func (c adminClient) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if c.addr.Socket != "" {
		network, address = "unix", c.addr.Socket
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// do sends a request and returns a 2xx response. timeout bounds the wait for its header.
func (c adminClient) do(ctx context.Context, timeout time.Duration, method, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.baseURL()+path, body)
	if err != nil {
		return nil, err
	}
	response, err := (&http.Transport{DialContext: c.dial, DisableKeepAlives: true, ResponseHeaderTimeout: timeout}).RoundTrip(request)
	if err != nil {
		return nil, c.explainNoResponse(err)
	}
	if response.StatusCode/100 == 2 {
		return response, nil
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxRefusalBytes))
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	for i, line := range lines {
		lines[i] = printable(line)
	}
	return nil, fmt.Errorf("%s answers %w", c.addr, refusalError{response.StatusCode, strings.Join(lines, "\n")})
}

// call sends a request and decodes the JSON of its response into result.
func (c adminClient) call(timeout time.Duration, method, path string, body io.Reader, result any) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	response, err := c.do(ctx, timeout, method, path, body)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if err := json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(result); err != nil {
		return fmt.Errorf("%s: the response is not from an Atoll node: %w", c.addr, err)
	}
	return nil
}

// explainNoResponse adds the likely cause to a failed request. The kernel accepts connections even for a node that is out
// of file descriptors.
func (c adminClient) explainNoResponse(err error) error {
	var op *net.OpError
	switch {
	case c.addr.Socket != "" && errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("only the node's user and root may use %s: %w", c.addr, err)
	case errors.Is(err, context.DeadlineExceeded) && !(errors.As(err, &op) && op.Op == "dial"):
		return fmt.Errorf("%s accepts connections but does not answer; if the node's log says that no file descriptors are left, raise its LimitNOFILE: %w", c.addr, err)
	}
	return fmt.Errorf("no node answers at %s: %w; check that it runs, and that this is its --admin", c.addr, err)
}
