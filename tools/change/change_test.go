package change

import (
	"math"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestChangesSinceMain(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "GIT_") {
			t.Setenv(name, "") // in a hook, these name the developer's repository
			_ = os.Unsetenv(name)
		}
	}
	t.Setenv("GIT_CONFIG_GLOBAL", testfile.Temp(t, "config", "[user]\nname = test\nemail = test@example.org\n"))
	t.Chdir(t.TempDir())
	run := func(commands ...string) {
		for _, command := range commands {
			if _, err := git(t.Context(), strings.Fields(command)...); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, name := range []string{"kept", "deleted", "moved"} {
		testfile.Write(t, name, name)
	}
	testfile.Write(t, "édited file", "a\nb\nc\nd\n")
	run("init -b main", "add .", "commit -m first", "switch -c topic", "rm deleted", "mv moved renamed", "commit -m second")
	testfile.Write(t, "édited file", "a\n2\nb\nd\n5\n6\n")
	testfile.Write(t, "untracked", "")

	got, err := Since(t.Context(), "")
	want := Lines{"deleted": nil, "moved": nil, "renamed": nil, "édited file": {{2, 2}, {5, 6}}, "untracked": {{1, math.MaxInt}}}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(span{})); err != nil || diff != "" {
		t.Error(err, diff)
	}
	for line, added := range map[int]bool{1: false, 2: true, 3: false} {
		if got.Added("édited file", line) != added {
			t.Errorf("line %d: want added %v", line, added)
		}
	}
	if _, err := Since(t.Context(), "unknown"); err == nil {
		t.Error("an unknown base was accepted")
	}
}
