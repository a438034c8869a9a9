package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// records is a table that all nodes of a test share.
type records[T any] map[string][]byte

func (r records[T]) Keys() []string { return slices.Sorted(maps.Keys(r)) }
func (r records[T]) Watch(func())   {}

func (r records[T]) Get(key string) (value T, ok bool) {
	ok = json.Unmarshal(r[key], &value) == nil
	return value, ok
}

func (r records[T]) Put(key string, value T) (err error) {
	r[key], err = json.Marshal(value)
	return err
}

func (r records[T]) Delete(key string) error {
	delete(r, key)
	return nil
}

// machine runs a service without a node.
type machine struct {
	*Service
	t        *testing.T
	dir      string
	edits    records[revision.Edit]
	joins    records[revision.Edit] // the table of its seed
	hasRun   bool
	alone    bool // it restarts without having met a peer
	flags    []string
	stored   []byte
	diskErr  error
	claimErr error
	applied  config.Config
	logged   strings.Builder
	prepare  func(*Config, *Bootstrap) // before each start
}

func (m *machine) Path() string                                      { return m.dir }
func (*machine) Gossiped() []member.Member                           { return nil }
func (*machine) QueryAll(context.Context) ([]member.Response, error) { return nil, nil }

func (*machine) IsCommitted() bool    { return false }
func (*machine) Accepts(string) bool  { return true }
func (m *machine) Claim(string) error { return m.claimErr }

func (m *machine) SyncWith(context.Context, member.Member) error {
	maps.Copy(m.joins, m.edits)
	m.edits, m.cfg.Edits = m.joins, m.joins
	return nil
}

func (m *machine) Read(string) ([]byte, error) {
	if m.stored == nil {
		return nil, fs.ErrNotExist
	}
	return m.stored, nil
}

func (m *machine) Write(_ string, contents []byte) error {
	if m.diskErr == nil {
		m.stored = contents
	}
	return m.diskErr
}

const (
	tokenSecret = "0123456789abcdef0123456789abcdef0123"
	logo        = "GIF89a, and the rest of an image"
)

// newMachine returns a machine with a settings file, in which DIR stands for a folder with a logo and a token secret.
func newMachine(t *testing.T, text string, flags ...string) *machine {
	m := &machine{t: t, dir: t.TempDir(), edits: records[revision.Edit]{}, flags: flags}
	m.write("atoll.yaml", text)
	m.write("token", tokenSecret+"\n")
	m.write("logo", logo)
	return m
}

func first(t *testing.T, text string, flags ...string) *machine {
	return newMachine(t, text, flags...).start()
}

func (m *machine) add(text string, flags ...string) *machine {
	next := newMachine(m.t, text, flags...)
	next.joins = m.edits
	return next.start()
}

func (m *machine) upgrade(text string) *machine {
	next := newMachine(m.t, text)
	next.joins, next.hasRun = m.edits, true
	return next.start()
}

func (m *machine) write(name, text string) {
	_ = os.Remove(filepath.Join(m.dir, name)) // ext4 flushes a file that is overwritten
	testfile.Write(m.t, filepath.Join(m.dir, name), strings.ReplaceAll(text, "DIR/", m.dir+"/"))
}

func (m *machine) start() *machine {
	m.t.Helper()
	if err := m.tryStart(); err != nil {
		m.t.Fatal(err)
	}
	return m
}

func (m *machine) tryStart() error {
	flags := append([]string{"--config", filepath.Join(m.dir, "atoll.yaml"), "--data", m.dir}, m.flags...)
	bootstrap := Bootstrap{KnowsMembers: m.stored != nil && m.joins == nil && !m.alone}
	if m.joins != nil {
		flags, bootstrap.Answer.RPC = append(flags, "--join", "seed.test"), true
	}
	own, err := config.Load(flags, []string{"ATOLL_SECRET=" + identity.NewSecret().Reveal()})
	if err != nil {
		return err
	}
	cfg := Config{
		Self: identity.Name(filepath.Base(m.dir)), Own: own, Folder: m, HasRun: m.hasRun, Edits: m.edits, Reports: records[Report]{}, Cluster: m,
		Commitment:  m,
		Validate:    func(c *config.Config) error { return login.New("", nil, slog.New(slog.DiscardHandler)).Set(c.Login) },
		Apply:       func(c *config.Config) error { m.applied = *c; return nil },
		OnReadiness: func() {}, Log: slog.New(slog.NewTextHandler(&m.logged, nil)),
	}
	if m.prepare != nil {
		m.prepare(&cfg, &bootstrap)
	}
	if m.Service, err = Open(cfg); err == nil {
		m.applied, err = m.Start(m.t.Context(), bootstrap)
	}
	return err
}

// edit saves the settings file, and returns the keys that this has published.
func (m *machine) edit(text string) string { return m.editFile("atoll.yaml", text) }

func (m *machine) editFile(name, text string) string {
	m.reconcile()
	before := m.state.Version.Values
	m.logged.Reset()
	m.write(name, text)
	m.Reload()
	return strings.Join(m.state.Version.Values.Replacing(before).Keys(), " ")
}

// now returns the settings in force, after the node has caught up.
func (m *machine) now() *config.Config {
	m.reconcile()
	return &m.applied
}

func (m *machine) ownKeys() string {
	m.reconcile()
	return strings.Join(slices.Concat(m.Status().Access, m.Status().Overrides), " ")
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func wantText(t *testing.T, what string, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Errorf("%s: got %q, want %q in it", what, fmt.Sprint(got), part)
	}
}
