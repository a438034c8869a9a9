package jitsienv

import "path/filepath"

// convertRecordings replaces Jibri's file recordings by a folder in the data folder. Live streams are not converted,
// because they need an ffmpeg and a list of hosts, which the file does not have.
func (c *converter) convertRecordings() {
	const name, service = "ENABLE_RECORDING", "ENABLE_SERVICE_RECORDING"
	switch {
	case !enabled(c.value(name)):
		c.unneeded(service, name+" is off")
		c.unneeded("ENABLE_LIVESTREAMING", name+" is off")
	case !clearlyEnabled(c.value(name)):
		c.unsupported(name, "Jitsi reads this value as on, which may not be meant; set recordings to turn recording on")
	case c.mayBeOff(service):
		c.unneeded(name, service+" is off")
	case c.set(name, "recordings", filepath.Join(filepath.Dir(c.Accounts), "recordings"), "the node records without Jibri; Jibri's files are not copied"):
		c.mapped(service, "recordings", "")
	}
}
