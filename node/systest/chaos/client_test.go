package chaos

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// intent is what a person has chosen. The client brings the node in line with it whenever it can.
type intent struct {
	microphone, camera, screen bool
	view                       view
	nackUntil                  time.Time
	resumeAt                   string // drop the socket and resume at this node
	reload, gone               bool
}

// client is one person's browser. It joins again when its session is lost.
type client struct {
	w          *world
	name, room string
	host       *simnet.Host
	plain      bool                    // without SSRC rewriting
	firefox    bool                    // else Chromium
	stranger   bool                    // does not know the password, and no moderator admits it
	password   string                  // typed when the room asks for it; belongs to run
	home       string                  // the node to try first; belongs to run
	machine    atomic.Pointer[machine] // where its socket was last

	mu      sync.Mutex
	intent  intent
	outbox  []string
	ticket  string
	entered time.Time // when it last joined without a ticket
	reloads []reload
	refused bool     // by a password or a lobby
	session *session // nil between two sessions
}

func (c *client) logf(format string, args ...any) {
	c.w.logf("%s %s "+format, append([]any{c.name, c.endpoint()}, args...)...)
}

func (c *client) change(f func(*intent)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(&c.intent)
}

func (c *client) wants() (i intent) {
	c.change(func(now *intent) { i = *now })
	return i
}

func (c *client) hangUp() { c.change(func(i *intent) { i.gone = true }) }

func (c *client) say(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outbox = append(c.outbox, text)
}

func (c *client) current() *session {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session
}

func (c *client) endpoint() string {
	if s := c.current(); s != nil {
		return s.Endpoint()
	}
	return ""
}

func (c *client) setSession(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session = s
}

// nodes returns all nodes, the client's home first.
func (c *client) nodes() []string {
	all := []string{c.home}
	for _, m := range c.w.Machines {
		if !slices.Contains(all, socket(m)) {
			all = append(all, socket(m))
		}
	}
	return all
}

func (c *client) run() {
	for attempt := 0; !c.wants().gone; attempt++ {
		at := c.nodes()[attempt%len(c.w.Machines)]
		s, err := c.enter(at)
		if err != nil {
			c.logf("cannot join at %s: %s", at, cause(err))
			if lacksPassword(err) {
				c.password, attempt = password, attempt-1
			}
			time.Sleep(500 * time.Millisecond)
			continue
		}
		c.home, attempt = at, -1
		c.machine.Store(c.w.machineAt(at))
		c.setSession(s)
		c.endReload()
		c.logf("is in %s at %s (plain: %v)", c.room, at, c.plain)
		s.attend()
		c.setSession(nil)
	}
}

// cause is the end of an error's text, without the URLs before it.
func cause(err error) string {
	text := err.Error()
	return text[strings.LastIndex(text, ": ")+1:]
}

// clientNetwork gives up on a node that does not answer as soon as the page prefers another one.
type clientNetwork struct{ testcluster.ClientNetwork }

func networkOf(host *simnet.Host) participant.Network {
	return clientNetwork{testcluster.ClientNetwork{Host: host}}
}

func (n clientNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 750*time.Millisecond)
	defer cancel()
	conn, err := n.DialContext(ctx, network, address)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	return conn, nil
}
