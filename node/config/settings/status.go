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
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

const (
	maxProblemBytes = 2000
	beforeCensus    = "no peer has answered yet"
)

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

	Edits     []string // the IDs of the lineage's edits
	Login     bool
	Blank     bool // nothing but the domain was ever set
	Solitary  bool // the node has founded the settings without --join, and has had no peer
	IsFounder bool
	// Restricts says that access rules or the audit trail were set by command, so that no file of the node has them.
	Restricts bool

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

func (s *Service) describeLineage(v revision.Version) *Status {
	status := &Status{
		Number: v.Number, Login: v.Values.HasLogin(), Blank: v.IsBlank(), founding: v.Lineage,
		Solitary: s.state.Solitary, IsFounder: v.Exists() && s.state.Founded == v.Lineage,
	}
	for key, id := range v.Writers {
		_, isCommand := auditActions[s.log[id].Cause]
		isRule := config.IsAccessRule(key) || key == "audit"
		status.Restricts = status.Restricts || isCommand && isRule && !v.Values[key].IsDefault()
	}
	for id, e := range s.log {
		if e.Lineage == v.Lineage {
			original, _, _ := strings.Cut(id, "+") // see revision.Recover
			status.Edits = append(status.Edits, original)
		}
	}
	return status
}

func (s *Service) describe() *Status {
	v := s.state.Version
	status := s.describeLineage(v)
	status.Version = v.Name()
	status.Dropped = s.state.Own.Dropped.Keys()
	status.namedFiles = slices.Concat(s.own.NamedFiles(), s.awaited)
	switch {
	case !v.Exists():
		status.notReady = ErrUnknown
		status.Waiting = cmp.Or(s.wait.reason, beforeCensus)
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
	if keys := s.overruled().Keys(); len(keys) > 0 {
		problems = append(problems, "two nodes have changed "+strings.Join(keys, ", ")+
			" at the same time, and both values restrict access until you apply one; see atoll settings history")
	}
	if len(s.foreign) > 0 && v.Exists() {
		problems = append(problems, "it ignores the settings of another cluster, which nodes of an earlier release follow")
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
