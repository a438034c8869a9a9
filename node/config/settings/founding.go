package settings

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

const (
	minCensusInterval = 50 * time.Millisecond
	maxCensusInterval = time.Second
	censusTimeout     = 3 * time.Second
)

var errMustWait = errors.New("it founds no cluster")

// wait is the progress of a node that has no version yet.
type wait struct {
	reason      string
	seedsAnswer bool
}

// await asks the seeds and the members until the node has a version. It reports whether the node can go on.
func (s *Service) await(ctx context.Context) bool {
	for interval := minCensusInterval; s.Status().Waiting != ""; interval = min(2*interval, maxCensusInterval) {
		if c, domain := s.takeCensus(ctx); ctx.Err() == nil && !s.decide(c, domain) {
			s.cfg.Restart()
			return false
		}
		if s.Status().Waiting == "" {
			break
		}
		select {
		case <-ctx.Done():
			return false
		case <-s.changed:
		case <-time.After(interval):
		}
	}
	return true
}

// takeCensus also fetches what the peers store, and returns their domain.
func (s *Service) takeCensus(ctx context.Context) (c census, domain string) {
	var answers []member.Response
	c.SeedErr = errors.New("no peer has sent its settings whole")
	if len(s.cfg.Edits.Keys()) == 0 || len(s.livePeers()) == 0 {
		limited, cancel := context.WithTimeout(ctx, censusTimeout)
		defer cancel()
		answers, c.SeedErr = s.cfg.Cluster.QueryAll(limited)
	}
	peers := s.livePeers()
	members := len(peers)
	for _, a := range answers {
		if a.From == s.cfg.Self {
			c.IsSeed = true
			continue
		}
		domain = cmp.Or(domain, domainOf(a))
		if !slices.ContainsFunc(peers, func(m member.Member) bool { return m.Name == a.From }) {
			peers = append(peers, a.Member())
		}
	}
	c.Peers = make([]censusNode, len(peers))
	var syncs sync.WaitGroup
	for i, peer := range peers {
		syncs.Go(func() {
			synced := s.syncWith(ctx, peer) == nil
			report, _ := s.cfg.Reports.Get(string(peer.Name))
			c.Peers[i] = censusNode{
				Name: string(peer.Name), IsMember: i < members, Synced: synced,
				Waits: report.Waiting != "", SeedsAnswer: report.SeedsAnswer, Rank: report.Rank,
				IsStarting: report.Waiting == beforeCensus,
			}
		})
	}
	syncs.Wait()
	return c, domain
}

func (s *Service) livePeers() []member.Member {
	return slices.DeleteFunc(s.cfg.Cluster.Gossiped(), func(m member.Member) bool { return m.Self || !isLive(m) })
}

func isLive(m member.Member) bool { return m.State == member.Alive || m.State == member.LoginMismatch }

// decide takes or founds a version if the census allows it. It returns false if the node needs a restart for that.
func (s *Service) decide(c census, peerDomain string) bool {
	defer s.lock()()
	s.readLog()
	values := s.own.Source().Values
	c.Self = censusNode{Name: string(s.cfg.Self), Rank: foundingRank(s.state.Withdrawn.With(values))}
	v := s.log.Current()
	c.HasVersion = v.Exists()
	c.Self.HasLogin = values.HasLogin() || v.Values.HasLogin()
	if peerDomain != "" && s.domain == "" {
		values = values.With(portable.Values{portable.Domain: {Text: peerDomain}})
	}
	verdict, err := c.Verdict()
	switch verdict {
	case keepWaiting:
	case followCluster:
		s.follow()
	case foundCluster:
		err = s.found(values)
	}
	if err != nil {
		if err.Error() != s.wait.reason {
			s.cfg.Log.Warn("the node serves nobody until it has the settings of its cluster; the first node of a cluster starts without --join", "reason", err)
		}
		s.wait = wait{reason: err.Error(), seedsAnswer: c.SeedErr == nil || c.IsSeed && c.Self.HasLogin}
		s.announce()
		return true
	}
	if domain := s.state.Version.Values[portable.Domain].Text; domain != "" && domain != s.domain {
		s.save()
		s.stopped = true
		return false
	}
	s.reconcile()
	return true
}

// found begins a lineage.
func (s *Service) found(values portable.Values) error {
	values = s.state.Withdrawn.With(values)
	if s.domain != "" && values[portable.Domain].IsDefault() {
		values[portable.Domain] = portable.Value{Text: s.domain}
	}
	if err := s.validate(resolution{cluster: values}, s.own.Source()); err != nil {
		return err
	}
	origin := revision.First
	if s.state.Upgraded {
		origin = revision.Upgraded
	} else if len(s.own.Join) > 0 {
		origin = revision.Elected
	}
	e := revision.Found(s.author("start"), rand.Text()+origin.Suffix(), values)
	if err := s.cfg.Commitment.Claim(e.Lineage); err != nil {
		return fmt.Errorf("%w: %w", errMustWait, err)
	}
	if published, err := s.publish(e); !published {
		return fmt.Errorf("publish the settings: %w", err)
	}
	s.state.Founded = e.Lineage
	s.state.Withdrawn = nil
	return nil
}
