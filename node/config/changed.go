package config

import "slices"

// Changed returns the names of the settings that differ in o, in the order of the settings table.
func (c *Config) Changed(o *Config) (names []string) {
	for _, s := range settings {
		changed := !slices.Equal(s.get(c), s.get(o))
		if s.name == "secret" {
			changed = c.Secret != o.Secret // also detects a change in --secret-file
		}
		if changed {
			names = append(names, s.name)
		}
	}
	return names
}
