package web

import (
	"os/exec"
	"testing"
)

// TestPageIsBuiltFromItsSource: programs built without Node.js hold the page of the same commit.
func TestPageIsBuiltFromItsSource(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "sh", "../../tools/page.sh", "check").CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
