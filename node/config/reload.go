package config

import (
	"os"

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

// Reload loads the configuration again.
func (c *Config) Reload() (Config, error) {
	return loader{root: c.inputs.root, earlier: c.inputs}.read(c.inputs.args, c.inputs.environ)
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
