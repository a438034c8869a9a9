package settings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

// StoredPrefix begins the name of a file that the cluster holds. Such a name can stand for a path in a [Request].
const StoredPrefix = "stored:"

// Header begins a [Document] that is printed as a file. Such a file ends with the end marker of YAML.
const Header = "# cluster settings, version "

// The reasons why a request changes nothing, besides [ErrUnknown].
var (
	ErrInvalid   = errors.New("nothing was changed")
	ErrConflict  = errors.New("the settings have changed meanwhile")
	ErrNoVersion = errors.New("the history has no such version")
)

// Document is one version of the cluster's settings, without secrets.
type Document struct {
	Version  string            `json:"version"`
	Settings map[string]any    `json:"settings"`
	Local    map[string]any    `json:"local,omitempty"` // the responding node's own values
	Nodes    map[string]Report `json:"nodes,omitempty"`
}

// Request asks for a change.
type Request struct {
	Name      string            `json:"name,omitempty"`  // of the settings file, for errors
	Settings  string            `json:"settings"`        // its text
	Files     map[string][]byte `json:"files,omitempty"` // that it names, by path
	Unset     []string          `json:"unset,omitempty"`
	IfVersion string            `json:"if_version,omitempty"`
	By        audit.Party       `json:"-"`
}

// Result says what a request has changed, or would change.
type Result struct {
	Version string   `json:"version"`
	Changes []Change `json:"changes"`
	Ignored []string `json:"ignored,omitempty"` // settings of a node
	Kept    []string `json:"kept,omitempty"`    // keys that the request's login section lacks
}

// Change is the change of one key. An empty value is the default.
type Change struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
}

// Entry is one version in the history.
type Entry struct {
	Version string            `json:"version"`
	Time    time.Time         `json:"time"`
	Node    string            `json:"node"`
	Cause   string            `json:"cause"`
	Changes map[string]string `json:"changes"`
}

func (s *Service) storedName(ref string) string { return StoredPrefix + s.state.fileName(ref) }

// Show returns a version, or for "" the one in force. With paths it names files by their copies at this node, and the
// version in force includes the node's overrides: that is the file for a release without cluster settings.
func (s *Service) Show(version string, paths bool) (Document, error) {
	defer s.lock()()
	v, err := s.find(cmp.Or(version, s.state.Version.Name()))
	if err != nil {
		return Document{}, err
	}
	path := s.storedName
	if paths {
		path = func(ref string) string { return s.state.path(s.cfg.Folder.Path(), ref) }
	}
	if version != "" {
		return Document{Version: v.Name(), Settings: config.Document(v.Values, path)}, nil
	}
	values, local := v.Values, s.inForce.own.Values
	if paths {
		values, local = config.Flatten(values, s.inForce.own)
	}
	return Document{Version: v.Name(), Settings: config.Document(values, path), Local: config.Document(local, path), Nodes: s.Reports()}, nil
}

// Shown returns the cluster settings that this node follows, with its own values in their place.
func (s *Service) Shown() map[string]config.Shown {
	defer s.lock()()
	all := map[string]config.Shown{}
	for key, v := range s.state.Version.Values {
		all[key] = config.ShowCluster(key, v, s.storedName, false)
	}
	for key, v := range s.inForce.own.Values {
		all[key] = config.ShowCluster(key, v, s.storedName, true)
	}
	return all
}

// History returns the version in force and then the others, newest first.
func (s *Service) History() []Entry {
	defer s.lock()()
	entries := []Entry{}
	for _, e := range s.log.Entries() {
		changes := map[string]string{}
		for _, key := range e.Keys {
			changes[key] = config.Describe(key, e.Values[key], s.storedName)
		}
		entries = append(entries, Entry{Version: e.Name(), Time: e.Time, Node: e.Node, Cause: e.Cause, Changes: changes})
	}
	return entries
}

// find returns a version by its name, or by its number if no other has it.
func (s *Service) find(name string) (revision.Version, error) {
	if !s.state.Version.Exists() {
		return revision.Version{}, ErrUnknown
	}
	found := slices.DeleteFunc(s.log.Entries(), func(e revision.Entry) bool { return e.Name() != name && strconv.Itoa(e.Number) != name })
	switch len(found) {
	case 0:
		return revision.Version{}, fmt.Errorf("%w: %.64q", ErrNoVersion, name)
	case 1:
		return found[0].Version, nil
	}
	return revision.Version{}, fmt.Errorf("%w: %s is ambiguous; want a whole name, such as %s", ErrNoVersion, name, found[0].Name())
}

// Diff validates a request and returns what it would change. An empty request stands for the node's own settings.
func (s *Service) Diff(r Request) (Result, error) {
	return s.change(r.By, r.IfVersion, "", func() (portable.Source, []string, error) {
		if r.Name == "" && r.Settings == "" && len(r.Unset) == 0 {
			return s.own.Source(), nil, s.refusal
		}
		return s.read(r)
	})
}

// Apply publishes the cluster settings of a request. It leaves the keys that the request lacks as they are.
func (s *Service) Apply(r Request) (Result, error) {
	return s.change(r.By, r.IfVersion, "apply", func() (portable.Source, []string, error) { return s.read(r) })
}

