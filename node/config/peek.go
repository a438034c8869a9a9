package config

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// Peek returns the defaults with one setting read as a node would read it. The settings file is file, or that of the
// environment, or else fallback if it exists. Other settings are not validated.
func Peek(name, file, fallback string, environ []string) (Config, error) {
	c := Default()
	c.home = lookup(environ, "HOME")
	a, given, err := peek(name, file, fallback, environ)
	if err != nil {
		return Config{}, err
	}
	if s, _ := find(name); given {
		c.given[name] = a.where
		if errs := s.set(&c, s.split(a.values)); errs != nil {
			return Config{}, Problems{locate(errs[0], a.where)}
		}
	}
	c.derive(os.Geteuid() == 0, environ)
	if c.secretText != "" {
		c.takeSecret(name, c.secretText, func(_, what, want string) { err = Problems{{a.where, what, want}} })
	}
	return c, err
}

func peek(name, file, fallback string, environ []string) (a assignment, given bool, err error) {
	if _, err := os.Stat(fallback); errors.Is(err, fs.ErrNotExist) {
		fallback = ""
	}
	a, given = readEnviron(environ)[name]
	file = cmp.Or(file, textfile.Value(lookup(environ, variable("config"))), fallback)
	if given || file == "" {
		return a, given, nil
	}
	path, err := parsePath(file, lookup(environ, "HOME"))
	if err != nil {
		return a, false, err
	}
	c := Default()
	contents, problems := c.readFile(path)
	if problems != nil {
		return a, false, problems
	}
	keys, problems := readYAML(filepath.Base(path), contents)
	keys.selectMachine(nil, readEnviron(environ))
	a, given = keys[name]
	if !given && problems != nil {
		return a, false, problems
	}
	return a, given, nil
}
