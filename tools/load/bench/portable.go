//go:build !linux

package bench

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// SetPriority fails.
func SetPriority(int) error { return errors.New("set priority: it needs Linux") }

// SetSessionPriority does nothing.
func SetSessionPriority(int) (func(), error) { return func() {}, nil }

func queued(int) time.Duration { return 0 }

func (Bench) measureFloor(context.Context, Scenario, *udppool.Pool) (time.Duration, error) {
	return 0, nil
}
