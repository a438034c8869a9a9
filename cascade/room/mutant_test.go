//go:build long

package room

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// edit replaces a text that occurs once in a file of this package.
type edit struct{ file, from, to string }

var mutants = map[string][]edit{
	"incarnations are ignored": {{"peer.go", "return b.Before(a)", "return a.Seq > b.Seq"}},
	"terms are not fenced": {
		{"sequencer.go", " && r.term == r.store.context.last()", ""},
		{"sequencer.go", "last := r.store.context.last().Node", "if r.term.Node == r.config.Self { return r.config.Self }; last := r.store.context.last().Node"},
		{"sequencer.go", "&& r.peers.hasSynced() {", `&& r.peers.hasSynced() && r.term.Node == "" {`},
		{"validate.go", "m.Seen.last().Compare(m.Dot.Term) > 0", "false"},
	},
	"ties are not broken": {
		{"store.go", "return a.Dot.Compare(b.Dot)", "return int(a.Dot.Term.Since - b.Dot.Term.Since)"},
		{"view.go", "return a.Node < b.Node", "s := v.entries[a.Endpoint]; return s.visible && s.Node == a.Node"},
	},
	"occupants vanish twice": {{
		"peer.go", "v.resolveAll(touched, Removal{})",
		"v.resolveAll(touched, Removal{}); for _, o := range touched { v.out.emit(Vanished{p.name, Removal{Endpoint: o.Endpoint, Cause: Gone}}) }",
	}},
	"readmission is skipped": {
		{"admission.go", "readmit(added []Register) {", "readmit(added []Register) { return"},
		{"admission.go", "&& !passed(g) {", "&& !passed(g) && false {"},
	},
}

// TestMutants compiles the package with one deliberate bug at a time and expects TestSimulation to find it.
func TestMutants(t *testing.T) {
	for name, edits := range mutants {
		t.Run(name, func(t *testing.T) {
			command := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay(t, edits), "-run", "^TestSimulation$", ".")
			command.Env = append(command.Environ(), "ATOLL_SIM=1")
			out, err := command.CombinedOutput()
			_, finding, found := strings.Cut(string(out), "ATOLL_SEED=")
			if !found {
				t.Fatalf("the simulation reports no failing seed: %v\n%s", err, out)
			}
			t.Logf("found with seed %.150s", finding)
		})
	}
}

// overlay writes edited copies of the sources and returns the file for go test -overlay.
func overlay(t *testing.T, edits []edit) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	copies := map[string]string{}
	for _, e := range edits {
		path, edited := copies[e.file]
		if !edited {
			path = e.file
		}
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(source), e.from); n != 1 {
			t.Fatalf("%s has %q %d times, want once", e.file, e.from, n)
		}
		copies[e.file] = write(e.file, []byte(strings.Replace(string(source), e.from, e.to, 1)))
	}
	config, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		t.Fatal(err)
	}
	return write("overlay.json", config)
}
