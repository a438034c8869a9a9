package node

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The node keeps its identity, and finds its cluster from the data folder alone.
func TestStartWithTheFirstReleasesDataFolder(t *testing.T) {
	const folder = "testdata/folder"
	other, _ := startNode(t, "--secret-file", copyReleasedFile(t, folder, "secret", t.TempDir(), nil))
	data := t.TempDir()
	for _, file := range []string{"node.key", "secret", "selfsigned.pem"} {
		copyReleasedFile(t, folder, file, data, nil)
	}
	copyReleasedFile(t, folder, "members", data, strings.NewReplacer(
		"enhnfaq5b6", string(other.name), "127.0.0.1:17956", other.mesh.Addr().String(), "1797640027", fmt.Sprint(time.Now().Unix()),
	))
	n, _ := startNode(t, "--data", data, "--https", freeport.Get(t))
	if n.name != "tbunkz623y" {
		t.Errorf("the node is %s now", n.name)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	for len(n.cluster.Alive()) != 2 {
		select {
		case <-ctx.Done():
			t.Fatalf("the live members are %+v", n.cluster.Alive())
		case <-time.After(10 * time.Millisecond):
		}
	}
	for _, file := range []string{"node.key", "secret"} {
		before, after := filepath.Join(folder, file), filepath.Join(data, file)
		if was, is := testfile.Text(t, before), testfile.Text(t, after); was != is {
			t.Errorf("%s became %q", file, is)
		}
	}
}

// copyReleasedFile copies a file to another folder with mode 0600, and returns its new path.
func copyReleasedFile(t *testing.T, folder, file, to string, today *strings.Replacer) string {
	t.Helper()
	contents, path := testfile.Text(t, filepath.Join(folder, file)), filepath.Join(to, file)
	if today != nil {
		contents = today.Replace(contents)
	}
	testfile.Write(t, path, contents)
	return path
}
