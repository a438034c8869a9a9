package config

import (
	"maps"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// moduleSettings returns a row for each setting that a room module declares.
func moduleSettings(modules *module.List) []setting {
	var rows []setting
	for _, s := range modules.Settings() {
		set := func(c *Config, values []string) []error {
			if !s.List {
				values = values[len(values)-1:]
			}
			value, err := s.Parse(strings.Join(values, ","))
			if err != nil {
				return []error{err}
			}
			next := module.Settings{} // copies of a Config share the map
			maps.Copy(next, c.Modules)
			next[s.Name] = value
			c.Modules = next
			return nil
		}
		get := func(c *Config) []string {
			if s.List {
				return strings.FieldsFunc(c.Modules.Get(s), func(r rune) bool { return r == ',' })
			}
			return []string{c.Modules.Get(s)}
		}
		rows = append(rows, setting{
			name: s.Name, placeholder: s.Placeholder, defaultValue: s.Default, help: s.Help, isList: s.List, accessor: accessor{set: set, get: get},
			scope: scopeAccess, stricter: s.Stricter,
		})
	}
	return rows
}
