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
		problems := errors.New("wrong route")
		err := Eventually(t.Context(), time.Second, func(ctx context.Context) error {
			select {
			case <-time.After(300 * time.Millisecond):
				return problems
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		if !errors.Is(err, problems) {
			t.Errorf("got %v, want %v", err, problems)
		}
	})
}
