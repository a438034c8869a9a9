package founding

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// catchUp keeps the node closed from when it reaches a peer until it has synced with one.
func (s *Service) catchUp(ctx context.Context) {
	if s.isNew {
		return
	}
	peers := slices.DeleteFunc(s.livePeers(), s.cameEmpty)
	if len(peers) == 0 && s.reached.Name != "" && !s.table.Synced() {
		if _, err := s.query(ctx, s.reached); err == nil && s.Authorize(ctx, s.reached) == nil {
			peers = append(peers, s.reached)
		}
	}
	if len(peers) > 0 && !s.table.Synced() && !s.table.Partial() {
		peer := peers[rand.IntN(len(peers))]
		s.mu.Lock()
		hasCalled := s.exchanged[peer.Name]
		s.mu.Unlock()
		if !hasCalled { // one that starts has brought its data before it gossips
			s.set(causeStale, errStale)
		}
		limited, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		hasAll := table.HasAllOfPeer(s.table.SyncWith(limited, peer)) && len(peers) == 1
		if !hasAll && !s.table.Synced() {
			if _, err := s.query(ctx, peer); err == nil || len(peers) > 1 {
				s.set(causeStale, errStale)
				return
			}
		}
	}
	if s.has(causeStale) {
		s.settings.Update()
		s.set(causeStale, nil)
	}
}

func (s *Service) cameEmpty(peer member.Member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newcomers[peer.Name]
}

// followSecret notes whom the node may have left behind when its own secret has changed.
func (s *Service) followSecret() {
	var names []identity.Name
	for _, m := range s.known() {
		names = append(names, m.Name)
	}
	held := identity.Fingerprints(s.cfg.Keyring.Secrets())
	isGone := func(f identity.Fingerprint) bool { return !slices.Contains(held, f) }
	s.update(func(st *state) {
		hasRotated := s.cfg.HasRotated
		if len(st.Secrets) > 0 {
			hasRotated = st.Secrets[0] != held[0] || slices.ContainsFunc(st.Secrets, isGone)
		}
		if hasRotated {
			st.Parted = names
			st.Evictors = nil
		}
		st.Secrets = held
	})
	s.showEviction()
}

func (s *Service) showEviction() {
	if len(s.current().Evictors) > 0 {
		s.set(causeSecret, errEvicted)
	} else {
		s.set(causeSecret, nil)
	}
}

// checkSecret finds out whether the cluster has gone on to a secret that the node lacks.
func (s *Service) checkSecret(ctx context.Context) {
	s.followSecret()
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	live := s.livePeers()
	secrets := s.identify(ctx, s.witnesses(ctx, live))
	primary := s.cfg.Keyring.Primary()
	s.update(func(st *state) {
		if !slices.Equal(st.Secrets, identity.Fingerprints(s.cfg.Keyring.Secrets())) {
			return
		}
		st.Parted = slices.DeleteFunc(slices.Clone(st.Parted), func(n identity.Name) bool { return secrets[n] == primary })
		changed := slices.DeleteFunc(slices.Clone(st.Evictors), func(n identity.Name) bool {
			return !secrets[n].IsZero() || isListed(live, n)
		})
		sawThemGo := false
		for name, secret := range secrets {
			if secret.IsZero() && !slices.Contains(st.Parted, name) && !slices.Contains(changed, name) {
				changed = append(changed, name)
				sawThemGo = sawThemGo || s.exchanged[name]
			}
		}
		st.Evictors = nil
		if isEvicted(len(changed), 1+len(live), sawThemGo) {
			st.Evictors = changed[:min(len(changed), maxNames)]
		}
	})
	s.showEviction()
	if len(secrets) > 0 {
		signal(s.wake)
	}
}

func isListed(all []member.Member, name identity.Name) bool {
	return slices.ContainsFunc(all, func(m member.Member) bool { return m.Name == name })
}

// witnesses returns the nodes whose secret matters. A restored node that has had no peer yet has only
// its seeds to go by, and they have no names.
func (s *Service) witnesses(ctx context.Context, live []member.Member) (all []member.Member) {
	st, known := s.current(), s.known()
	isRestored := !st.Met && !s.isNew && !s.settings.Status().IsFounder
	if isRestored && len(known)+len(live) == 0 && !s.cfg.HasRotated {
		for _, addr := range s.cfg.Cluster.Seeds().Addrs(ctx) {
			all = append(all, member.Member{Addr: addr})
		}
		return all
	}
	var absent []member.Member
	for _, m := range known {
		switch isLive, hasParted := isListed(live, m.Name), slices.Contains(st.Parted, m.Name); {
		case isLive && hasParted:
			all = append(all, m)
		case !isLive && !hasParted:
			absent = append(absent, m)
		}
	}
	if len(absent) > len(live) {
		all = append(all, absent...)
	}
	return all
}

// identify returns the secret of each node that proves its name. It is zero if either lacks the other's.
func (s *Service) identify(ctx context.Context, nodes []member.Member) map[identity.Name]identity.Secret {
	secrets := map[identity.Name]identity.Secret{}
	var mu sync.Mutex
	var handshakes sync.WaitGroup
	for _, m := range nodes {
		handshakes.Go(func() {
			name, secret, err := s.cfg.Cluster.Identify(ctx, m.Addr)
			if !secret.IsZero() && secret != s.cfg.Keyring.Primary() {
				if _, err := s.query(ctx, m); member.IsOtherSecret(err) {
					secret = identity.Secret{}
				}
			}
			if err == nil && (m.Name == name || m.Name == "") {
				mu.Lock()
				defer mu.Unlock()
				secrets[name] = secret
			}
		})
	}
	handshakes.Wait()
	return secrets
}

// Separate makes the node go on without the members that it misses, and without a cluster that misses it. It reports
// whether there were any.
func (s *Service) Separate(by audit.Party) (bool, error) {
	var absent []identity.Name
	live := s.livePeers()
	for _, m := range s.known() {
		if !isListed(live, m.Name) && s.list() != nil {
			absent = append(absent, m.Name)
			s.list().Forget(m.Name)
		}
	}
	if len(absent) == 0 && !s.has(causeSecret) && !s.has(causeMissed) {
		return false, nil
	}
	s.update(func(st *state) {
		st.Met = true
		st.Parted = slices.Concat(st.Parted, st.Evictors, absent)
		st.Evictors = nil
	})
	s.showEviction()
	s.set(causeMissed, nil)
	s.cfg.Audit.Record(audit.Entry{Actor: by, Action: audit.ChangeCluster, Detail: "goes on without its absent peers"})
	return true, s.save()
}
