package founding

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

var (
	errForeign     = errors.New("the nodes belong to different clusters")
	errUnconfirmed = errors.New("the nodes are not known to belong to one cluster yet")
)

// Founding returns what the node states.
func (s *Service) Founding() member.Founding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.own()
}

// own needs mu.
func (s *Service) own() member.Founding {
	switch lineage := s.settings.Founding(); {
	case s.undecided, s.yielded.Load():
		return member.Undecided
	case lineage != "":
		return of(lineage)
	case s.state.Founding.IsCluster():
		return s.state.Founding
	}
	return member.Newcomer
}

// IsJoining implements [member.Admission].
func (s *Service) IsJoining() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.joining && !s.state.Met
}

// Prefers reports whether a node's answer is worth more at the start than that of a stranger.
func (s *Service) Prefers(a member.Response) bool {
	own := s.Founding()
	return !own.IsCluster() || !a.Founding.IsCluster() || a.Founding == own
}

// Admits implements [member.Admission].
func (s *Service) Admits(peer identity.Name, theirs member.Founding) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.judge(peer, theirs)
	if _, isReported := s.foreign[peer]; err != nil && !isReported {
		signal(s.wake)
	}
	return err == nil
}

// OnJoin implements [member.Admission].
func (s *Service) OnJoin() {
	signal(s.arrived)
	signal(s.wake)
}

// judge needs mu.
func (s *Service) judge(peer identity.Name, theirs member.Founding) error {
	_, wasMember := s.admitted[peer]
	switch own := s.own(); {
	case own == member.Undecided, theirs == member.Undecided, theirs == member.Unstated && !wasMember:
		return errUnconfirmed
	case own == member.Newcomer && s.state.Source != "" && s.state.Source != peer:
		return errUnconfirmed
	case theirs == member.Newcomer: // which may still choose another cluster
		note(s.newcomers, peer)
		return nil
	case theirs == member.Unstated, theirs == own:
	case own == member.Newcomer:
		s.state.Founding = theirs
		signal(s.wake)
	case !wasMember || !hasOrigin(own, revision.Upgraded) || !hasOrigin(theirs, revision.Upgraded):
		delete(s.admitted, peer)
		return errForeign
	}
	note(s.admitted, peer)
	return nil
}

func note(names map[identity.Name]bool, peer identity.Name) {
	if len(names) >= maxNames {
		clear(names) // they are learned again
	}
	names[peer] = true
}

// Authorize implements [rpc.Admission].
func (s *Service) Authorize(ctx context.Context, peer member.Member) error {
	s.mu.Lock()
	err := s.judge(peer.Name, peer.Founding)
	if err == nil && !peer.Addr.IsValid() {
		note(s.exchanged, peer.Name)
	}
	s.mu.Unlock()
	if err != nil && peer.Founding == member.Unstated && peer.Addr.IsValid() {
		err = s.probe(ctx, peer)
	}
	if err == nil && s.settings.Founding() == "" && !s.HadSettings() {
		err = s.save() // or after a crash, the half of one cluster's data could reach another
	}
	if err != nil {
		return fmt.Errorf("node %s refuses node %s: %w", s.cfg.Self, peer.Name, err)
	}
	return nil
}

func (s *Service) isForeign(ctx context.Context, peer member.Member) bool {
	return errors.Is(s.Authorize(ctx, peer), errForeign)
}

// probe judges a node that states no founding by what its table holds.
func (s *Service) probe(ctx context.Context, peer member.Member) error {
	status := s.settings.Status()
	report, theirs, err := s.fetch(ctx, peer, settings.ReportKind, string(peer.Name))
	isKin := bytes.Contains(report, []byte(`"waiting":"`))
	if err == nil && !isKin && len(status.Edits) > 0 {
		var edits []byte
		edits, theirs, err = s.fetch(ctx, peer, settings.EditKind, status.Edits...)
		isKin = len(edits) > 0
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch own := s.own(); {
	case theirs != member.Unstated:
		return s.judge(peer.Name, theirs)
	case isKin:
	case own == member.Newcomer && (s.state.Source == "" || s.state.Source == peer.Name):
		s.state.Source = peer.Name
	case own.IsCluster() && len(status.Edits) > 0:
		return errForeign
	default:
		return errUnconfirmed
	}
	note(s.admitted, peer.Name)
	return s.judge(peer.Name, theirs)
}

// fetch returns the beginning of a peer's records with these keys. It sends only their hashes.
func (s *Service) fetch(
	ctx context.Context, peer member.Member, kind string, keys ...string,
) ([]byte, member.Founding, error) {
	const enough = 16 << 10
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var ids []byte
	for _, key := range keys {
		id := replica.IDOf(kind, key)
		ids = append(ids, id[:]...)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "/table/fetch", bytes.NewReader(ids))
	if err != nil {
		return nil, 0, err
	}
	response, err := s.cfg.Cluster.DoUnchecked(peer, req)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = response.Body.Close() }()
	theirs := rpc.FoundingOf(response.Header)
	if response.StatusCode != http.StatusOK && theirs == member.Unstated {
		return nil, 0, fmt.Errorf("fetch its settings: status %d", response.StatusCode)
	}
	records, err := io.ReadAll(io.LimitReader(response.Body, enough))
	return records, theirs, err
}

// Claim commits the node to a lineage that it is about to found, or returns why it must found none.
func (s *Service) Claim(lineage string) error {
	if s.table.Partial() {
		return errors.New("its table is not whole")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// A node that has had settings, and has none in a whole table, has been told to accept their loss.
	if s.state.isCommitted() && !s.state.Filled && !s.claimed {
		return errors.New("no node of the cluster that it has begun to join has sent them")
	}
	s.claimed = true
	s.state.Founding = of(lineage)
	return nil
}

// Accepts reports whether a node without settings may take those of a lineage.
func (s *Service) Accepts(lineage string) bool {
	own := s.current().Founding
	return !own.IsCluster() || own == of(lineage) || hasOrigin(own, revision.Upgraded)
}
