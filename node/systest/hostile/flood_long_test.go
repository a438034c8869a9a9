//go:build long

package hostile

import (
	"testing"
	"time"
)

// Virtual time does not show the CPU time that a flood takes.
func TestFloodInRealTime(t *testing.T) { testFlood(t, serve(t), time.Second) }
