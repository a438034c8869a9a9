package main

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// followEvery is how often the settings file is looked at: a change is seen twice, and in effect within the ten seconds that the manual says.
const followEvery = 4 * time.Second

// live are the settings that take effect at once. Files that others name, such as certificates, are read again by themselves.
var live = []string{"log", "origins", "login", "regions"}

// follower takes over what changes in the settings file while the node runs, and says what has to wait for the next start.
type follower struct {
	load  func() (config.Config, error)
	apply func(*config.Config)
	log   *slog.Logger

	now        config.Config // what the node was started with, and what was applied since
	text, last string        // of the file: as it was understood, and at the last look
}

func newFollower(now config.Config, log *slog.Logger, load func() (config.Config, error), apply func(*config.Config)) *follower {
	f := &follower{load: load, apply: apply, log: log, now: now}
	text, _ := os.ReadFile(now.File)
	f.text, f.last = string(text), string(text)
	return f
}

func (f *follower) run(ctx context.Context) {
	if f.now.File == "" {
		return
	}
	ticker := time.NewTicker(followEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			f.look()
		case <-ctx.Done():
			return
		}
	}
}

// look reads the file. One that has changed since the last look may be half written still, and waits for the next.
func (f *follower) look() {
	read, err := os.ReadFile(f.now.File)
	text := string(read)
	if err != nil || text != f.last || text == f.text {
		if err == nil {
			f.last = text
		}
		return
	}
	f.text = text
	next, err := f.load()
	if err != nil {
		f.log.Warn("the changed settings are wrong; the node goes on as it is", "error", err)
		return
	}
	names := f.now.Changed(&next)
	later := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(live, name) })
	if len(names) > len(later) {
		f.apply(&next)
		f.now.Log, f.now.Origins, f.now.Login, f.now.Regions = next.Log, next.Origins, next.Login, next.Regions
		at := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(later, name) })
		f.log.Info("changed settings are in effect", "settings", strings.Join(at, ", "))
	}
	if len(later) > 0 {
		f.log.Warn("changed settings take effect at the next start of the node", "settings", strings.Join(later, ", "))
	}
}
