package tier

import (
	"os"
	"testing"
)

// Sim skips a simulation that takes more than about half a second of CPU time, unless the variable ATOLL_SIM or the build tag long is
// set. It is the first statement of its test, where make sim finds it.
func Sim(t testing.TB) {
	t.Helper()
	if !long && os.Getenv("ATOLL_SIM") == "" {
		t.Skip("a long simulation: run make sim, or set ATOLL_SIM=1")
	}
}
