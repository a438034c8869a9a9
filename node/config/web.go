package config

import (
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/config/webroot"
)

// checkWeb reports a folder whose page would not load.
func (c *Config) checkWeb(report report) {
	if c.Web == "" {
		return
	}
	if err := webroot.Folder(c.Web).Check(); err != nil {
		report("web", err.Error(), "the folder of an unpacked jitsi-meet build, with index.html and libs")
		return
	}
	c.readable("web", filepath.Join(c.Web, webroot.Index), report) // also for the service's user
}
