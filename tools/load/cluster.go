package load

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// Cluster is a set of node processes on loopback that share a secret.
type Cluster struct {
	Nodes []*Node
	dir   string
	seed  string // mesh address of the first node
}

// StartCluster runs a binary n times, all joining the first, and returns once every node knows every other. The flags are
// as for [StartNode].
func StartCluster(ctx context.Context, binary string, n int, flags ...string) (*Cluster, error) {
	folder, err := os.MkdirTemp("", "atoll-cluster-")
	if err != nil {
		return nil, fmt.Errorf("make folder: %w", err)
	}
	c := &Cluster{dir: folder}
	if err := c.start(ctx, binary, n, flags); err != nil {
		return nil, errors.Join(fmt.Errorf("start cluster: %w", err), c.Stop())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, binary string, n int, flags []string) error {
	secret, err := exec.CommandContext(ctx, binary, "secret").Output()
	if err != nil {
		return fmt.Errorf("make secret: %w", err)
	}
	if err := os.WriteFile(c.secretFile(), secret, 0o600); err != nil {
		return fmt.Errorf("keep secret: %w", err)
	}
	for range n {
		if err := c.add(ctx, binary, flags...); err != nil {
			return err
		}
	}
	return c.awaitMembership(ctx)
}

func (c *Cluster) secretFile() string { return filepath.Join(c.dir, "secret") }

// Add starts one more node, of any binary and with further flags, and returns it once every node knows every other.
func (c *Cluster) Add(ctx context.Context, binary string, flags ...string) (*Node, error) {
	if err := c.add(ctx, binary, flags...); err != nil {
		return nil, err
	}
	return c.Nodes[len(c.Nodes)-1], c.awaitMembership(ctx)
}

func (c *Cluster) add(ctx context.Context, binary string, flags ...string) error {
	mesh, err := freePair()
	if err != nil {
		return err
	}
	number := len(c.Nodes) + 1
	args := []string{"--secret-file", c.secretFile(), "--mesh", mesh, "--region", fmt.Sprintf("r%d", number)}
	if c.seed == "" {
		c.seed = mesh
	} else {
		args = append(args, "--join", c.seed)
	}
	node, err := startNode(ctx, binary, append(args, flags...)...)
	if err != nil {
		return fmt.Errorf("node %d: %w", number, err)
	}
	c.Nodes = append(c.Nodes, node)
	return nil
}

// awaitMembership waits until every node reports all members as alive.
func (c *Cluster) awaitMembership(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for _, n := range c.Nodes {
		for {
			alive, err := n.alive(ctx)
			if err == nil && alive == len(c.Nodes) {
				break
			}
			select {
			case <-time.After(50 * time.Millisecond):
			case <-n.child.ended:
				return n.child.Failure()
			case <-ctx.Done():
				return fmt.Errorf("%s knows %d of %d members: %w\n%s", n.Admin, alive, len(c.Nodes), errors.Join(ctx.Err(), err), n.Log())
			}
		}
	}
	return nil
}

// alive returns how many members a node reports as alive.
func (n *Node) alive(ctx context.Context) (alive int, err error) {
	raw, err := n.Get(ctx, "/api/v1/cluster")
	if err != nil {
		return 0, err
	}
	var cluster struct {
		Members []struct {
			State string `json:"state"`
		} `json:"members"`
	}
	if err := json.Unmarshal(raw, &cluster); err != nil {
		return 0, fmt.Errorf("read /api/v1/cluster: %w", err)
	}
	for _, m := range cluster.Members {
		if m.State == "alive" {
			alive++
		}
	}
	return alive, nil
}

// Stop stops all nodes and removes their data. It returns an error if one had to be killed.
func (c *Cluster) Stop() error {
	var errs []error
	for _, n := range c.Nodes {
		errs = append(errs, n.Stop())
	}
	return errors.Join(append(errs, os.RemoveAll(c.dir))...)
}

// freePair returns a loopback address whose port is free for TCP and UDP, and whose next port is free for UDP.
func freePair() (string, error) {
	for range 100 {
		ports, err := freePorts(1)
		if err != nil {
			return "", err
		}
		address, err := net.ResolveUDPAddr("udp4", ports[0])
		if err != nil {
			return "", fmt.Errorf("find free ports: %w", err)
		}
		address.Port++
		if !reserve(address.String()) {
			continue
		}
		next, err := net.ListenUDP("udp4", address)
		if err != nil {
			continue
		}
		return ports[0], next.Close()
	}
	return "", errors.New("find free ports: no two in a row")
}
