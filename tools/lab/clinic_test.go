//go:build lab && long && linux

package lab_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// clinic is a lab whose nodes are examined by atoll doctor. Each region is a network of its own with a resolver, at its client, that knows
// the names of the table.
type clinic struct {
	*testing.T
	*lab.Lab
	names     *names
	authority authority
}

// promptly is how long the doctor may take.
const promptly = 10 * time.Second

func newClinic(t *testing.T, topology lab.Topology) *clinic {
	t.Helper()
	c := &clinic{T: t, Lab: lab.New(t, topology), names: &names{records: map[string][]dns.RR{}}}
	c.authority = newAuthority(t, c.Folder("authority"))
	for _, r := range topology.Regions {
		answer(t, c.Client(r.Name), c.names)
		for _, host := range c.Nodes(r.Name) {
			resolve(t, host, c.Client(r.Name))
		}
		if host := c.NATClient(r.Name); host != nil {
			resolve(t, host, c.Client(r.Name))
		}
	}
	return c
}

// run has a shell set something up on a host.
func (c *clinic) run(host *lab.Namespace, script string, args ...any) {
	c.Helper()
	if _, err := host.Run(c.Context(), "sh", "-ec", fmt.Sprintf(script, args...)); err != nil {
		c.Error(err) // also while others are examined
	}
}

// patient is a node of a cluster.
type patient struct {
	clinic  *clinic
	host    *lab.Namespace
	process *lab.Process
	data    string
	program string
}

// start runs a node of a cluster with the flags given, and returns once it serves.
func (c *clinic) start(cluster string, host *lab.Namespace, flags ...string) *patient {
	c.Helper()
	return c.startOn(":", cluster, host, flags...)
}

// startOn has a shell set up what only the node is to see, such as a disk at $DATA.
func (c *clinic) startOn(setup, cluster string, host *lab.Namespace, flags ...string) *patient {
	c.Helper()
	p, err := c.launch(setup, cluster, host, flags...)
	if err != nil {
		c.Fatal(err)
	}
	return p
}

func (c *clinic) launch(setup, cluster string, host *lab.Namespace, flags ...string) (*patient, error) {
	p := &patient{clinic: c, host: host, data: c.Folder("data-" + host.Name), program: program(c.T)}
	secret := filepath.Join(c.Folder(cluster), "secret")
	if _, err := os.Stat(secret); err != nil {
		text, err := host.Run(c.Context(), p.program, "secret")
		if err == nil {
			err = os.WriteFile(secret, []byte(text), 0o600)
		}
		if err != nil {
			return nil, err
		}
	}
	var err error
	if p.process, err = host.Start("atoll", append([]string{
		"env", "SSL_CERT_FILE=" + c.authority.file, "SSL_CERT_DIR=" + p.data, "DATA=" + p.data, "sh", "-ec", setup + `; exec "$@"`, "sh",
		p.program, "run", "--secret-file", secret, "--data", p.data,
	}, flags...)...); err != nil {
		return nil, err
	}
	return p, p.process.Ready(30*time.Second, func(ctx context.Context) error {
		_, err := host.Get(ctx, "http://127.0.0.1:9090/about/health")
		return err
	})
}

// at is the address at which the others find a node, as flags want it.
func at(host *lab.Namespace) string { return host.Addr().String() }

// status is what a node says of its cluster.
func (p *patient) status(ctx context.Context) (status lab.ClusterStatus, err error) {
	text, err := p.host.Get(ctx, "http://127.0.0.1:9090/api/v1/cluster")
	if err == nil {
		err = json.Unmarshal(text, &status)
	}
	return status, err
}

// sees waits until a node knows of so many that live, itself among them, and has a link with each of the others.
func (p *patient) sees(living int) {
	p.clinic.Helper()
	p.await(living, living-1)
}

