//go:build !linux

package bench

import (
	"errors"
	"time"
)

// SetPriority fails.
func SetPriority(int) error { return errors.New("set priority: it needs Linux") }

// SetSessionPriority does nothing.
func SetSessionPriority(int) (func(), error) { return func() {}, nil }

func queued(int) time.Duration { return 0 }
