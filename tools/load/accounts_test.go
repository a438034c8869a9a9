//go:build load

package load_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/release"
)

const released = "../../" + release.Program

// accountsNode is a node whose binary can be exchanged.
type accountsNode struct {
	*load.Node
	program, file string
}

// accountsCluster knows the line that each account should have.
type accountsCluster struct {
	t       *testing.T
	running map[*accountsNode]bool
	want    map[string]string
}

func (c *accountsCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func startAccountsCluster(t *testing.T, program string) (c *accountsCluster, nodes [3]*accountsNode) {
	c = &accountsCluster{t, map[*accountsNode]bool{}, map[string]string{}}
	cluster, err := load.StartCluster(t.Context(), program, 0)
	c.check(err)
	dir := t.TempDir()
	t.Cleanup(func() { c.check(cluster.Stop()) })
	for i := range nodes {
		n := &accountsNode{program: filepath.Join(dir, fmt.Sprint("atoll", i)), file: filepath.Join(dir, fmt.Sprint("accounts", i))}
		c.install(n, program)
		n.Node, err = cluster.Add(t.Context(), n.program, "--login", fmt.Sprintf(`{"accounts": %q}`, n.file))
		c.check(err)
		nodes[i], c.running[n] = n, true
	}
	return c, nodes
}

func (c *accountsCluster) install(n *accountsNode, program string) {
	program, err := filepath.Abs(program)
	c.check(errors.Join(err, os.RemoveAll(n.program), os.Symlink(program, n.program)))
}

func (c *accountsCluster) stop(nodes ...*accountsNode) {
	for _, n := range nodes {
		c.check(n.Terminate())
		delete(c.running, n)
	}
}

func (c *accountsCluster) start(program string, nodes ...*accountsNode) {
	c.t.Helper()
	for _, n := range nodes {
		c.install(n, program)
		c.check(n.Restart(c.t.Context()))
		c.running[n] = true
	}
	c.converge()
}

func (n *accountsNode) lines() map[string]string {
	contents, _ := os.ReadFile(n.file)
	lines := map[string]string{}
	for line := range strings.Lines(string(contents)) {
		if name, _, _ := strings.Cut(line, " "); name != "#" {
			lines[name] = line
		}
	}
	return lines
}

// user runs commands such as "add ann" at a node. Adding an account again changes its verifiers.
func (c *accountsCluster) user(n *accountsNode, commands ...string) {
	c.t.Helper()
	for _, command := range commands {
		verb, name, _ := strings.Cut(command, " ")
		cmd := exec.CommandContext(c.t.Context(), n.program, "user", verb, name, "--file", n.file)
		cmd.Stdin = strings.NewReader("a long password\n")
		if out, err := cmd.CombinedOutput(); err != nil {
			c.t.Fatalf("%s: %v: %s", command, err, out)
		}
		if c.want[name] = n.lines()[name]; verb == "remove" {
			delete(c.want, name)
		}
	}
	c.converge()
}

func (c *accountsCluster) converge() {
	c.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for n := range c.running {
		for !maps.Equal(n.lines(), c.want) {
			if time.Now().After(deadline) {
				c.t.Fatalf("%s has %.40q, want %.40q\n%s", n.file, n.lines(), c.want, n.Log())
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
}

func TestAccountsInAMixedCluster(t *testing.T) {
	c, n := startAccountsCluster(t, released)
	c.user(n[0], "add ann", "add bob", "add cid", "add dan")
	c.stop(n[1], n[2])
	c.start(binary(t), n[1], n[2])
	c.user(n[1], "add ann", "remove bob", "add eve")
	c.user(n[0], "add dan", "remove cid", "add fay")
	c.user(n[2], "add bob", "remove fay")
}

// The third node misses every change, and returns with its old lines.
func TestAccountsSurviveUpgradeAndRollback(t *testing.T) {
	c, n := startAccountsCluster(t, released)
	a, b, stale := n[0], n[1], n[2]
	c.user(a, "add ann", "add bob", "add cid", "add dan", "add eve")
	for _, step := range []struct{ remove, program, staleProgram string }{
		{"bob", binary(t), released},
		{"cid", released, released},
		{"dan", binary(t), binary(t)},
	} {
		c.stop(stale)
		c.user(a, "add ann", "remove "+step.remove, "add after-"+step.remove)
		c.stop(a, b)
		c.check(os.Remove(b.file))
		c.start(step.program, b) // alone, with only its data folder
		c.start(step.program, a)
		c.start(step.staleProgram, stale)
	}
	c.user(stale, "add cid")
}
