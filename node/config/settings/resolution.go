package settings

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/data"
)

const (
	copiesFolder     = "settings-files"
	recordingsFolder = "recordings"

	// maxFileBytes bounds the files of one version together, so that any edit fits into one record of the table.
	maxFileBytes = 2 << 20
)

// resolution is what the settings of a node follow from.
type resolution struct {
	cluster portable.Values
	own     portable.Overrides
}

func (r resolution) files() map[string][]byte { return portable.Files(r.cluster, r.own.Values) }

// changedSince returns the keys that have changed, other than the domain.
func (r resolution) changedSince(o resolution) []string {
	changed := r.cluster.Replacing(o.cluster).With(r.own.Values.Replacing(o.own.Values))
	delete(changed, portable.Domain)
	return changed.Keys()
}

// isEssential reports whether a key must never keep its old value or its default because another setting is unusable. The access rules
// would admit strangers, and the limits of kept calls would delete them.
func isEssential(key string) bool {
	return config.IsAccessRule(key) || strings.HasPrefix(key, "calls-")
}

// withEssentialsOf returns r with the essential keys of o.
func (r resolution) withEssentialsOf(o resolution) resolution {
	mix := func(others, rules portable.Values) portable.Values {
		others, rules = others.With(nil), rules.With(nil)
		maps.DeleteFunc(others, func(key string, _ portable.Value) bool { return isEssential(key) })
		maps.DeleteFunc(rules, func(key string, _ portable.Value) bool { return !isEssential(key) })
		return others.With(rules)
	}
	return resolution{mix(r.cluster, o.cluster), portable.Overrides{Values: mix(r.own.Values, o.own.Values), Kept: o.own.Kept}}
}

// resolve returns the settings that the node should have now, and records what keeps it from that. A setting that the
// node cannot use does not hold up the essential ones.
func (s *Service) resolve() (config.Config, bool) {
	s.state.Accounts = cmp.Or(s.own.Login.Accounts, s.state.Accounts)
	wanted := resolution{s.state.Version.Values, s.state.Own.Overrides(s.state.Version.Values)}
	lost := s.overruled()
	wanted.own.Values = lost.With(wanted.own.Values)
	for _, key := range portable.LoginMethods {
		if value, isLost := lost[key]; isLost && value.IsDefault() { // no override can remove a method
			wanted.cluster = wanted.cluster.With(portable.Values{key: value}.Edit(wanted.cluster))
		}
	}
	next, unmet, err := s.parse(wanted, s.state.Own.Read)
	s.failure = cmp.Or(err, unmet)
	if err != nil {
		wanted = s.inForce.withEssentialsOf(wanted)
		next, _, err = s.parse(wanted, s.state.Own.Read)
	}
	s.unusable = err != nil
	if err != nil {
		return config.Config{}, false
	}
	s.inForce = wanted
	if s.domain == "" { // until the restart that brings the domain
		next.ACME = ""
	}
	for _, warning := range s.own.Login.Warnings {
		if next.Login.On && !slices.Contains(next.Login.Warnings, warning) {
			next.Login.Warnings = append(next.Login.Warnings, warning)
		}
	}
	s.placeRecordings(&next.Recordings.Store)
	next = s.cfg.Own.Inherit(&next)
	next.Domain = cmp.Or(s.domain, next.Domain)
	next.Log = s.own.Log
	return next, true
}

// overruled returns the access rules that a concurrent edit has replaced. They apply like the node's own.
func (s *Service) overruled() portable.Values {
	lost := s.log.Overruled(s.state.Version)
	maps.DeleteFunc(lost, func(key string, _ portable.Value) bool {
		return !config.IsAccessRule(key) || key == portable.Login
	})
	return lost
}

// placeRecordings replaces a folder that only the cluster names, and that this machine does not offer.
func (s *Service) placeRecordings(store *config.Store) {
	own := s.state.Own.Read.Values.With(s.state.Own.Read.Local)["recordings"].Text
	isInherited := store.Folder != "" && store.Folder != own
	if isInherited && (os.MkdirAll(store.Folder, 0o700) != nil || unix.Access(store.Folder, unix.W_OK) != nil) {
		s.cfg.Log.Warn("this node cannot write to the cluster's folder of recordings, and stores them in its data folder", "folder", store.Folder)
		store.Folder = filepath.Join(s.cfg.Folder.Path(), recordingsFolder)
	}
}

// validate returns what is wrong with settings that are about to be published.
func (s *Service) validate(r resolution, source portable.Source) error {
	size := 0
	for _, v := range r.cluster {
		for _, contents := range v.Files {
			size += len(contents)
		}
	}
	if size > maxFileBytes {
		return fmt.Errorf("the files that the settings name have %d bytes together; want at most %d", size, maxFileBytes)
	}
	_, unmet, err := s.parse(r, source)
	return cmp.Or(err, unmet)
}

// parse resolves settings with copies of their files. Its errors name a file as the source does.
func (s *Service) parse(r resolution, source portable.Source) (c config.Config, unmet, err error) {
	files, paths := r.files(), map[string]string{}
	var renames []string
	for ref, contents := range files {
		paths[ref] = s.state.path(s.cfg.Folder.Path(), ref)
		original, isOwn := source.PathOf(ref)
		switch err := writeCopy(paths[ref], contents); {
		case err != nil && isOwn: // a full disk must not keep a node from its own settings
			paths[ref] = original
		case err != nil:
			return c, nil, fmt.Errorf("store a file of the cluster's settings: %w", err)
		case isOwn:
			renames = append(renames, paths[ref], original)
		}
	}
	named := func(err error) error { return errors.New(strings.NewReplacer(renames...).Replace(err.Error())) }
	c, problems, err := config.Resolve(r.cluster, r.own, func(ref string) string { return cmp.Or(paths[ref], s.state.path(s.cfg.Folder.Path(), ref)) })
	if err == nil {
		err = s.cfg.Validate(&c)
	}
	switch {
	case err != nil:
		return c, nil, named(err)
	case problems != nil:
		return c, named(problems), nil
	}
	return c, nil, nil
}

// fileName returns the name under which a file is shown and copied. Unlike the reference, it does not let anybody test
// guesses of a password.
func (st *state) fileName(ref string) string {
	if ref == config.AccountsRef {
		return ref
	}
	sum := sha256.Sum256([]byte(st.Version.Lineage + ref))
	return fmt.Sprintf("%x", sum[:8])
}

func (st *state) path(folder, ref string) string {
	if ref == config.AccountsRef {
		return cmp.Or(st.Accounts, filepath.Join(folder, ref))
	}
	return filepath.Join(folder, copiesFolder, st.fileName(ref))
}

func writeCopy(path string, contents []byte) error {
	if present, err := os.ReadFile(path); err == nil && slices.Equal(present, contents) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return data.Replace(path, contents, nil)
}

func (s *Service) removeUnusedCopies() {
	if s.failure != nil { // a part may still have its earlier settings
		return
	}
	used := map[string]bool{}
	for ref := range s.inForce.files() {
		used[s.state.fileName(ref)] = true
	}
	for _, path := range s.own.NamedFiles() {
		used[filepath.Base(path)] = true
	}
	folder := filepath.Join(s.cfg.Folder.Path(), copiesFolder)
	copies, _ := os.ReadDir(folder) // there is none without files
	for _, file := range copies {
		if !used[file.Name()] {
			_ = os.Remove(filepath.Join(folder, file.Name())) // the next change tries again
		}
	}
}