// await waits until a node knows of so many that live, and has so many links.
func (p *patient) await(living, links int) {
	p.clinic.Helper()
	if err := lab.Eventually(p.clinic.Context(), 30*time.Second, func(ctx context.Context) error {
		status, err := p.status(ctx)
		if err != nil {
			return err
		}
		alive, up := 0, 0
		for _, m := range status.Members {
			if m.State == "alive" {
				alive++
			}
		}
		for _, l := range status.Links {
			if l.Up {
				up++
			}
		}
		if alive != living || up != links {
			return fmt.Errorf("%s knows %d that live and has %d links, want %d and %d: %+v", p.host.Name, alive, up, living, links, status)
		}
		return nil
	}); err != nil {
		p.clinic.Error(err)
	}
}

// diagnosis is the report of atoll doctor.
type diagnosis struct {
	Status string    `json:"status"`
	Checks []finding `json:"checks"`
}

// finding is one line of it.
type finding struct {
	Area   string `json:"area"`
	Status string `json:"status"`
	Text   string `json:"text"`
	Do     string `json:"do"`
}

func (f finding) String() string {
	return fmt.Sprintf("%-4s %s: %s\n\t-> %s", f.Status, f.Area, f.Text, f.Do)
}

// wrong are the lines that are not ok.
func (d diagnosis) wrong() (all []finding) {
	for _, f := range d.Checks {
		if f.Status != "ok" {
			all = append(all, f)
		}
	}
	return all
}

// doctor examines a node as its operator would.
func (p *patient) doctor() (d diagnosis, err error) {
	began := time.Now()
	text, err := p.host.Run(p.clinic.Context(), p.program, "doctor", "--json")
	took := time.Since(began)
	if wrong := json.Unmarshal([]byte(text), &d); wrong != nil {
		return d, errors.Join(wrong, err)
	}
	if took > promptly {
		return d, fmt.Errorf("the doctor took %v", took)
	}
	return d, nil
}

// names is a table of DNS records that resolvers answer from.
type names struct {
	mu      sync.Mutex
	records map[string][]dns.RR // by name and type
}

// set replaces the records of a name and type: set("meet.example.org", "A", "192.0.2.1", "192.0.2.2").
func (n *names) set(name, kind string, values ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := name + ". " + kind
	n.records[key] = nil
	for _, v := range values {
		record, err := dns.NewRR(name + ". 1 IN " + kind + " " + v)
		if err != nil {
			panic(err)
		}
		n.records[key] = append(n.records[key], record)
	}
}

// ServeDNS answers from the table.
func (n *names) ServeDNS(w dns.ResponseWriter, question *dns.Msg) {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := new(dns.Msg).SetReply(question)
	reply.RecursionAvailable = true
	asked := question.Question[0]
	reply.Answer = n.records[strings.ToLower(asked.Name)+" "+dns.TypeToString[asked.Qtype]]
	if len(reply.Answer) == 0 {
		reply.Rcode = dns.RcodeNameError
		for key, records := range n.records {
			if strings.HasPrefix(key, strings.ToLower(asked.Name)+" ") && len(records) > 0 {
				reply.Rcode = dns.RcodeSuccess
			}
		}
	}
	_ = w.WriteMsg(reply) // who asked asks again
}

// answer makes a host a resolver.
func answer(t *testing.T, host *lab.Namespace, by dns.Handler) {
	t.Helper()
	packets, err := host.ListenPacket(":53")
	if err != nil {
		t.Fatal(err)
	}
	listener, err := host.Listen(":53")
	if err != nil {
		t.Fatal(err)
	}
	for _, server := range []*dns.Server{{PacketConn: packets, Handler: by}, {Listener: listener, Handler: by}} {
		go func() {
			if err := server.ActivateAndServe(); err != nil && !errors.Is(err, net.ErrClosed) {
				t.Errorf("the resolver of %s: %v", host.Name, err)
			}
		}()
		t.Cleanup(func() { _ = server.Shutdown() })
	}
}
