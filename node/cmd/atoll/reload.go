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

// reloader applies changes of the settings file while the node runs, and logs those that need a restart.
type reloader struct {
	load func() (config.Config, error)
	// apply puts one reloadable setting into effect.
	apply func(name string, next *config.Config) error
	// pending receives the reason why the file's login section is not in effect, or "" if it is.
	pending func(why string)
	log     *slog.Logger

	mu           sync.Mutex
	current      config.Config // the settings at the start, plus all applied changes
	completeText string        // the last text of the file that did not look truncated
}

func newReloader(current config.Config, log *slog.Logger, load func() (config.Config, error)) *reloader {
	return &reloader{load: load, log: log, current: current, completeText: current.FileText()}
}

// watch starts applying changes to a node.
func (r *reloader) watch(n *node.Node, level *slog.LevelVar) {
	path := r.current.File
	if info, err := os.Stat(path); path == "" || err == nil && !info.Mode().IsRegular() { // a pipe can be read only once
		return
	}
	r.apply = func(name string, next *config.Config) error {
		switch name {
		case "log":
			level.Set(next.Log)
		case "origins":
			n.SetOrigins(next.Origins)
		case "embed":
			n.SetEmbed(next.Embed)
		case "login":
			return n.SetLogin(next.Login)
		case "regions":
			n.SetRegions(next.Regions)
		}
		return nil
	}
	r.pending = n.SetLoginPending
	n.Watch(path, r.reload)
	r.reload() // the file may have changed while the node started
}

func (r *reloader) reload() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending(r.applyFile())
}

// applyFile applies the changes that are safe, and returns why the file's login section is not in effect.
func (r *reloader) applyFile() (pending string) {
	next, err := r.load()
	if err != nil {
		r.log.Warn("the changed settings are invalid; the node keeps its current settings", "error", err)
		return err.Error()
	}
	changed := r.current.Changed(&next)
	if strings.TrimSpace(next.FileText()) == "" && len(changed) > 0 {
		r.log.Warn("the settings file is empty; the node keeps its current settings until its next start", "settings", strings.Join(changed, ", "))
		if slices.Contains(changed, "login") {
			return "the file is empty, so the next start turns login off"
		}
		return ""
	}
	deferred := r.current.DeferredChanges(&next, r.completeText)
	if len(deferred) == 0 {
		r.completeText = next.FileText()
	}
	var applied, needRestart []string
	refused := map[string]string{}
	for _, name := range changed {
		if why, ok := deferred[name]; ok {
			r.log.Warn("a change waits for the next start of the node, because the file may be truncated", "setting", name, "change", why)
			refused[name] = why
		} else if !config.Reloadable(name) {
			needRestart = append(needRestart, name)
		} else if err := r.apply(name, &next); err != nil {
			r.log.Warn("a changed setting cannot be applied and keeps its old value", "setting", name, "error", err)
			refused[name] = err.Error()
		} else {
			r.record(name, &next)
			applied = append(applied, name)
		}
	}
	if len(applied) > 0 {
		r.log.Info("changed settings are in effect", "settings", strings.Join(applied, ", "))
	}
	if len(needRestart) > 0 {
		r.log.Warn("changed settings take effect at the next start of the node", "settings", strings.Join(needRestart, ", "))
	}
	return refused["login"]
}

func (r *reloader) record(name string, next *config.Config) {
	switch name {
	case "log":
		r.current.Log = next.Log
	case "origins":
		r.current.Origins = next.Origins
	case "embed":
		r.current.Embed = next.Embed
	case "login":
		r.current.Login = next.Login
	case "regions":
		r.current.Regions = next.Regions
	}
}
