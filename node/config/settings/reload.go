package settings

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/override"
)

const causeFile = "file"

// reading says how the node's own settings were read.
type reading struct {
	override.Occasion
	complete bool // the file is taken even if it looks truncated
	solitary bool // a flag that is gone ends its setting, as no other node depends on it
}

// NamedFiles returns the files that the node's own cluster settings name.
func (s *Service) NamedFiles() []string { return s.Status().namedFiles }

// Reload reads the node's own settings and their files again, and publishes the edits.
func (s *Service) Reload() {
	defer s.lock()()
	if s.stopped {
		return
	}
	level := s.own.Log
	next, named, err := s.own.Reload()
	s.awaited = nil
	if err == nil {
		err = s.takeRunning(next)
	}
	s.refuse(err)
	if err != nil {
		s.awaited = named
		// A mistake in the settings file does not hold up a new key.
		if next, err := s.own.ReloadNamedFiles(); err == nil {
			_ = s.takeRunning(next) // the first refusal is the one to correct
		}
	} else if names := s.cfg.Own.NeedRestart(&next); len(names) > 0 {
		s.cfg.Log.Warn("changed settings take effect at the next start of the node", "settings", strings.Join(names, ", "))
	}
	if s.own.Log != level {
		s.cfg.Log.Info("changed settings are in effect", "settings", "log")
	}
	if s.state.Version.Exists() {
		s.reconcile()
	} else {
		s.announce()
	}
}

func (s *Service) takeRunning(next config.Config) error {
	if !s.state.Version.Exists() { // the node is still a newcomer
		s.own = next
		return nil
	}
	if why := config.TruncatedFile(s.state.Own.Read, next.Source()); why != "" {
		return errors.New(why)
	}
	s.follow()
	return s.take(next, reading{Occasion: override.Occasion{Governs: true}}) // flags cannot have changed, only their files
}

// take publishes the edits in the node's own settings, and notes its overrides. After an error nothing has changed.
func (s *Service) take(next config.Config, how reading) error {
	v, source := s.state.Version, next.Source()
	own, changes, err := s.state.reread(source, how)
	if err != nil {
		return err
	}
	values := v.Values.With(changes)
	if len(changes) > 0 {
		err = s.validate(resolution{cluster: values}, source)
	}
	overrides := own.Overrides(values)
	local := overrides.Values.Replacing(s.state.Own.Overrides(values).Values)
	if err == nil && len(local) > 0 {
		err = s.validate(resolution{values, overrides}, source)
	}
	if err != nil {
		return err
	}
	by := audit.Party{Kind: audit.File, ID: next.File}
	dropped := own.Dropped.Differing(s.state.Own.Dropped).Keys()
	if len(changes) > 0 {
		e := s.log.Edit(v, s.author(causeFile), changes)
		if published, err := s.publish(e); !published {
			return fmt.Errorf("publish the settings: %w", err)
		}
		s.state.Published = e.ID
		s.record(by, audit.ReloadSettings, changes, "")
	}
	maps.DeleteFunc(local, func(key string, _ portable.Value) bool { _, published := changes[key]; return published })
	if len(local) > 0 {
		s.record(by, audit.ReloadSettings, local, "; at this node only")
	}
	if len(dropped) > 0 {
		s.cfg.Log.Warn("settings that are missing from the file stay in effect; atoll settings apply --unset removes one", "settings", strings.Join(dropped, ", "))
	}
	s.own = next
	if s.state.Version.Lineage == v.Lineage {
		s.state.Own = own
	}
	return nil
}

// reread returns what the node's own settings mean, or why they may be truncated.
func (st *state) reread(source portable.Source, how reading) (override.State, portable.Values, error) {
	source.Values = withDomain(source.Values, st.Own.Read.Values)
	if !how.complete {
		earlier, why := st.Own.Read, ""
		earlier.Values = st.Own.Known()
		why, source.Text = config.Truncation(earlier, source, st.Own.Overrides(st.Version.Values).Values.Keys())
		if why != "" {
			return override.State{}, nil, errors.New("the file may be truncated: " + why)
		}
	}
	own, changes := st.Own.Reread(source, st.Version.Values, how.Occasion)
	for key := range st.Own.Read.Flags {
		if last, isGone := own.Dropped[key]; isGone && how.solitary && portable.Setting(key) != portable.Login && last.Equal(st.Version.Values[key]) {
			changes[key] = portable.Value{}
			delete(own.Dropped, key)
		}
	}
	return own, changes, nil
}

func (s *Service) refuse(err error) {
	s.refusal = err
	if err != nil {
		s.cfg.Log.Warn("the changed settings are invalid; the node keeps its current settings", "file", s.own.File, "error", err)
	}
}
