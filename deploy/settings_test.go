package deploy

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// etc copies a text into a folder where the files that it names are: what is below from is below the folder.
func etc(t *testing.T, from string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for name, text := range map[string]string{
		"secret": identity.NewSecret().Reveal(), "tls/fullchain.pem": "certificate", "tls/privkey.pem": "key", "atoll.yaml": "",
	} {
		path := filepath.Join(folder, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if name == "atoll.yaml" && from != "" {
			yaml := read(t, from)
			text = strings.ReplaceAll(yaml, "/etc/atoll", folder)
		}
		must(t, os.WriteFile(path, []byte(text), 0o600))
	}
	return folder
}

// load reads a configuration as a node would and does not forgive a warning.
func load(t *testing.T, where string, args, environ []string) config.Config {
	t.Helper()
	cfg, err := config.Load(args, append(environ, "HOME=/nonexistent"))
	if err != nil || len(cfg.Warnings) > 0 {
		t.Errorf("%s: %v; warnings %q", where, err, cfg.Warnings)
	}
	return cfg
}

// TestCommentedSettingsWork: what an operator gets by taking a comment sign away is right too.
func TestCommentedSettingsWork(t *testing.T) {
	text := read(t, "systemd/atoll.yaml")
	folder := etc(t, "")
	all := regexp.MustCompile(`(?m)^#([a-z-]+: )`).ReplaceAllString(strings.ReplaceAll(text, "/etc/atoll", folder), "$1")
	if all == text {
		t.Fatal("nothing is commented out")
	}
	path := filepath.Join(folder, "atoll.yaml")
	must(t, os.WriteFile(path, []byte(all), 0o600))
	cfg := load(t, "atoll.yaml", []string{"--config", path, "--secret-file", filepath.Join(folder, "secret")}, nil)
	if !cfg.Given("join") || !cfg.Given("advertise") || !cfg.Given("location") || !cfg.Given("dns") || cfg.HTTPS.Port != 443 || !cfg.HTTP.Off {
		t.Errorf("%+v", cfg)
	}
}

var (
	codeFlag = regexp.MustCompile("`(--[a-z][a-z0-9-]*)")
	lineFlag = regexp.MustCompile(`(?:^|\s)(--[a-z][a-z0-9-]*)`)
	ours     = regexp.MustCompile(`\batoll (run|check|status|drain|doctor|secret(?: add| use| remove| list)?|version|import|login test|calls|audit|settings (?:show|diff|apply|history|rollback)|recordings (?:list|get|link|delete))\b`)
	variable = regexp.MustCompile(`\bATOLL_[A-Z0-9_]+\b`)
)

// TestDocumentsNameWhatExists: every flag, variable and command in these texts is one of the program.
func TestDocumentsNameWhatExists(t *testing.T) {
	usage := run(t, 0, "run", "--help")
	known := map[string]bool{"ATOLL_ROOMS": true} // of a test
	for _, flag := range regexp.MustCompile(`--[a-z0-9-]+`).FindAllString(usage, -1) {
		known[flag] = true
		known["ATOLL_"+strings.ToUpper(strings.ReplaceAll(flag[2:], "-", "_"))] = true
	}
	commands := map[string]string{}
	for _, name := range []string{
		"run", "check", "status", "drain", "doctor", "secret", "version", "import", "login test", "calls", "audit",
		"secret add", "secret use", "secret remove", "secret list",
		"settings show", "settings diff", "settings apply", "settings history", "settings rollback",
		"recordings list", "recordings get", "recordings link", "recordings delete",
	} {
		commands[name] = run(t, 0, append(strings.Fields(name), "--help")...)
	}
	texts := []string{"../README.md", "../node/README.md", "../geo/README.md", "../turn/README.md"}
	if err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && filepath.Ext(path) != ".go" {
			texts = append(texts, path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, path := range texts {
		text := read(t, path)
		// A command goes on over lines that end with a backslash.
		for _, line := range strings.Split(strings.ReplaceAll(text, "\\\n", " "), "\n") {
			flags := codeFlag.FindAllStringSubmatch(line, -1)
			help := usage + commands[strings.TrimSuffix(filepath.Base(path), ".md")] // a command's page has a table of its flags
			if command := ours.FindStringSubmatch(line); command != nil {
				found++
				flags = append(flags, lineFlag.FindAllStringSubmatch(line[strings.Index(line, command[0]):], -1)...)
				help += commands[command[1]]
			}
			for _, flag := range flags {
				if !regexp.MustCompile(regexp.QuoteMeta(flag[1])+`\b`).MatchString(help) && !slices.Contains(foreign, flag[1]) {
					t.Errorf("%s: no flag %s: %s", path, flag[1], line)
				}
			}
			for _, name := range variable.FindAllString(line, -1) {
				if !known[name] {
					t.Errorf("%s: no variable %s: %s", path, name, line)
				}
			}
		}
	}
	if found < 10 {
		t.Errorf("only %d commands found", found)
	}
}

// foreign are flags of other programs in our texts, on lines that name our program too.
var foreign = []string{"--help", "--from-literal", "--build-arg", "--set", "--only", "--network", "--stop-timeout"}

var (
	built        string
	trackSources sync.Once
)

// TestMain builds the command for the tests that ask it.
func TestMain(m *testing.M) {
	folder, err := os.MkdirTemp("", "atoll-deploy-")
	if err != nil {
		panic(err)
	}
	built = filepath.Join(folder, "atoll")
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s", "-o", built, "../node/cmd/atoll") // as make does, so that all is there but the linking
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		panic(string(out))
	}
	code := m.Run()
	_ = os.RemoveAll(folder)
	os.Exit(code)
}

// run runs the command and returns what it printed.
func run(t *testing.T, code int, args ...string) string {
	t.Helper()
	trackSources.Do(func() {
		testfile.Track(t, ".", "../go.mod", "../cascade", "../geo", "../node", "../signaling", "../turn")
	})
	command := exec.CommandContext(t.Context(), built, args...)
	command.Env = []string{"HOME=" + t.TempDir()}
	out, err := command.CombinedOutput()
	if command.ProcessState == nil || command.ProcessState.ExitCode() != code {
		t.Errorf("atoll %q: %v: %s", args, err, out)
	}
	return string(out)
}
