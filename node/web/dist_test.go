package web

import (
	"os/exec"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// A binary that is built without Node.js must embed the page of the same commit.
func TestPageIsBuiltFromItsSource(t *testing.T) {
	testfile.Track(t, "client", "../admin/console", "../../tools/page.sh")
	if out, err := exec.CommandContext(t.Context(), "sh", "../../tools/page.sh", "check").CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
