package main

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
)

// live are the settings that take effect at once.
var live = []string{"log", "origins", "login", "regions"}

// follower applies changes of the settings file while the node runs, and logs those that wait for the next start.
type follower struct {
	load func() (config.Config, error)
	// apply puts one live setting into effect.
	apply func(name string, next *config.Config) error
	// pending is told why the log-in in effect is not that of the file, "" when it is.
	pending func(why string)
	log     *slog.Logger

	mu    sync.Mutex
	now   config.Config // what the node was started with, and what was applied since
	whole string        // the last text of the file that did not look cut off
}

func newFollower(now config.Config, log *slog.Logger, load func() (config.Config, error)) *follower {
	return &follower{load: load, log: log, now: now, whole: now.FileText()}
}

// follow applies changes to a node from now on.
func (f *follower) follow(n *node.Node, level *slog.LevelVar) {
	path := f.now.File
	if info, err := os.Stat(path); path == "" || err == nil && !info.Mode().IsRegular() { // a pipe can be read only once
		return
	}
	f.apply = func(name string, next *config.Config) error {
		switch name {
		case "log":
			level.Set(next.Log)
		case "origins":
			n.SetOrigins(next.Origins)
		case "login":
			return n.SetLogin(next.Login)
		case "regions":
			n.SetRegions(next.Regions)
		}
		return nil
	}
	f.pending = n.SetLoginPending
	n.Watch(path, f.reload)
	f.reload() // the file may have changed while the node started
}

func (f *follower) reload() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pending(f.take())
}

// take applies the file as far as it may, and returns why its log-in is not in effect.
func (f *follower) take() (pending string) {
	next, err := f.load()
	if err != nil {
		f.log.Warn("the changed settings are wrong; the node goes on as it is", "error", err)
		return err.Error()
	}
	changed := f.now.Changed(&next)
	if strings.TrimSpace(next.FileText()) == "" && len(changed) > 0 {
		f.log.Warn("the settings file is empty; the node goes on as it is until its next start", "settings", strings.Join(changed, ", "))
		if slices.Contains(changed, "login") {
			return "the file is empty, so the next start turns log-in off"
		}
		return ""
	}
	held := f.now.DeferredChanges(&next, f.whole)
	if len(held) == 0 {
		f.whole = next.FileText()
	}
	var applied, later []string
	refused := map[string]string{}
	for _, name := range changed {
		if why, ok := held[name]; ok {
			f.log.Warn("a change waits for the next start of the node, as the file may be cut off", "setting", name, "change", why)
			refused[name] = why
		} else if !slices.Contains(live, name) {
			later = append(later, name)
		} else if err := f.apply(name, &next); err != nil {
			f.log.Warn("a changed setting does not work and stays as it was", "setting", name, "error", err)
			refused[name] = err.Error()
		} else {
			f.record(name, &next)
			applied = append(applied, name)
		}
	}
	if len(applied) > 0 {
		f.log.Info("changed settings are in effect", "settings", strings.Join(applied, ", "))
	}
	if len(later) > 0 {
		f.log.Warn("changed settings take effect at the next start of the node", "settings", strings.Join(later, ", "))
	}
	return refused["login"]
}

func (f *follower) record(name string, next *config.Config) {
	switch name {
	case "log":
		f.now.Log = next.Log
	case "origins":
		f.now.Origins = next.Origins
	case "login":
		f.now.Login = next.Login
	case "regions":
		f.now.Regions = next.Regions
	}
}
