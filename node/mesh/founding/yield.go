package founding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// ErrYielded means that the node must start again, to join another cluster.
var ErrYielded = errors.New("the node is changing its cluster")

// standing lets a node with a partial table yield nothing, because it does not know what it has.
func (s *Service) standing() standing {
	status, lineage := s.settings.Status(), s.settings.Founding()
	if lineage == "" || s.table.Partial() {
		return standing{}
	}
	isFounder := status.Solitary || status.IsFounder && revision.OriginOf(lineage) != revision.First
	return standing{
		Founding: of(lineage), Login: status.Login, Joins: s.cfg.Joins, New: s.isNew, Blank: status.Blank,
		Solitary:  isFounder && !s.current().Met && len(s.known()) == 0 && len(s.livePeers()) == 0,
		Used:      status.Number > 1 || s.cfg.HasRooms(),
		Restricts: status.Restricts,
	}
}

func (s *Service) noteSeedAnswer() {
	s.update(func(*state) { s.undecided = false })
	signal(s.wake)
}

// isOrphan reports whether the node has begun to join its first cluster, and has lost sight of it.
func (s *Service) isOrphan() bool {
	st := s.current()
	return st.isCommitted() && !st.Filled && !st.Changed && s.settings.Founding() == "" && len(s.livePeers()) == 0
}

// checkSeeds lets the node follow its --join to another cluster.
func (s *Service) checkSeeds(ctx context.Context) {
	isOrphan := s.isOrphan()
	s.mu.Lock()
	isDue := isOrphan || s.causes[causeSeeds] != nil || len(s.foreign) > 0 && s.cfg.Joins
	s.mu.Unlock()
	if !isDue {
		return
	}
	limited, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	answers, err := s.cfg.Cluster.Seeds().QueryAll(limited)
	answers = slices.DeleteFunc(answers, func(a member.Response) bool { return a.From == s.cfg.Self })
	if len(answers) == 0 && err != nil {
		return
	}
	s.noteSeedAnswer()
	isDecided := len(answers) == 0
	for _, a := range answers {
		err := s.Authorize(ctx, a.Member())
		isOrphan = isOrphan && err != nil && a.Founding != member.Newcomer && a.Founding != member.Undecided
		isDecided = isDecided || err == nil || errors.Is(err, errForeign)
		if errors.Is(err, errForeign) {
			s.update(func(*state) { a.Login = a.Login || s.foreign[a.From].Login })
			s.act(a, s.standing().towardsSeed(a))
		}
	}
	if len(answers) == 0 { // it is its own only seed
		s.update(func(*state) { s.joining = false })
	} else if isOrphan && s.isOrphan() {
		s.act(answers[0], yield)
	}
	if isDecided {
		s.set(causeSeeds, nil)
	}
}

