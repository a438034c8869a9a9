package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/freeport"
)

// TestReleasedFolder starts a node with the data folder of one of the first release: it is the same node, and finds its cluster, which
// it is told of by nothing else.
func TestReleasedFolder(t *testing.T) {
	const folder = "testdata/folder"
	other, _ := startNode(t, "--secret-file", released(t, folder, "secret", t.TempDir(), nil))
	data := t.TempDir()
	for _, file := range []string{"node.key", "secret", "selfsigned.pem"} {
		released(t, folder, file, data, nil)
	}
	released(t, folder, "members", data, strings.NewReplacer(
		"enhnfaq5b6", string(other.name), "127.0.0.1:17956", other.mesh.Addr().String(), "1797640027", fmt.Sprint(time.Now().Unix()),
	))
	n, _ := startNode(t, "--data", data, "--https", freeport.Get(t))
	if n.name != "tbunkz623y" {
		t.Errorf("the node is %s now", n.name)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for len(n.cluster.Alive()) != 2 {
		select {
		case <-ctx.Done():
			t.Fatalf("the node finds %+v", n.cluster.Alive())
		case <-time.After(10 * time.Millisecond):
		}
	}
	for _, file := range []string{"node.key", "secret"} {
		before, after := filepath.Join(folder, file), filepath.Join(data, file)
		if was, is := read(t, before), read(t, after); was != is {
			t.Errorf("%s became %q", file, is)
		}
	}
}

// released copies a file of the folder to another one, readable for its owner only, and returns where it is.
func released(t *testing.T, folder, file, to string, today *strings.Replacer) string {
	t.Helper()
	contents, path := read(t, filepath.Join(folder, file)), filepath.Join(to, file)
	if today != nil {
		contents = today.Replace(contents)
	}
	if err := os.WriteFile(path, []byte(contents), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t *testing.T, path string) string {
	t.Helper()
	contents, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(contents)
}
