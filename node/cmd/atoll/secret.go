package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
)

// heartbeatWait lets the heartbeats arrive that report a step which was just taken at a peer.
const heartbeatWait = 2 * time.Second

type secretCommand struct {
	New    secretNewCommand    `cmd:"" default:"1" help:"Print a new secret (the default)."`
	Add    secretAddCommand    `cmd:"" help:"Make this node accept a further secret."`
	Use    secretUseCommand    `cmd:"" help:"Make this node sign with a secret that all nodes have."`
	Remove secretRemoveCommand `cmd:"" help:"Make this node refuse a secret with which no node signs."`
	List   secretListCommand   `cmd:"" help:"Show the fingerprints of each node's secrets."`
}

type secretNewCommand struct{}

// Run prints a new secret.
func (secretNewCommand) Run(s streams) error {
	_, err := fmt.Fprintln(s.out, identity.NewSecret().Reveal())
	return err
}

// secretFlags name the secret file and the node that reads it.
type secretFlags struct {
	adminFlags
	SecretFile string `placeholder:"FILE" env:"ATOLL_SECRET_FILE" help:"The secret file. By default, that of the running node."`
}

type secretAddCommand struct {
	secretFlags
	From string `arg:"" optional:"" help:"File with the new secret. By default, standard input."`
}

// Run appends a secret to the file.
func (c secretAddCommand) Run(s streams) error {
	added, err := c.read(s)
	if err != nil {
		return fmt.Errorf("read the new secret: %w", err)
	}
	if len(added.Secrets) > 1 {
		return errors.New("read the new secret: there are several; want one")
	}
	return c.edit(s, nil, func(f secret.File) (secret.File, error) { return f.Add(added.Secrets[0]) })
}

func (c secretAddCommand) read(s streams) (secret.File, error) {
	switch {
	case strings.Contains(strings.ToLower(c.From), "atoll1-"):
		_, _ = fmt.Fprintln(s.err, "atoll: every user of this machine can see an argument in the process list; prefer a file or standard input")
		return secret.Parse([]byte(c.From))
	case c.From != "" && c.From != "-":
		return secret.Read(c.From)
	}
	line, err := readSecretLine(s.err, "New secret")
	if err != nil {
		return secret.File{}, err
	}
	return secret.Parse([]byte(line))
}

// secretStep is a step that can split the cluster.
type secretStep struct {
	secretFlags
	Fingerprint string   `arg:"" help:"The secret's fingerprint, as atoll secret list shows it."`
	Evict       []string `placeholder:"NODE" help:"A node that is to be cut off."`
	Force       bool     `help:"Take the step whatever other nodes report."`
}

type (
	secretUseCommand    struct{ secretStep }
	secretRemoveCommand struct{ secretStep }
)

// Run moves a secret to the top of the file.
func (c secretUseCommand) Run(s streams) error { return c.take(s, secret.File.Use) }

// Run deletes a secret from the file.
func (c secretRemoveCommand) Run(s streams) error { return c.take(s, secret.File.Remove) }

func (c secretStep) take(s streams, step func(secret.File, identity.Fingerprint) (secret.File, error)) error {
	var fingerprint identity.Fingerprint
	if err := fingerprint.UnmarshalText([]byte(c.Fingerprint)); err != nil {
		return fmt.Errorf("%w, as `atoll secret list` shows them", err)
	}
	return c.edit(s, c.check, func(f secret.File) (secret.File, error) { return step(f, fingerprint) })
}

// check refuses secrets that would cut off a live peer, and names the peers that it lets pass.
func (c secretStep) check(s streams, next []identity.Fingerprint) error {
	var notes []error
	err := c.await(heartbeatWait, func(cluster admin.Cluster) error {
		var refusals []error
		notes = nil
		own := ownSecrets(cluster)
		for _, m := range cluster.Members {
			err := conflict(next, m)
			isEvicted := len(own) > 0 && len(m.Secrets) > 0 && conflict(own, m) != nil // gossip lists it for a while longer
			isUp := m.State == "alive" && !isEvicted || m.State == "apart" || slices.ContainsFunc(cluster.Links, func(l admin.Link) bool { return l.To == m.Name && l.Up })
			switch {
			case err == nil, m.Self, m.State == "left":
			case !isUp || c.Force || slices.Contains(c.Evict, m.Name):
				notes = append(notes, fmt.Errorf("%w, and is cut off until it has this file", err))
			default:
				refusals = append(refusals, fmt.Errorf("nothing was changed: %w; take the previous step there, or cut it off with --evict %s", err, printable(m.Name)))
			}
		}
		return errors.Join(refusals...)
	})
	if err == nil && notes != nil {
		report(s.err, errors.Join(notes...))
	}
	return err
}

// conflict says why a node with these secrets cannot work with a member.
func conflict(own []identity.Fingerprint, m admin.Member) error {
	switch name := printable(m.Name); {
	case len(m.Secrets) == 0:
		return fmt.Errorf("node %s has not reported its secrets", name)
	case !slices.Contains(m.Secrets, own[0]):
		return fmt.Errorf("node %s lacks the secret %v", name, own[0])
	case !slices.Contains(own, m.Secrets[0]):
		return fmt.Errorf("node %s signs with the secret %v", name, m.Secrets[0])
	}
	return nil
}

