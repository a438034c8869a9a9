// Package clocktest simulates steps of the system clock in tests.
package clocktest

import (
	"testing"
	"time"
	"unsafe"
)

// Step returns at as time.Now would have returned it after the system clock was stepped forward by whole seconds. The
// monotonic reading is unchanged.
func Step(t testing.TB, at time.Time, seconds int64) time.Time {
	t.Helper()
	stepped := at
	*(*uint64)(unsafe.Pointer(&stepped)) += uint64(seconds) << 30 // the seconds field of a time with a monotonic reading
	if stepped.Sub(at) != 0 || stepped.Unix()-at.Unix() != seconds {
		t.Fatalf("%v is not %v after a step of %d s", stepped, at, seconds)
	}
	return stepped
}
