package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestSettingsCommands(t *testing.T) {
	root, admin := t.TempDir(), "--admin="+freeport.Get(t)
	for name, text := range map[string]string{
		"atoll.yaml": "lobby: board\nlocal:\n  max-room-size: 9\n",
		"next.yaml":  "\ufeffhttp: :80\r\nlobby: clinic/*\r\nclient:\r\n  logo: logo.gif\r\n",
		"typo.yaml":  "lobyy: a\n",
		"logo.gif":   "GIF89a",
	} {
		testfile.Write(t, filepath.Join(root, name), text)
	}
	serveOn(t, root, admin, "--config", "atoll.yaml", "--data", "data")
	for _, c := range []struct {
		command string
		code    int
		want    string
	}{
		{"settings show", 0, "lobby: \"board\"\nlocal:\n  max-room-size: \"9\"\n"},
		{"status", 0, "both apply there: max-room-size"},
		{"doctor", 0, "both apply there: max-room-size"},
		{"settings diff next.yaml", 0, "- lobby: board\n+ lobby: clinic/*\ncompared with version 1-"},
		{"settings apply", exitUsage, "want a settings file"},
		{"settings apply typo.yaml", exitFailure, "typo.yaml:1: unknown setting"},
		{"settings apply -", exitFailure, "empty"},
		{"settings apply next.yaml --if-version 1", 0, "not published: http"},
		{"settings apply --unset lobby --if-version 1", exitFailure, "409"},
		{"settings rollback --if-version=", exitFailure, "empty"},
		{"settings show --json", 0, `"logo": "stored:`},
		{"settings diff", 0, "+ lobby: board"},
		{"settings rollback", 0, "- client.logo"},
		{"settings history", 0, "rollback\n    client.logo: (default)\n    lobby: board\n2-"},
	} {
		expectOn(t, root, c.code, c.want, append(strings.Fields(c.command), admin)...)
	}
}
