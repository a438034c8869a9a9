package tier

import (
	"fmt"
	"testing"
)

// Inconclusive fails a test because other processes took the CPU during a measurement, which therefore neither meets nor
// misses its limit. tools/steps.sh lists such tests apart from those that found a fault.
func Inconclusive(t testing.TB, format string, args ...any) {
	t.Helper()
	t.Errorf("INCONCLUSIVE %s: %s", t.Name(), fmt.Sprintf(format, args...))
}
