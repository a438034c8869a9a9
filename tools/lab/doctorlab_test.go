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

// doctorLab is a lab whose nodes run atoll doctor. Each region is a separate network whose client host runs a resolver for
// the DNS table.
type doctorLab struct {
	*testing.T
	*lab.Lab
	dns       *dnsTable
	authority authority
}

const doctorTimeout = 10 * time.Second

func newDoctorLab(t *testing.T, topology lab.Topology) *doctorLab {
	t.Helper()
	c := &doctorLab{T: t, Lab: lab.New(t, topology), dns: &dnsTable{records: map[string][]dns.RR{}}}
	c.authority = newAuthority(t, c.Folder("authority"))
	for _, r := range topology.Regions {
		serveDNS(t, c.Client(r.Name), c.dns)
		for _, host := range c.Nodes(r.Name) {
			resolve(t, host, c.Client(r.Name))
		}
		if host := c.NATClient(r.Name); host != nil {
			resolve(t, host, c.Client(r.Name))
		}
	}
	return c
}

// run runs a shell script on a host.
func (c *doctorLab) run(host *lab.Namespace, script string, args ...any) {
	c.Helper()
	if _, err := host.Run(c.Context(), "sh", "-ec", fmt.Sprintf(script, args...)); err != nil {
		c.Error(err) // not Fatal: other clusters run in parallel
	}
}

type doctorNode struct {
	lab     *doctorLab
	host    *lab.Namespace
	process *lab.Process
	data    string
	program string
}

// start runs a node of a cluster with the flags given, and returns once it serves.
func (c *doctorLab) start(cluster string, host *lab.Namespace, flags ...string) *doctorNode {
	c.Helper()
	return c.startOn(":", cluster, host, flags...)
}

// startOn first runs a shell script that sets up what only the node sees, such as a disk at $DATA.
func (c *doctorLab) startOn(setup, cluster string, host *lab.Namespace, flags ...string) *doctorNode {
	c.Helper()
	p, err := c.launch(setup, cluster, host, flags...)
	if err != nil {
		c.Fatal(err)
	}
	return p
}

func (c *doctorLab) launch(setup, cluster string, host *lab.Namespace, flags ...string) (*doctorNode, error) {
	p := &doctorNode{lab: c, host: host, data: c.Folder("data-" + host.Name), program: program(c.T)}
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

// addrOf returns a host's address for use in flags.
func addrOf(host *lab.Namespace) string { return host.Addr().String() }

func (p *doctorNode) status(ctx context.Context) (status lab.ClusterStatus, err error) {
	text, err := p.host.Get(ctx, "http://127.0.0.1:9090/api/v1/cluster")
	if err == nil {
		err = json.Unmarshal(text, &status)
	}
	return status, err
}

// awaitMembers waits until a node counts that many live members, including itself, and has a link to each other one.
func (p *doctorNode) awaitMembers(alive int) {
	p.lab.Helper()
	p.await(alive, alive-1)
}

// await waits until a node has the given numbers of live members and links.
func (p *doctorNode) await(living, links int) {
	p.lab.Helper()
	if err := lab.Eventually(p.lab.Context(), 30*time.Second, func(ctx context.Context) error {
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
			return fmt.Errorf("%s has %d live members and %d links, want %d and %d: %+v", p.host.Name, alive, up, living, links, status)
		}
		return nil
	}); err != nil {
		p.lab.Error(err)
	}
}

// diagnosis is the report of atoll doctor.
type diagnosis struct {
	Status string    `json:"status"`
	Checks []finding `json:"checks"`
}

type finding struct {
	Area   string `json:"area"`
	Status string `json:"status"`
	Text   string `json:"text"`
	Do     string `json:"do"`
}

func (f finding) String() string {
	return fmt.Sprintf("%-4s %s: %s\n\t-> %s", f.Status, f.Area, f.Text, f.Do)
}

// problems returns the findings that are not ok.
func (d diagnosis) problems() (all []finding) {
	for _, f := range d.Checks {
		if f.Status != "ok" {
			all = append(all, f)
		}
	}
	return all
}

// doctor runs atoll doctor on the node.
func (p *doctorNode) doctor() (d diagnosis, err error) {
	started := time.Now()
	text, err := p.host.Run(p.lab.Context(), p.program, "doctor", "--json")
	elapsed := time.Since(started)
	if problems := json.Unmarshal([]byte(text), &d); problems != nil {
		return d, errors.Join(problems, err)
	}
	if elapsed > doctorTimeout {
		return d, fmt.Errorf("the doctor took %v", elapsed)
	}
	return d, nil
}

// dnsTable holds the records that the resolvers serve.
type dnsTable struct {
	mu      sync.Mutex
	records map[string][]dns.RR // by name and type
}

// set replaces the records of a name and type: set("meet.example.org", "A", "192.0.2.1", "192.0.2.2").
func (n *dnsTable) set(name, kind string, values ...string) {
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

func (n *dnsTable) ServeDNS(w dns.ResponseWriter, question *dns.Msg) {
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
	_ = w.WriteMsg(reply) // the client retries
}

// serveDNS runs a DNS server on a host.
func serveDNS(t *testing.T, host *lab.Namespace, by dns.Handler) {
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