// edit changes the secret file if check, which may be nil, agrees, and waits until the node has applied it.
func (c secretFlags) edit(s streams, check func(streams, []identity.Fingerprint) error, change func(secret.File) (secret.File, error)) error {
	cluster, nodeErr := c.cluster()
	path := cmp.Or(c.SecretFile, sourceOf(cluster))
	switch {
	case path != "":
	case nodeErr != nil:
		return fmt.Errorf("%w; name the file of a stopped node with --secret-file", nodeErr)
	default:
		return errors.New("the node follows no secret file; start it with --secret-file")
	}
	unlock, err := data.TryLock(path)
	if err != nil {
		return err
	}
	defer unlock()
	before, err := secret.Read(path)
	if err != nil {
		return err
	}
	after, err := change(before)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if nodeErr == nil && !slices.ContainsFunc(before.Secrets, func(s identity.Secret) bool { return slices.Contains(ownSecrets(cluster), s.Fingerprint()) }) {
		nodeErr = errors.New("the running node has none of the file's secrets")
	}
	next := identity.Fingerprints(after.Secrets)
	if nodeErr != nil {
		report(s.err, fmt.Errorf("the step is not checked against the cluster: %w", nodeErr))
	} else if check != nil {
		if err := check(s, next); err != nil {
			return err
		}
	}
	if err := data.Edit(path, after.Bytes(), nil); err != nil {
		return err
	}
	_, _ = fmt.Fprintf(s.out, "%s: %s\n", path, describeSecrets(next))
	if nodeErr != nil || !isSameFile(path, sourceOf(cluster)) {
		_, err = fmt.Fprintln(s.out, "Before the next step, wait until `atoll secret list` shows this at every node.")
		return err
	}
	return c.awaitReload(cluster, next)
}

func (c secretFlags) awaitReload(cluster admin.Cluster, want []identity.Fingerprint) error {
	if secret.IsCredential(cluster.Here.SecretFile) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if out, err := exec.CommandContext(ctx, "systemctl", "reload", "atoll").CombinedOutput(); err != nil {
			return fmt.Errorf("the file is changed, but `systemctl reload atoll` failed: %w: %q", err, out)
		}
	}
	return c.await(3*watch.MaxDelay, func(cluster admin.Cluster) error {
		if !slices.Equal(ownSecrets(cluster), want) {
			return fmt.Errorf("the file is changed, but the node has not applied it: %s", printable(cmp.Or(cluster.Here.SecretError, "restart it")))
		}
		return nil
	})
}

// await polls the node until check accepts its report, and returns the last error.
func (c secretFlags) await(limit time.Duration, check func(admin.Cluster) error) error {
	for deadline := time.Now().Add(limit); ; time.Sleep(200 * time.Millisecond) {
		cluster, err := c.cluster()
		if err == nil {
			err = check(cluster)
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func (c secretFlags) cluster() (cluster admin.Cluster, err error) {
	client, err := c.client(streams{io.Discard, io.Discard}) // polling would repeat its warning
	if err == nil {
		err = client.call(adminTimeout, http.MethodGet, "/api/v1/cluster", nil, &cluster)
	}
	return cluster, err
}

// sourceOf returns the file that the operator edits to change a node's secrets.
func sourceOf(c admin.Cluster) string {
	if secret.IsCredential(c.Here.SecretFile) {
		return unitSecretFile
	}
	return c.Here.SecretFile
}

func isSameFile(a, b string) bool {
	one, errOne := os.Stat(a)
	other, errOther := os.Stat(b)
	return errOne == nil && errOther == nil && os.SameFile(one, other)
}

func ownSecrets(c admin.Cluster) []identity.Fingerprint {
	if i := slices.IndexFunc(c.Members, func(m admin.Member) bool { return m.Self }); i >= 0 {
		return c.Members[i].Secrets
	}
	return nil
}

func describeSecrets(all []identity.Fingerprint) string {
	if len(all) == 0 {
		return "unknown"
	}
	parts := []string{"signs with " + all[0].String()}
	for _, f := range all[1:] {
		parts = append(parts, "accepts "+f.String())
	}
	return strings.Join(parts, ", ")
}

type secretListCommand struct{ secretFlags }

// Run prints the fingerprints of the file that was named, and those of every node.
func (c secretListCommand) Run(s streams) error {
	if c.SecretFile != "" {
		f, err := secret.Read(c.SecretFile)
		if err != nil {
			return err
		}
		_, _ = fmt.Fprintf(s.out, "%s: %s\n", c.SecretFile, describeSecrets(identity.Fingerprints(f.Secrets)))
	}
	cluster, err := c.cluster()
	switch {
	case err != nil && c.SecretFile == "":
		return err
	case err != nil:
		report(s.err, err)
		return nil
	case cluster.Here.SecretError != "":
		_, _ = fmt.Fprintln(s.out, "! the secret file is not applied: "+printable(cluster.Here.SecretError))
	}
	t := tabwriter.NewWriter(s.out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(t, "NODE\tSTATE\tSECRETS")
	for _, m := range cluster.Members {
		if m.Self {
			m.Name += " (this one)"
		}
		_, _ = fmt.Fprintf(t, "%s\t%s\t%s\n", printable(m.Name), printable(m.State), describeSecrets(m.Secrets))
	}
	return t.Flush()
}

// secretProblems returns the lines of atoll status about the secret file and an unfinished rotation.
func secretProblems(c admin.Cluster) (all []string) {
	if c.Here.SecretError != "" {
		all = append(all, "the secret file is not applied: "+c.Here.SecretError)
	}
	alive := slices.DeleteFunc(slices.Clone(c.Members), func(m admin.Member) bool { return m.State != "alive" })
	if slices.ContainsFunc(alive, func(m admin.Member) bool { return len(m.Secrets) > 1 }) {
		for _, m := range alive {
			all = append(all, fmt.Sprintf("the secret is being rotated: %s: %s", m.Name, describeSecrets(m.Secrets)))
		}
	}
	return all
}
