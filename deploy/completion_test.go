package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestCompletion: what shells offer is what the program has.
func TestCompletion(t *testing.T) {
	bash := `. ./completion/atoll.bash; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _atoll; echo "${COMPREPLY[@]}"`
	for _, c := range []struct {
		shell, script string
		typed         []string
		want          string
	}{
		{"bash", bash, []string{"atoll", "d"}, "drain doctor"},
		{"bash", bash, []string{"atoll", "run", "--tls"}, "--tls-cert --tls-key"},
		{"bash", bash, []string{"atoll", "drain", "--dead"}, "--deadline"},
		{"bash", bash, []string{"atoll", "rooms", "c"}, "create change"},
		{"bash", bash, []string{"atoll", "rooms", "create", "--ti"}, "--title"},
		{"bash", bash, []string{"atoll", "i"}, "import"},
		{"bash", bash, []string{"atoll", "import", "--o"}, "--output"},
		{"bash", bash, []string{"atoll", "login", "t"}, "test"},
		{"bash", bash, []string{"atoll", "login", "test", "ann", "--no"}, "--no-password"},
		{"fish", "source completion/atoll.fish; complete -C 'atoll login test ann --no'", nil, "--no-password"},
		{"fish", "source completion/atoll.fish; complete -C 'atoll d'", nil, "doctor drain"},
		{"fish", "source completion/atoll.fish; complete -C 'atoll run --tls'", nil, "--tls-cert --tls-key"},
	} {
		t.Run(c.shell, func(t *testing.T) {
			shell, err := exec.LookPath(c.shell)
			if err != nil {
				t.Skip(err)
			}
			args := []string{"-c", c.script}
			if c.typed != nil {
				args = append(append(args, c.shell), c.typed...)
			}
			command := exec.CommandContext(t.Context(), shell, args...)
			command.Env = []string{"HOME=" + t.TempDir(), "PATH=" + filepath.Dir(built) + ":" + os.Getenv("PATH")}
			out, err := command.CombinedOutput()
			if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
				t.Errorf("%q %q: %v, %q, want %q", c.script, c.typed, err, got, c.want)
			}
		})
	}
}
