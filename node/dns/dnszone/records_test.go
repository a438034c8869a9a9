package dnszone

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/store"
)

// All files of two nodes have the same modification time, and a node restarts for every step.
func TestLatestRecordsFileTakesPrecedence(t *testing.T) {
	folders := map[identity.Name]*data.Folder{}
	for _, name := range []identity.Name{"a", "b", "store"} {
		folder, err := data.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = folder.Close() }()
		folders[name] = folder
	}
	log := slog.New(slog.DiscardHandler)
	shared, err := store.Open(store.Config{Self: "a", Folder: folders["store"], OnChange: func() {}, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "records")
	for _, c := range []struct {
		node       identity.Name
		text, want string
	}{
		{"a", "one", "one"},
		{"a", "two", "two"},
		{"b", "old", "two"},
		{"b", "three", "three"},
		{"a", "two", "three"},
		{"a", "four", "four"},
	} {
		if err := errors.Join(os.WriteFile(path, []byte("note TXT "+c.text), 0o600), os.Chtimes(path, time.Time{}, time.Unix(1, 0))); err != nil {
			t.Fatal(err)
		}
		records := NewRecords(RecordsConfig{Path: path, Domain: "meet.example.org", Name: c.node, Store: shared, Folder: folders[c.node], Log: log})
		var known version
		if err := records.Load(); err != nil || !shared.Read(storeKey, &known) || known.Text != "note TXT "+c.want {
			t.Errorf("after %s at %s: %q, %v; want %s", c.text, c.node, known.Text, err, c.want)
		}
	}
}
