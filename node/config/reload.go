package config

import (
	"maps"
	"os"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// StateFile is the file in the data folder in which a node remembers its own settings and the cluster's.
const StateFile = "settings.json"

// inputs are what a configuration was loaded from. A [Config] points to them, so that printing it shows no secret.
type inputs struct {
	root          bool
	args, environ []string
	file          []byte
	pipes         map[string][]byte // by path
	source        portable.Source
}

// Reload loads the configuration again. It returns the files that the settings name also after an error, because one of
// them may be the cause.
func (c *Config) Reload() (next Config, named []string, err error) {
	next, err = loader{root: c.inputs.root, earlier: c.inputs}.read(c.inputs.args, c.inputs.environ)
	if err == nil {
		return next, next.NamedFiles(), nil
	}
	contents, _ := c.readOnce(c.File) // err names what is wrong with it
	file, _ := readYAML(c.File, contents)
	e := extractor{read: func(string) ([]byte, error) { return nil, nil }, home: c.home, paths: map[string]string{}}
	e.values(file, "")
	e.values(file, localSection+".")
	return next, slices.Sorted(maps.Keys(e.paths)), err
}

// ReloadNamedFiles is Reload with the settings file as it was.
func (c *Config) ReloadNamedFiles() (Config, error) {
	return loader{root: c.inputs.root, earlier: c.inputs, keepsFile: true}.read(c.inputs.args, c.inputs.environ)
}

// readOnce reads a file, and remembers the contents of a pipe, which cannot be read twice.
func (c *Config) readOnce(path string) ([]byte, error) {
	if contents, wasRead := c.inputs.pipes[path]; wasRead {
		return contents, nil
	}
	contents, err := ReadNamedFile(path, c.home)
	if info, statErr := os.Stat(path); err == nil && statErr == nil && !info.Mode().IsRegular() {
		c.inputs.pipes[path] = contents
	}
	return contents, err
}
