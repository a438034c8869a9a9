package tier

import (
	"fmt"
	"testing"
)

// Check is a measured value with its regression limit and its goal. Only the limit fails a run, so it must be one that the project's
// machines meet, noise included. A check whose goal is reached reliably has the same number for both.
type Check struct {
	What  string  `json:"what"` // with the unit
	Value float64 `json:"value"`
	Limit float64 `json:"limit"`
	Goal  float64 `json:"goal"`
	Floor bool    `json:"floor,omitempty"` // higher is better
}

// AtMost checks a value for which lower is better.
func AtMost(what string, value, limit, goal float64) Check {
	return Check{What: what, Value: value, Limit: limit, Goal: goal}
}

// AtLeast checks a value for which higher is better.
func AtLeast(what string, value, limit, goal float64) Check {
	return Check{What: what, Value: value, Limit: limit, Goal: goal, Floor: true}
}

// OK reports whether the value is within the limit. NaN is not.
func (c Check) OK() bool { return c.meets(c.Limit) }

func (c Check) meets(bound float64) bool {
	if c.Floor {
		return c.Value >= bound
	}
	return c.Value <= bound
}

// String ends in "not reached" if the value misses only the goal. tools/steps.sh lists such lines.
func (c Check) String() string {
	s := fmt.Sprintf("%s: %.4g, limit %.4g", c.What, c.Value, c.Limit)
	switch {
	case c.Goal == c.Limit || !c.OK():
		return s
	case c.meets(c.Goal):
		return fmt.Sprintf("%s, goal %.3g reached", s, c.Goal)
	}
	return fmt.Sprintf("%s, goal %.3g not reached", s, c.Goal)
}

// Report logs the check, and fails the test if the value is beyond the limit.
func (c Check) Report(t testing.TB) {
	t.Helper()
	if c.OK() {
		t.Log(c)
	} else {
		t.Error(c)
	}
}
