package config

import "slices"

// NeedRestart returns the names of the settings that differ in o and that a running node cannot change.
func (c *Config) NeedRestart(o *Config) (names []string) {
	for _, s := range settings {
		changed := !slices.Equal(s.get(c), s.get(o))
		switch s.name {
		case "secret":
			changed = o.Given("secret") && !slices.Equal(c.Secrets(), o.Secrets()) // the node follows a secret file by itself
		case "domain":
			changed = changed && o.Given("domain")
		}
		if changed && s.reloads() != reloadValue {
			names = append(names, s.name)
		}
	}
	return names
}
