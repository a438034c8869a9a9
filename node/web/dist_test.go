package web

import (
	"os/exec"
	"testing"
)

// A binary that is built without Node.js must embed the page of the same commit.
func TestPageIsBuiltFromItsSource(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "sh", "../../tools/page.sh", "check").CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
