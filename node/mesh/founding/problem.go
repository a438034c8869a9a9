package founding

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// The causes for which the service closes the gate.
const (
	causeSeeds  = "seeds"
	causeImport = "import"
	causeMissed = "missed"
	causeStale  = "stale"
	causeSecret = "secret"
)

var (
	errSeeds   = errors.New("the node waits for the cluster that it was told to join")
	errImport  = errors.New("the node cannot bring its rooms into its new cluster")
	errMissed  = errors.New("the node has the address of a member of another cluster, and may have lost its data")
	errStale   = errors.New("the node has reached its cluster, but has not caught up with it yet")
	errEvicted = errors.New("the node's cluster has changed to another secret")
)

var remedies = map[string]string{
	causeSeeds:  "start a node that its --join names, or remove --join",
	causeImport: "see the log; to go on without them, move the folder set-aside-* out of the data folder",
	causeMissed: "run atoll accept cluster NODE to join that cluster, or atoll accept separation to serve alone",
	causeStale:  "if this lasts, compare the nodes' secrets, and see whether TCP passes on the mesh port",
	causeSecret: "restart it with the current secret; if it is the others that have left, run atoll accept separation",
}

// Problem is something that the operator has to settle.
type Problem struct{ Text, Remedy string }

func refusalOf(a member.Response) Problem {
	return Problem{
		Text: fmt.Sprintf("node %s at %v has the same secret, but belongs to a cluster of another founding", a.From, a.Addr),
		Remedy: fmt.Sprintf("to give up this node's settings, accounts and rooms for that cluster's, run atoll accept "+
			"cluster %s here; to keep both clusters, correct --join and run atoll accept separation", a.From),
	}
}

// Problems returns why the node is closed, and whom it refuses.
func (s *Service) Problems() (all []Problem) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, cause := range slices.Sorted(maps.Keys(s.causes)) {
		if err := s.causes[cause]; err != nil {
			all = append(all, Problem{err.Error() + "; it serves nobody", remedies[cause]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.foreign)) {
		all = append(all, refusalOf(s.foreign[name]))
	}
	return all
}

func (s *Service) set(cause string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil, s.causes[cause] != nil:
	case cause == causeStale: // usually for a few round trips
		s.cfg.Log.Info("the node serves nobody until it has caught up with its cluster")
	default:
		s.cfg.Log.Error("the node serves nobody", "reason", err, "remedy", remedies[cause])
	}
	s.causes[cause] = err
	s.cfg.Gate.Set(cause, err)
}

func (s *Service) has(cause string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.causes[cause] != nil
}
