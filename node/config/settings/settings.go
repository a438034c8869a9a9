// Package settings keeps a node on its cluster's settings. It is the driver of its engines: revision merges the edits in
// the replicated table into one version, and override says what the node's own flags, environment and file mean.
//
//	own file ──▶ override ──┐                            ┌── the node's overrides
//	admin API ──────────────┴──▶ table ──▶ revision ─▶ config.Resolve ──▶ the node
//
// An edit is validated as a whole before it is published. A node without a version is not ready; census.go says how it
// gets one. Each node also keeps a [Report] in the table, so that any node can name another's overrides and problems.
//
// # Data folder
//
//	settings.json    the version in force, and what the node last read of its own settings
//	settings-files/  copies of the files that the settings name
//	accounts         unless the node's own settings name an accounts file
//	recordings/      if the node cannot use the folder that the cluster names
package settings

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/override"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

const retryInterval = 10 * time.Second

// The kinds of records in the table.
const (
	EditKind   = "settings"
	ReportKind = "settings-report"
)

// ErrUnknown is why a node serves nobody before it has its cluster's settings.
var ErrUnknown = errors.New("the node waits for the settings of its cluster")

// Records are one kind of records in the replicated table.
type Records[T any] interface {
	Keys() []string
	Get(key string) (T, bool)
	Put(key string, value T) error
	Delete(key string) error
	Watch(changed func())
}

// Folder is the node's data folder.
type Folder interface {
	Path() string
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Cluster gives access to the peers.
type Cluster interface {
	// Gossiped returns all members.
	Gossiped() []member.Member
	// QueryAll asks all addresses of --join.
	QueryAll(ctx context.Context) ([]member.Response, error)
	// SyncWith exchanges all that the cluster stores with one peer.
	SyncWith(ctx context.Context, peer member.Member) error
}

// Commitment binds a node that has no settings to one cluster.
type Commitment interface {
	IsCommitted() bool
	// Accepts reports whether the node may take a lineage.
	Accepts(lineage string) bool
	// Claim returns why the node must not found a lineage, or else commits it.
	Claim(lineage string) error
}

// Config connects a [Service] to its node.
type Config struct {
	Self       identity.Name
	Own        config.Config // as loaded from the node's flags, environment and file
	Folder     Folder
	HasRun     bool // the folder is not new
	Edits      Records[revision.Edit]
	Reports    Records[Report]
	Cluster    Cluster
	Commitment Commitment
	// Validate finds the problems that package config cannot.
	Validate func(*config.Config) error
	// Apply puts settings into effect. Calls do not overlap, and none comes from Open or Start.
	Apply func(*config.Config) error
	// OnReadiness is called when the result of [Service.Ready] has changed, also from Start.
	OnReadiness func()
	// Restart is called when a node that has served nobody yet learns its domain, which it cannot change while it runs.
	Restart func()
	// Audit gets the edits that this node publishes, before they take effect.
	Audit audit.Func
	Log   *slog.Logger
}

// Service holds the settings of one node. It is safe for concurrent use.
type Service struct {
	cfg     Config
	changed chan struct{}
	status  atomic.Pointer[Status]

	turn     chan struct{} // a lock that guards the fields below; it is held while settings are applied
	state    state
	saved    []byte // digest of the state on disk
	log      revision.Log
	foreign  map[string]bool // edits that the log leaves out
	unsaved  *revision.Edit  // the last that the node has published, until it is on the disk
	own      config.Config   // the last that was accepted
	domain   string          // that the node runs with
	inForce  resolution
	failure  error    // why the version is not in force as a whole
	unusable bool     // not even its access rules are
	refusal  error    // why the node's file is not in effect
	awaited  []string // files that the refused settings name
	wait     wait
	stopped  bool
}

// Open loads what the node remembers. The table must not have met a peer yet.
func Open(cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, own: cfg.Own, changed: make(chan struct{}, 1), turn: make(chan struct{}, 1), log: revision.Log{}}
	s.foreign = map[string]bool{}
	if err := errors.Join(cfg.Validate(&cfg.Own), s.load()); err != nil {
		return nil, err
	}
	status := s.describeLineage(s.log.Current())
	status.notReady = ErrUnknown
	s.status.Store(status)
	wake := func() {
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
	cfg.Edits.Watch(wake)
	return s, nil
}

func (s *Service) lock() (unlock func()) {
	s.turn <- struct{}{}
	return func() { <-s.turn }
}

// Run follows the cluster's edits until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if !s.await(ctx) {
		return
	}
	retry := time.NewTicker(retryInterval)
	defer retry.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.changed:
			s.Update()
		case <-retry.C:
			s.retry()
		}
	}
}

// Stop returns when no more settings will be applied.
func (s *Service) Stop() {
	defer s.lock()()
	s.stopped = true
}

// Update puts the edits that have arrived into effect.
func (s *Service) Update() {
	defer s.lock()()
	if !s.state.Version.Exists() {
		return
	}
	s.follow()
	if s.state.Version.Name() != s.Status().Version || len(s.overruled()) > 0 {
		s.reconcile()
	}
}

