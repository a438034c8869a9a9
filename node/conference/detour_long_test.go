//go:build long

package conference

import (
	"testing"
	"time"
)

func TestTwoHundredCuts(t *testing.T) { testCuts(t, twelveNodes, 200, 22) }

func TestLongNoiseChangesNoRoute(t *testing.T) { testNoise(t, 10*time.Minute) }
