package main

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// A duration in nanoseconds, such as -101000000000, is unreadable.
func TestDurationsHaveAUnit(t *testing.T) {
	var out bytes.Buffer
	newLog(&out, slog.LevelInfo).Info("x", "ahead", -101*time.Second, "n", 5)
	if !strings.Contains(out.String(), `"ahead":"-1m41s","n":5`) {
		t.Errorf("%s", out.String())
	}
}
