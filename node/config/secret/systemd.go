package secret

import (
	"path/filepath"
	"strings"
)

// credential is where the packaged unit passes the secret file, below /run.
const credential = "/credentials/atoll.service/secret"

// IsCredential reports whether a path is systemd's copy of the secret file, which cannot change while the service runs.
func IsCredential(path string) bool { return strings.HasSuffix(path, credential) }

// reloadedCredential returns where the unit's ExecReload puts a fresh copy, or "" if path is no credential. Systemd deletes it with the runtime
// directory when the service stops.
func reloadedCredential(path string) string {
	run, ok := strings.CutSuffix(path, credential)
	if !ok {
		return ""
	}
	return filepath.Join(run, "atoll", "secret")
}