// checkStrangers admits or reports the nodes that gossip has turned away.
func (s *Service) checkStrangers(ctx context.Context) {
	strangers := s.list().Strangers()
	answers := make([]member.Response, len(strangers))
	var probes sync.WaitGroup
	for i, m := range strangers {
		probes.Go(func() { answers[i] = s.examine(ctx, m) })
	}
	probes.Wait()
	foreign := map[identity.Name]member.Response{}
	for _, a := range answers {
		if a.From != "" {
			foreign[a.From] = a
			s.list().Forget(a.From)
			s.act(a, s.standing().towardsCaller(a))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, a := range foreign {
		if _, isReported := s.foreign[name]; !isReported && !s.yielded.Load() {
			p := refusalOf(a)
			s.cfg.Log.Error("refused a node of another cluster", "reason", p.Text, "remedy", p.Remedy)
		}
	}
	s.foreign = foreign
}

// examine returns the answer of a stranger if it belongs to another cluster.
func (s *Service) examine(ctx context.Context, m member.Member) member.Response {
	a, err := s.query(ctx, m)
	if err != nil {
		return member.Response{}
	}
	a.Login = a.Login || m.Login
	s.update(func(st *state) {
		if a.Knows && !st.Changed { // one of two upgraded members may not have stored the other
			note(s.admitted, a.From)
		}
	})
	switch err := s.Authorize(ctx, a.Member()); {
	case errors.Is(err, errForeign):
		return a
	case err == nil && a.Founding == m.Founding:
		s.list().Contact(m.Addr)
	}
	return member.Response{}
}

func (s *Service) act(other member.Response, o outcome) {
	switch {
	case o == stay, s.yielded.Load():
	case o == suspend:
		s.set(causeMissed, errMissed)
	default:
		if err := s.yield(audit.BySystem, other, o); err != nil && (other.Misses || s.cfg.Joins) {
			s.set(causeMissed, fmt.Errorf("the node cannot join the cluster that it has met: %w", err))
		}
	}
}

// Yield makes the node leave its cluster for that of a node which it refuses.
func (s *Service) Yield(ctx context.Context, by audit.Party, node identity.Name) error {
	var strangers []member.Member
	if l := s.list(); l != nil {
		strangers = l.Strangers()
	}
	i := slices.IndexFunc(strangers, func(m member.Member) bool { return m.Name == node })
	if i < 0 {
		return fmt.Errorf("this node refuses no node %.20q; atoll doctor names those of other clusters", node)
	}
	a, err := s.query(ctx, strangers[i])
	if err != nil {
		return err
	}
	if a.Founding == member.Undecided || s.Authorize(ctx, a.Member()) == nil {
		return fmt.Errorf("node %s is in no other cluster", node)
	}
	return s.yield(by, a, yield)
}

// yield records the decision, which the next start carries out.
func (s *Service) yield(by audit.Party, to member.Response, o outcome) error {
	if err := s.cfg.CheckDomain(to.Domain); err != nil && to.Domain != "localhost" {
		return err
	}
	next := state{
		Founding: to.Founding, Via: to.Addr, Changed: true, Moving: true, Bring: o == bring,
		Aside: "set-aside-" + time.Now().UTC().Format("20060102T150405.000Z"),
	}
	if to.Founding == member.Unstated {
		next.Source = to.From
	}
	s.saving.Lock()
	err := s.write(next)
	if err == nil {
		s.yielded.Store(true)
	}
	s.saving.Unlock()
	if err != nil {
		return err
	}
	s.cfg.Gate.Set("yielding", ErrYielded)
	s.cfg.Log.Warn("the node sets its data aside and joins another cluster", "peer", string(to.From), "folder", next.Aside)
	s.cfg.Audit.Record(audit.Entry{Actor: by, Action: audit.ChangeCluster, Detail: "leaves for that of " + string(to.From)})
	s.cfg.Restart()
	return nil
}

// setAside can be repeated after a crash, because nothing opens the files before it is done.
func (s *Service) setAside() error {
	if s.state.Bring {
		s.cfg.Gate.Set(causeImport, settings.ErrUnknown)
	}
	if !s.state.Moving {
		return nil
	}
	from := s.cfg.Folder.Path()
	aside := filepath.Join(from, filepath.Base(s.state.Aside))
	err := os.MkdirAll(aside, 0o700)
	files := []string{table.File, table.WitnessFile, store.File, store.WitnessFile, config.StateFile, member.File}
	for _, name := range files {
		if failed := os.Rename(filepath.Join(from, name), filepath.Join(aside, name)); !errors.Is(failed, fs.ErrNotExist) {
			err = cmp.Or(err, failed)
		}
	}
	if err = cmp.Or(err, s.cfg.SetAside(aside, s.state.Bring)); err != nil {
		return fmt.Errorf("set the data of the former cluster aside: %w", err)
	}
	s.state.Moving = false
	return s.save()
}

// arrive completes a change of cluster, once the node has all of that cluster's data.
func (s *Service) arrive() {
	st := s.current()
	if st.Aside == "" || s.table.Partial() {
		return
	}
	if st.Bring {
		err := s.importFrom(filepath.Join(s.cfg.Folder.Path(), filepath.Base(st.Aside)))
		if err != nil {
			s.set(causeImport, errImport)
			s.cfg.Log.Warn("cannot bring the node's rooms along", "folder", st.Aside, "error", err)
			return
		}
	}
	s.update(func(st *state) {
		st.Aside = ""
		st.Bring = false
	})
	s.set(causeImport, nil)
	detail := "has joined; its former data is in " + st.Aside
	s.cfg.Audit.Record(audit.Entry{Actor: audit.BySystem, Action: audit.ChangeCluster, Detail: detail})
}

func (s *Service) importFrom(path string) error {
	folder, err := data.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	former, err := table.Open(table.Config{Folder: folder, Log: s.cfg.Log})
	if err != nil {
		return err
	}
	defer former.Close()
	if former.Partial() {
		return errors.New("the table is damaged")
	}
	return s.cfg.Import(former)
}
