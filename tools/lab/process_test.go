//go:build linux

package lab

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestEventuallyReportsTheLastCompleteCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wrong := errors.New("wrong route")
		err := Eventually(t.Context(), time.Second, func(ctx context.Context) error {
			select {
			case <-time.After(300 * time.Millisecond):
				return wrong
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		if !errors.Is(err, wrong) {
			t.Errorf("got %v, want %v", err, wrong)
		}
	})
}
