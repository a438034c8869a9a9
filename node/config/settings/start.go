package settings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/override"
)

const syncTimeout = 30 * time.Second

// Bootstrap is what a starting node has learned of its cluster.
type Bootstrap struct {
	Answer       member.Response // of a peer; zero if none has answered
	KnowsMembers bool            // from an earlier run
}

// Start fetches the cluster's settings from the peer that has answered, publishes what was edited while the node was down,
// and returns the configuration that the node starts with.
func (s *Service) Start(ctx context.Context, b Bootstrap) (config.Config, error) {
	defer s.lock()()
	joins := len(s.own.Join) > 0 || s.cfg.Commitment.IsCommitted() && !s.state.Version.Exists() && !s.state.restored
	alone := !joins && !b.KnowsMembers
	s.state.Solitary = !b.KnowsMembers && (s.state.Solitary || alone && !s.state.Version.Exists() && !s.state.restored)

	synced := b.Answer.RPC && s.syncWith(ctx, b.Answer.Member()) == nil
	lastDomain, hasRead := s.state.Own.Read.Values[portable.Domain], s.state.Version.Exists()
	for key, value := range s.own.Source().Values { // a copy of the settings that the node last had is no edit
		if stored, isSet := s.state.Version.Values[key]; isSet && value.Equal(stored) && key != portable.Domain {
			s.state.Own.Read.Values = s.state.Own.Read.Values.With(portable.Values{key: value})
		}
	}
	if synced || hasRead || s.state.restored || !joins {
		s.follow()
	}
	ownDomain, isGiven := s.own.Source().Values[portable.Domain]
	domain := cmp.Or(domainOf(b.Answer), s.state.Version.Values[portable.Domain].Text)
	// The domain changes at the first node that starts after all have stopped.
	renames := isGiven && hasRead && !ownDomain.Equal(lastDomain) && domainOf(b.Answer) == "" && domain != ownDomain.Text
	cfg := s.own
	if domain != "" && !renames {
		if err := cfg.Adopt(domain); err != nil {
			return cfg, err
		}
	}
	s.domain = domainOf(member.Response{Domain: cfg.Domain})
	if renames {
		_, _ = s.publish(s.log.Edit(s.state.Version, s.author("start"), portable.Values{portable.Domain: ownDomain})) // it logs a failure
	}

	if err := s.foundAtStart(joins, hasRead); err != nil {
		return cfg, err
	}
	if s.state.Version.Exists() {
		s.fillGaps()
		how := reading{
			Occasion: override.Occasion{Governs: alone || s.state.Founded == s.state.Version.Lineage, Starting: true},
			solitary: s.state.Solitary && alone,
			complete: alone && config.MayBeComplete(s.state.Own.Read.Text, s.own.Source().Text),
		}
		err := s.take(s.own, how)
		if err != nil && how.complete {
			return cfg, err
		}
		s.refuse(err)
		s.state.Own.Read.Values = withDomain(s.state.Own.Read.Values, s.own.Source().Values)
	}
	if next, ok := s.resolve(); ok {
		cfg = cfg.Inherit(&next)
	}
	if s.failure != nil {
		s.cfg.Log.Warn("the cluster's settings are not in effect as a whole", "error", s.failure)
	}
	s.save()
	s.announce()
	return cfg, nil
}

// foundAtStart publishes the settings of a first node, and of the first upgraded node that has any.
func (s *Service) foundAtStart(joins, hasRead bool) error {
	values, v := s.own.Source().Values, s.state.Version
	isUpgrade := s.state.Upgraded && !hasRead
	hasSettings := isUpgrade && values.Configured() > 0
	switch {
	case v.Exists() && v.IsBlank() && hasSettings:
		if err := s.validate(resolution{cluster: v.Values.With(values)}, s.own.Source()); err != nil {
			return err
		}
		if published, err := s.publish(s.log.Edit(v, s.author("start"), values.Differing(v.Values))); !published {
			return fmt.Errorf("publish the settings: %w", err)
		}
		s.state.Founded = v.Lineage
	case !v.Exists() && (!joins || hasSettings || isUpgrade && !values[portable.Domain].IsDefault()):
		if err := s.found(values); !errors.Is(err, errMustWait) {
			return err
		}
	}
	return nil
}

func (s *Service) syncWith(ctx context.Context, peer member.Member) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	return s.cfg.Cluster.SyncWith(ctx, peer)
}

// domainOf returns the domain of a node, or "" if it has only the default.
func domainOf(a member.Response) string {
	if a.Domain == "localhost" {
		return ""
	}
	return a.Domain
}

// withDomain returns values with the domain of others.
func withDomain(values, others portable.Values) portable.Values {
	return values.With(portable.Values{portable.Domain: others[portable.Domain]})
}
