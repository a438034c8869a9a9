package bench

import (
	"errors"
	"fmt"
	"io"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// Verdict is the checks of one scenario.
type Verdict struct {
	Name         string       `json:"name"`
	Checks       []tier.Check `json:"checks"`
	Inconclusive []string     `json:"inconclusive,omitempty"` // why a limit could not be checked
}

func (v *Verdict) atMost(what string, value, limit, goal float64) {
	v.Checks = append(v.Checks, tier.AtMost(what, value, limit, goal))
}

func (v *Verdict) atLeast(what string, value, limit, goal float64) {
	v.Checks = append(v.Checks, tier.AtLeast(what, value, limit, goal))
}

func (v *Verdict) inconclusive(format string, args ...any) {
	v.Inconclusive = append(v.Inconclusive, fmt.Sprintf(format, args...))
}

// Err has a line for each limit that was missed or could not be checked, in the form that tools/steps.sh lists.
func (v Verdict) Err() error {
	var all []error
	for _, c := range v.Checks {
		if !c.OK() {
			all = append(all, fmt.Errorf("MISSED %s: %v", v.Name, c))
		}
	}
	for _, why := range v.Inconclusive {
		all = append(all, fmt.Errorf("INCONCLUSIVE %s: %s", v.Name, why))
	}
	return errors.Join(all...)
}

// Print writes one line for each check.
func (v Verdict) Print(out io.Writer) {
	for _, c := range v.Checks {
		result := "ok"
		if !c.OK() {
			result = "FAIL"
		}
		_, _ = fmt.Fprintf(out, "%-22s %-4s %v\n", v.Name, result, c)
	}
	for _, why := range v.Inconclusive {
		_, _ = fmt.Fprintf(out, "%-22s inconclusive: %s\n", v.Name, why)
	}
}