// Rollback publishes the values of an earlier version, or for "" those of the previous one. The domain stays.
func (s *Service) Rollback(by audit.Party, version, ifVersion string) (Result, error) {
	return s.change(by, ifVersion, "rollback", func() (portable.Source, []string, error) {
		if e := s.unsaved; version == "" && e != nil && e.Cause == "rollback" && e.Number == s.state.Version.Number {
			version = s.state.Version.Name() // a repetition must not undo the first attempt
		}
		for _, e := range s.log.Entries() {
			if version == "" && e.Lineage == s.state.Version.Lineage && len(e.Values.Replacing(s.state.Version.Values)) > 0 {
				version = e.Name()
			}
		}
		v, err := s.find(cmp.Or(version, "previous"))
		changes := v.Values.Replacing(s.state.Version.Values)
		delete(changes, portable.Domain)
		changes[portable.Login] = v.Values[portable.Login]
		return portable.Source{Values: changes}, nil, err
	})
}

var auditActions = map[string]audit.Action{"apply": audit.ApplySettings, "rollback": audit.RollBackSettings}

// change validates the values that read returns, and publishes them unless cause is "".
func (s *Service) change(by audit.Party, ifVersion, cause string, read func() (portable.Source, []string, error)) (Result, error) {
	defer s.lock()()
	if s.stopped || !s.state.Version.Exists() {
		return Result{}, ErrUnknown
	}
	defer s.reconcile()
	s.follow()
	v := s.state.Version
	if expected, _ := s.find(ifVersion); ifVersion != "" && expected.Name() != v.Name() {
		return Result{}, fmt.Errorf("%w: the version is %s, not %.64s", ErrConflict, v.Name(), ifVersion)
	}
	source, ignored, err := read()
	changes := source.Values.Edit(v.Values)
	for key := range s.overruled() {
		if value, decides := source.Values[key]; decides {
			changes[key] = value
		}
	}
	if _, renames := changes[portable.Domain]; renames && err == nil {
		err = errors.New("domain: it cannot change while the cluster runs")
	}
	if err == nil {
		err = s.validate(resolution{cluster: v.Values.With(changes)}, source)
	}
	if err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	result := Result{Changes: []Change{}, Ignored: ignored}
	for _, key := range append([]string{portable.LoginRooms, portable.LoginDormant}, portable.LoginMethods...) {
		if _, given := source.Values[key]; !given && source.HasFile && source.Values.HasLogin() && !v.Values[key].IsDefault() {
			result.Kept = append(result.Kept, key)
		}
	}
	for _, key := range changes.Keys() {
		result.Changes = append(result.Changes, Change{key, config.Describe(key, v.Values[key], s.storedName), config.Describe(key, changes[key], s.storedName)})
	}
	if cause != "" && len(changes) > 0 {
		published, err := s.publish(s.log.Edit(v, s.author(cause), changes))
		if published {
			s.record(by, auditActions[cause], changes, "")
		}
		if err != nil {
			return Result{}, fmt.Errorf("store the settings: %w", err)
		}
	}
	if cause != "" {
		if err := s.confirm(); err != nil {
			return Result{}, fmt.Errorf("store the settings: %w", err)
		}
	}
	result.Version = s.state.Version.Name()
	return result, nil
}

// confirm returns why the edit that could not be saved is still not on the disk. Its repetition changes nothing.
func (s *Service) confirm() error {
	if s.unsaved == nil {
		return nil
	}
	if err := s.cfg.Edits.Put(s.unsaved.ID, *s.unsaved); err != nil {
		return err
	}
	s.unsaved = nil
	return nil
}

// read parses a request. It opens no file of this machine, because the admin API has no password.
func (s *Service) read(r Request) (portable.Source, []string, error) {
	name, current := cmp.Or(r.Name, "settings"), s.state.Version.Values
	source, ignored, err := config.ParseSource(name, []byte(r.Settings), func(path string) ([]byte, error) {
		for _, e := range s.log {
			for ref, contents := range portable.Files(e.Changes) {
				if s.storedName(ref) == path {
					return contents, nil
				}
			}
		}
		if contents, sent := r.Files[path]; sent {
			return contents, nil
		}
		return nil, fmt.Errorf("the file %.200s is neither in the request nor in the cluster", path)
	})
	switch own := s.state.Own.Read; {
	case err != nil:
		return source, nil, err
	case len(source.Values) == 0 && len(r.Unset) == 0:
		return source, nil, fmt.Errorf("%s: it is empty, or has no cluster setting", name)
	case strings.HasPrefix(source.Text, Header) && !strings.Contains(source.Text, "\n..."):
		return source, nil, fmt.Errorf(`%s may be truncated: it has lost its last line, "..."`, name)
	case len(source.Values) > 0 && strings.HasPrefix(own.Text, source.Text):
		if why, _ := config.Truncation(own, source, nil); why != "" {
			return source, nil, fmt.Errorf("%s may be truncated: %s", name, why)
		}
	}
	for _, key := range r.Unset {
		defaults, err := config.Unset(key, current)
		if err != nil {
			return source, nil, err
		}
		source.Values = defaults.With(source.Values)
	}
	return source, ignored, nil
}
