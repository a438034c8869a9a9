package settings

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
)

const maxProblemBytes = 2000

var errUnusable = errors.New("the node cannot apply the access rules of its cluster")

// Report is how one node departs from the cluster's settings.
type Report struct {
	Access    []string `json:"access,omitempty"`    // keys of its own access rules
	Overrides []string `json:"overrides,omitempty"` // its other own keys
	Problem   string   `json:"problem,omitempty"`   // why its file or the cluster's version is not in effect

	Waiting     string `json:"waiting,omitempty"` // why it has no version yet
	SeedsAnswer bool   `json:"seeds_answer,omitempty"`
	Rank        int    `json:"rank,omitempty"`
}

// Status is the state of this node's settings.
type Status struct {
	Report
	Version string
	Number  int
	Dropped []string // keys that have gone from the node's file and stay in effect

	founding   string
	notReady   error
	namedFiles []string
}

// Status returns the state of this node's settings.
func (s *Service) Status() *Status { return s.status.Load() }

// Ready returns why the node must not serve anybody, or nil.
func (s *Service) Ready() error { return s.Status().notReady }

// Founding returns the lineage of the node's settings, or "" while it is a newcomer. It takes no lock, and s may be nil.
func (s *Service) Founding() string {
	if s == nil {
		return ""
	}
	return s.Status().founding
}

// Reports returns the reports of the live nodes that depart from the cluster's settings, by name.
func (s *Service) Reports() map[string]Report {
	reports := map[string]Report{}
	if own := s.Status().Report; !reflect.DeepEqual(own, Report{}) {
		reports[string(s.cfg.Self)] = own
	}
	for _, peer := range s.livePeers() {
		if report, ok := s.cfg.Reports.Get(string(peer.Name)); ok {
			reports[string(peer.Name)] = report
		}
	}
	return reports
}

// announce updates the status, and the node's report in the table.
func (s *Service) announce() {
	status := s.describe()
	before := s.status.Swap(status)
	if !errors.Is(before.notReady, status.notReady) {
		s.cfg.OnReadiness()
	}
	if len(status.Access) > 0 && !slices.Equal(before.Access, status.Access) {
		s.cfg.Log.Warn("this node's access rules differ from the cluster's; both apply", "settings", strings.Join(status.Access, ", "))
	}
	// The next retry repeats a write that fails.
	switch stored, _ := s.cfg.Reports.Get(string(s.cfg.Self)); {
	case reflect.DeepEqual(stored, status.Report):
	case reflect.DeepEqual(status.Report, Report{}):
		_ = s.cfg.Reports.Delete(string(s.cfg.Self))
	default:
		_ = s.cfg.Reports.Put(string(s.cfg.Self), status.Report)
	}
}

// forgetFormerMembers deletes their reports. A node that is only out of sight writes its own again.
func (s *Service) forgetFormerMembers() {
	members := s.cfg.Cluster.Gossiped()
	for _, name := range s.cfg.Reports.Keys() {
		if len(members) > 0 && !slices.ContainsFunc(members, func(m member.Member) bool { return string(m.Name) == name }) {
			_ = s.cfg.Reports.Delete(name) // the next edit tries again
		}
	}
}

func (s *Service) describe() *Status {
	v := s.state.Version
	status := &Status{Version: v.Name(), Number: v.Number, Dropped: s.state.Own.Dropped.Keys(), namedFiles: slices.Concat(s.own.NamedFiles(), s.awaited)}
	status.founding = v.Lineage
	switch {
	case !v.Exists():
		status.notReady = ErrUnknown
		status.Waiting = cmp.Or(s.wait.reason, "no peer has answered yet")
		status.SeedsAnswer = s.wait.seedsAnswer
		status.Rank = foundingRank(s.state.Withdrawn.With(s.own.Source().Values))
	case s.unusable:
		status.notReady = errUnusable
	}
	for _, key := range s.state.Own.Overrides(v.Values).Values.Keys() {
		if config.IsAccessRule(key) {
			status.Access = append(status.Access, key)
		} else {
			status.Overrides = append(status.Overrides, key)
		}
	}
	var problems []string
	if s.refusal != nil {
		problems = append(problems, "its settings file is not in effect: "+s.refusal.Error())
	}
	if s.failure != nil {
		problems = append(problems, "the cluster's settings are not in effect as a whole: "+s.failure.Error())
	}
	if domain, wasSet := v.Values[portable.Domain]; wasSet && domain.Text != s.domain {
		problems = append(problems, "it needs a restart for the cluster's domain "+cmp.Or(domain.Text, "localhost"))
	}
	status.Problem = oneLine(strings.Join(problems, "\n"))
	status.Waiting = oneLine(status.Waiting)
	return status
}

func oneLine(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text[:min(len(text), maxProblemBytes)], "\n", "; "), "")
}