func (s *Service) retry() {
	defer s.lock()()
	if s.state.Solitary && len(s.livePeers()) > 0 {
		s.state.Solitary = false
		s.save()
	}
	if s.failure != nil || s.saved == nil {
		s.reconcile()
	}
	s.announce()
}

// readLog brings the log up to date with the table. Edits never change, so each is decoded once.
func (s *Service) readLog() {
	ids := s.cfg.Edits.Keys()
	maps.DeleteFunc(s.log, func(id string, _ revision.Edit) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if _, known := s.log[id]; known || s.foreign[id] && s.state.Version.Exists() {
			continue
		}
		if e, ok := s.cfg.Edits.Get(id); ok && e.ID == id {
			s.log[id] = e
		}
	}
	for v := s.log.Current(); v.Exists() && !s.accepts(v.Lineage); v = s.log.Current() {
		for id, e := range s.log {
			if e.Lineage == v.Lineage {
				s.foreign[id] = true
				delete(s.log, id)
			}
		}
	}
}

// accepts keeps the node on its lineage when a peer of an earlier release has merged the table with another cluster's.
func (s *Service) accepts(lineage string) bool {
	v := s.state.Version
	if !v.Exists() {
		return s.cfg.Commitment.Accepts(lineage)
	}
	return lineage == v.Lineage || v.IsBlank() || revision.OriginOf(v.Lineage) == revision.Upgraded
}

// follow makes the table's version the node's.
func (s *Service) follow() {
	s.readLog()
	if v := s.log.Current(); !v.Exists() || v.Lineage == s.state.Version.Lineage && !v.Includes(s.state.Version) {
		s.recover()
	}
	switch v := s.log.Current(); {
	case !v.Exists():
	case v.Lineage != s.state.Version.Lineage:
		s.state.Version = v
		s.state.Own = override.Join(s.own.Source(), v.Values, s.state.Upgraded)
	default:
		s.state.Version = v
		s.state.Own = s.state.Own.Follow(v.Values)
	}
}

// reconcile puts the table's version and the node's overrides into effect.
func (s *Service) reconcile() {
	if s.stopped {
		return
	}
	s.follow()
	s.fillGaps()
	before, failure := s.inForce, s.failure
	if next, ok := s.resolve(); ok {
		s.failure = errors.Join(s.failure, s.cfg.Apply(&next))
	}
	switch keys := s.inForce.changedSince(before); {
	case s.failure != nil && fmt.Sprint(s.failure) != fmt.Sprint(failure):
		s.cfg.Log.Warn("a changed setting cannot be applied and keeps its old value", "version", s.state.Version.Name(), "error", s.failure)
	case s.failure == nil && len(keys) > 0:
		s.cfg.Log.Info("changed settings are in effect", "settings", strings.Join(keys, ", "), "version", s.state.Version.Name())
	}
	s.save()
	s.removeUnusedCopies()
	s.announce()
}

func (s *Service) author(cause string) revision.Author {
	return revision.Author{Time: time.Now().UTC(), Node: string(s.cfg.Self), Cause: cause}
}

// publish writes an edit to the table. On a full disk the edit is in force despite the error.
func (s *Service) publish(e revision.Edit) (published bool, err error) {
	if err = s.cfg.Edits.Put(e.ID, e); err != nil {
		s.cfg.Log.Warn("cannot store the cluster's settings", "error", err)
	}
	s.follow()
	_, published = s.log[e.ID]
	if published && err != nil {
		s.unsaved = &e
	}
	for _, id := range s.log.Expired() {
		_ = s.cfg.Edits.Delete(id) // the next edit tries again
	}
	s.forgetFormerMembers()
	return published, err
}

// record reports the keys of an edit, and none of its values.
func (s *Service) record(by audit.Party, action audit.Action, changes portable.Values, note string) {
	s.cfg.Audit.Record(audit.Entry{
		Actor: by, Action: action, Target: audit.Party{Kind: audit.Settings, ID: s.state.Version.Name()},
		Detail: strings.Join(changes.Keys(), ", ") + note, TurnsOn: config.TurnsAuditOn(changes),
	})
}

// fillGaps keeps a default from overriding what a node was configured with. It gives a cluster that has never had them
// the node's domain, and the login that the node required before its upgrade.
func (s *Service) fillGaps() {
	v, gaps := s.state.Version, portable.Values{}
	if _, wasSet := v.Values[portable.Domain]; !wasSet {
		gaps[portable.Domain] = portable.Value{Text: s.domain}
	}
	isLogin := func(key string) bool { return portable.Setting(key) == portable.Login }
	for key, kept := range s.state.Own.Own {
		if kept && isLogin(key) && !slices.ContainsFunc(v.Values.Keys(), isLogin) {
			gaps[key] = s.state.Own.Read.Values[key]
		}
	}
	gaps = gaps.Differing(nil)
	if len(gaps) > 0 && v.Exists() {
		_, _ = s.publish(s.log.Edit(v, s.author("start"), gaps)) // logged, and tried again
	}
}
