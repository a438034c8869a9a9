package config

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/config/plain"
)

// AccountsPath returns the accounts file that a node's settings name, or "" for none. The settings file is file, or
// that of the environment, or else fallback if it exists. Other settings are not validated.
func AccountsPath(file, fallback string, environ []string) (string, error) {
	home := lookup(environ, "HOME")
	if _, err := os.Stat(fallback); errors.Is(err, fs.ErrNotExist) {
		fallback = ""
	}
	login, given := readEnviron(environ)["login"]
	file = cmp.Or(file, plain.Value(lookup(environ, variable("config"))), fallback)
	if !given && file != "" {
		path, err := parsePath(file, home)
		if err != nil {
			return "", err
		}
		contents, problems := readFile(path)
		if problems != nil {
			return "", problems
		}
		keys, problems := readYAML(filepath.Base(path), contents)
		login, given = keys["login"]
		if !given && problems != nil {
			return "", problems
		}
	}
	if !given {
		return "", nil
	}
	fields, err := sectionFields(login.values[len(login.values)-1], "keys such as accounts below it")
	if err != nil {
		return "", Problems{locate(err, login.where)}
	}
	var errs []error
	path := (&section{values: fields, home: home, errs: &errs}).file("accounts")
	if len(errs) > 0 {
		return "", Problems{locate(errs[0], login.where)}
	}
	return path, nil
}
