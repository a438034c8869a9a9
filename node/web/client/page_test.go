//go:build page

// Package client_test runs the web client's type checker and unit tests under go test, which caches their result.
package client_test

import (
	"os/exec"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestPage(t *testing.T) {
	testfile.Track(t, ".", "../../admin/console/dist", "../../../signaling/mapper/testdata")
	if out, err := exec.CommandContext(t.Context(), "npm", "test", "--", "--silent=passed-only", "--reporter=dot").CombinedOutput(); err != nil {
		t.Errorf("npm test: %v\n%s", err, out)
	}
}
