package config

import (
	"cmp"
	"fmt"
	"io"
)

// WriteUsage writes the help for all settings.
func WriteUsage(w io.Writer) error {
	_, err := fmt.Fprintf(w, "Each flag is also an environment variable (%s for --tls-cert) and a key of the\n"+
		"YAML file that --config names. A flag overrides the environment, and the environment\n"+
		"overrides the file. An ADDR is host:port, :port or off. A list (,...) is written with\n"+
		"commas, or by repeating the flag.\n\n  --config FILE\n        YAML settings file\n", variable("tls-cert"))
	if err != nil {
		return err
	}
	for _, s := range settings {
		heading := s.usage()
		if value := cmp.Or(s.defaultHelp, s.defaultValue); value != "" {
			heading += "  (default: " + value + ")"
		}
		if _, err := fmt.Fprintf(w, "  %s\n        %s\n", heading, s.help); err != nil {
			return err
		}
	}
	return nil
}

// usage returns the setting's flag with the placeholder of its value.
func (s setting) usage() string {
	if s.isList {
		return s.flag() + " " + s.placeholder + ",..."
	}
	return s.flag() + " " + s.placeholder
}
