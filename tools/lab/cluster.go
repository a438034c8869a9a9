//go:build linux

package lab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// Cluster is a set of nodes that share a secret, each in its own region.
type Cluster struct {
	Members       []*Member // in the order of their first start
	IPv6          bool      // nodes reach each other by IPv6 alone
	DiscoverAddrs bool      // omit --advertise
	Program       string    // binary of the nodes that start from now on
	lab           *Lab
	secret        string // path of the file
}

// Member is one node of a cluster.
type Member struct {
	Region  string
	Name    string // chosen by the node
	Process *Process
	host    *Namespace
	argv    []string
}

const (
	webPort      = 8080
	meshPort     = 7946
	startTimeout = 20 * time.Second
)

// Cluster generates a secret and returns a cluster without nodes.
func (l *Lab) Cluster(program string) (*Cluster, error) {
	secret, err := exec.Command(program, "secret").Output()
	if err != nil {
		return nil, fmt.Errorf("make a cluster secret: %w", err)
	}
	c := &Cluster{lab: l, Program: program, secret: filepath.Join(l.Folder("cluster"), "secret")}
	if err := os.WriteFile(c.secret, secret, 0o600); err != nil {
		return nil, fmt.Errorf("keep the cluster secret: %w", err)
	}
	return c, nil
}

// Start runs a node in a region and returns once it serves. The first node founds the cluster; the others get only its
// address and the secret.
func (c *Cluster) Start(region string, flags ...string) (*Member, error) {
	return c.StartOn(c.lab.Node(region), region, flags...)
}

// StartOn is Start on any host. The node's region need not be one of the topology.
func (c *Cluster) StartOn(host *Namespace, region string, flags ...string) (*Member, error) {
	m := &Member{Region: region, host: host}
	mesh, advertise := fmt.Sprintf(":%d", meshPort), m.host.Addr().String()
	if c.IPv6 {
		mesh, advertise = c.gossipAddr(m.host), m.host.Addr6().String()+","+advertise
	}
	m.argv = []string{
		c.Program, "run", "--region", region, "--http", fmt.Sprintf(":%d", webPort), "--media", ":10000", "--mesh", mesh,
		"--admin", "127.0.0.1:9090", "--turn", "off",
		"--secret-file", c.secret, "--data", filepath.Join(c.lab.Folder("cluster"), region),
	}
	if !c.DiscoverAddrs {
		m.argv = append(m.argv, "--advertise", advertise)
	}
	if len(c.Members) > 0 {
		m.argv = append(m.argv, "--join", c.gossipAddr(c.Members[0].host))
	}
	m.argv = append(m.argv, flags...)
	if err := m.run(); err != nil {
		return nil, fmt.Errorf("start a node in %s: %w", region, err)
	}
	c.Members = append(c.Members, m)
	return m, nil
}

func (c *Cluster) gossipAddr(host *Namespace) string {
	if c.IPv6 {
		return netip.AddrPortFrom(host.Addr6(), meshPort).String()
	}
	return netip.AddrPortFrom(host.Addr(), meshPort).String()
}

func (m *Member) run() (err error) {
	if m.Process, err = m.host.Start("atoll", m.argv...); err != nil {
		return err
	}
	return m.Process.Ready(startTimeout, func(ctx context.Context) error {
		status, err := m.Cluster(ctx)
		if err != nil {
			return err
		}
		if m.Name != "" && m.Name != status.Self {
			return fmt.Errorf("the node's name is %s, was %s", status.Self, m.Name)
		}
		m.Name = status.Self
		return nil
	})
}

// Kill ends a node as a crash would. Its data stays.
func (m *Member) Kill() { m.Process.Kill() }

// Restart runs a node that was killed with the same flags and data.
func (m *Member) Restart() error {
	select {
	case <-m.Process.Exited():
	default:
		return errors.New("the node is still running")
	}
	if err := m.run(); err != nil {
		return fmt.Errorf("start the node in %s again: %w", m.Region, err)
	}
	return nil
}

// RestartAs is Restart with another program, as in an upgrade.
func (m *Member) RestartAs(program string) error {
	m.argv[0] = program
	return m.Restart()
}

// Origin returns the origin of the node's web client.
func (m *Member) Origin() string { return Origin(m.host) }

// Origin returns the web origin of a cluster node on a host, even before that node runs.
func Origin(host *Namespace) string { return fmt.Sprintf("http://%s:%d", host.Addr(), webPort) }

// Member returns the node of a region. It panics when none was started there.
func (c *Cluster) Member(region string) *Member {
	for _, m := range c.Members {
		if m.Region == region {
			return m
		}
	}
	panic(fmt.Sprintf("no node was started in %q", region))
}

// Region returns the region of a named node, or "" if the name is unknown.
func (c *Cluster) Region(name string) string {
	for _, m := range c.Members {
		if m.Name == name {
			return m.Region
		}
	}
	return ""
}

// Await waits until [Cluster.CheckMembership] succeeds.
func (c *Cluster) Await(ctx context.Context, timeout time.Duration) error {
	return Eventually(ctx, timeout, c.CheckMembership)
}

// CheckMembership returns an error unless every node serves clients, and sees exactly the cluster's members as alive.
func (c *Cluster) CheckMembership(ctx context.Context) error {
	var errs []error
	for _, m := range c.Members {
		status, err := m.Cluster(ctx)
		if err == nil { // a new member serves only when it has the cluster's settings
			_, err = m.host.Get(ctx, "http://127.0.0.1:9090/about/health")
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		alive := map[string]bool{}
		for _, other := range status.Members {
			if other.State == "alive" {
				alive[other.Name] = true
			}
		}
		for _, other := range c.Members {
			if !alive[other.Name] {
				errs = append(errs, fmt.Errorf("%s does not see %s as alive", m.Region, other.Region))
			}
			delete(alive, other.Name)
		}
		for name := range alive {
			errs = append(errs, fmt.Errorf("%s sees the unknown node %s as alive", m.Region, name))
		}
	}
	return errors.Join(errs...)
}

// PartitionSides cuts every link between a region of one side and one of the other.
func (l *Lab) PartitionSides(one, other []string) error { return eachPair(one, other, l.Partition) }

// HealSides reverts PartitionSides.
func (l *Lab) HealSides(one, other []string) error { return eachPair(one, other, l.Heal) }

func eachPair(one, other []string, do func(a, b string) error) error {
	var errs []error
	for _, a := range one {
		for _, b := range other {
			errs = append(errs, do(a, b))
		}
	}
	return errors.Join(errs...)
}
