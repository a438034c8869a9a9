package config

import (
	"path/filepath"
	"strings"
)

// pathValue returns the accessor of a setting with the path of a file or folder.
func pathValue(field func(*Config) *string) accessor {
	a := single(field, parseText)
	a.set = func(c *Config, values []string) []error {
		return single(field, func(text string) (string, error) { return parsePath(text, c.home) }).set(c, values)
	}
	return a
}

// parsePath expands the home folder in a path as a shell would, because no shell processes a settings file.
func parsePath(text, home string) (string, error) {
	if text == "" || strings.ContainsRune(text, 0) {
		return "", invalid(quote(text)+" is not a valid path", "the path of a file or folder")
	}
	for _, sign := range []string{"~", "$HOME", "${HOME}"} {
		rest, ok := strings.CutPrefix(text, sign)
		if !ok || rest != "" && rest[0] != '/' {
			continue
		}
		if !filepath.IsAbs(home) {
			return "", invalid(quote(text)+" cannot be expanded: HOME is not set", "an absolute path")
		}
		return filepath.Join(home, rest), nil
	}
	switch text[0] {
	case '~':
		return "", invalid(quote(text)+": home folders of other users are not expanded", "an absolute path, or ./ before the name of a file")
	case '$':
		return "", invalid(quote(text)+": the only supported variable is $HOME", "an absolute path, or ./ before the name of a file")
	}
	return text, nil
}
