// Package portable holds cluster settings in the form in which nodes exchange and store them. It is an engine.
//
// A key is the name of a setting. The sections login, client and telephone have one key for each of their own, such as
// "login.rooms". A value is canonical text, JSON for sections, so equal settings have equal text. Where a setting names
// a file, the text has a reference in place of the path, and the value carries the contents.
package portable

import (
	"maps"
	"slices"
	"strings"
)

// Keys with rules of their own.
const (
	Domain       = "domain"
	LoginRooms   = "login.rooms"
	LoginDormant = "login.dormant-after"
	// Login keeps login on by itself. An edit that removes a method sets it, and only turning login off clears it.
	Login = "login"
)

// LoginMethods are the keys of the section login that let users log in.
var LoginMethods = []string{"login.accounts", "login.tokens", "login.directory", "login.openid"}

// Value is the value of one key. The zero value is the setting's default.
type Value struct {
	Text  string            `json:"text,omitempty"`
	Files map[string][]byte `json:"files,omitempty"` // by the reference in Text
}

// IsDefault reports whether v is the setting's default.
func (v Value) IsDefault() bool { return v.Text == "" }

// Equal reports whether two values are the same. References are hashes, so the text covers the files.
func (v Value) Equal(o Value) bool { return v.Text == o.Text }

// Values are keyed by setting.
type Values map[string]Value

// Keys returns the keys in order.
func (v Values) Keys() []string { return slices.Sorted(maps.Keys(v)) }

// With returns a copy of v with changes on top.
func (v Values) With(changes Values) Values {
	all := make(Values, len(v)+len(changes))
	maps.Copy(all, v)
	maps.Copy(all, changes)
	return all
}

// Differing returns those of v that base has otherwise. A key that base lacks has its default there.
func (v Values) Differing(base Values) Values {
	differing := v.With(nil)
	maps.DeleteFunc(differing, func(key string, value Value) bool { return value.Equal(base[key]) })
	return differing
}

// Replacing returns the changes that turn base into v.
func (v Values) Replacing(base Values) Values {
	defaults := make(Values, len(base))
	for key := range base {
		defaults[key] = Value{}
	}
	return defaults.With(v).Differing(base)
}

// Configured returns how many values other than the domain are not defaults.
func (v Values) Configured() int {
	set := v.Differing(nil)
	delete(set, Domain)
	return len(set)
}

// HasLogin reports whether the values turn login on.
func (v Values) HasLogin() bool {
	return slices.ContainsFunc(v.Keys(), func(key string) bool { return Setting(key) == Login && !v[key].IsDefault() })
}

// Edit returns the changes that give base the values of v. Removing login methods, here and on the other side of a
// partition, does not turn login off.
func (v Values) Edit(base Values) Values {
	changes := v.Differing(base)
	_, decides := v[Login]
	for _, key := range LoginMethods {
		if value, changed := changes[key]; changed && value.IsDefault() && !decides {
			changes[Login] = Value{Text: "on"}
		}
	}
	return changes.Differing(base)
}

// Files returns the files of all values by their references.
func Files(all ...Values) map[string][]byte {
	files := map[string][]byte{}
	for _, values := range all {
		for _, v := range values {
			maps.Copy(files, v.Files)
		}
	}
	return files
}

// Setting returns the name of the setting that a key belongs to.
func Setting(key string) string {
	name, _, _ := strings.Cut(key, ".")
	return name
}

// Source is what the flags, the environment and the file of one node say of cluster settings.
type Source struct {
	Values  Values            `json:"values"`
	Local   Values            `json:"local,omitempty"` // the section local
	Flags   map[string]bool   `json:"flags,omitempty"` // keys that a flag or a variable sets
	Paths   map[string]string `json:"paths,omitempty"` // the reference of each file, by its path at the node
	HasFile bool              `json:"has_file,omitempty"`
	Text    string            `json:"text,omitempty"` // of the file
}

// PathOf returns the path at which the node has a file.
func (s Source) PathOf(ref string) (string, bool) {
	for _, path := range slices.Sorted(maps.Keys(s.Paths)) {
		if s.Paths[path] == ref {
			return path, true
		}
	}
	return "", false
}

// Overrides are the values of one node that differ from the cluster's.
type Overrides struct {
	Values Values
	// Kept marks the keys that the node had before its release knew cluster settings.
	Kept map[string]bool
}
