package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/jitsienv"
	"github.com/atoll-mesh/atoll/node/data"
)

type importCommand struct {
	File   string `arg:"" optional:"" default:".env" help:"The .env file of docker-jitsi-meet (default: .env)."`
	Output string `short:"o" placeholder:"FILE" default:"atoll.yaml" help:"Settings file to write; secrets go into files beside it (default: atoll.yaml)."`
	Force  bool   `help:"Replace files that exist."`
}

// Run writes the settings and their files, and reports what became of each variable.
func (c importCommand) Run(s streams) error {
	contents, err := readAtMost(c.File, jitsienv.MaxSize+1)
	if err != nil {
		return err
	}
	source, errSource := filepath.Abs(c.File)
	output, errOutput := filepath.Abs(c.Output)
	if err := errors.Join(errSource, errOutput); err != nil {
		return err
	}
	// The node's own variables must not change what is checked.
	environ := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ATOLL_") })
	accounts := defaultAccounts
	if defaults, err := config.Load(nil, environ); err == nil {
		accounts = filepath.Join(defaults.Data, "accounts")
	}
	result, err := jitsienv.Convert(contents, jitsienv.Options{Environ: environ, Source: filepath.Dir(source), Folder: filepath.Dir(output), Accounts: accounts})
	if err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	// The settings come last, so that they never name a file that is missing.
	files := append(slices.Clone(result.Files), jitsienv.File{Path: output, Contents: result.Settings})
	if err := c.checkTargets(files); err != nil {
		return err
	}
	for _, f := range files {
		mode := fs.FileMode(0o600)
		if f.Path == output {
			mode = 0o644 // it has no secrets, and the service has to read it
		}
		if err := replaceWithMode(f, mode); err != nil {
			return err
		}
	}
	if err := writeImportReport(s.out, result, files); err != nil {
		return err
	}
	cfg, err := config.Inspect([]string{"--config", output}, environ, serviceUser)
	for _, warning := range cfg.Warnings {
		_, _ = fmt.Fprintln(s.err, "atoll: warning: "+warning)
	}
	return err
}

func readAtMost(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return io.ReadAll(io.LimitReader(file, limit))
}

// checkTargets refuses before the first file is written.
func (c importCommand) checkTargets(files []jitsienv.File) (problems error) {
	if folder := filepath.Dir(files[0].Path); !exists(folder) {
		return fmt.Errorf("cannot create %s, because the folder %s does not exist", c.Output, folder)
	}
	source, _ := os.Stat(c.File)
	for i, f := range files {
		_, missing := os.Lstat(f.Path)
		target, _ := os.Stat(f.Path)
		switch {
		case slices.ContainsFunc(files[:i], func(earlier jitsienv.File) bool { return earlier.Path == f.Path }):
			problems = errors.Join(problems, fmt.Errorf("%s is needed for another file; want another --output", f.Path))
		case missing != nil:
		case os.SameFile(source, target):
			problems = errors.Join(problems, fmt.Errorf("%s is the file to import; want another --output", f.Path))
		case target != nil && !target.Mode().IsRegular():
			problems = errors.Join(problems, fmt.Errorf("%s is not a regular file; want another --output", f.Path))
		case !c.Force:
			problems = errors.Join(problems, fmt.Errorf("%s exists; want another --output, or --force to replace it", f.Path))
		}
	}
	return problems
}

// replaceWithMode restricts an existing file first, because its replacement inherits the mode.
func replaceWithMode(f jitsienv.File, mode fs.FileMode) error {
	if err := os.Chmod(f.Path, mode); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := data.Replace(f.Path, f.Contents, nil); err != nil {
		return err
	}
	return os.Chmod(f.Path, mode)
}

func writeImportReport(w io.Writer, result *jitsienv.Result, files []jitsienv.File) error {
	var report strings.Builder
	table := tabwriter.NewWriter(&report, 0, 0, 2, ' ', 0)
	for _, group := range []struct {
		outcome jitsienv.Outcome
		title   string
	}{
		{jitsienv.Mapped, "Imported"},
		{jitsienv.Unneeded, "Not needed"},
		{jitsienv.Unsupported, "No counterpart"},
		{jitsienv.Blocking, "Not converted, so access is stricter than on the Jitsi server"},
	} {
		heading := group.title + ":\n"
		for _, e := range result.Entries {
			if e.Outcome != group.outcome {
				continue
			}
			text := cmp.Or(e.Setting, e.Note, "-")
			if e.Setting != "" && e.Note != "" {
				text += " (" + e.Note + ")"
			}
			_, _ = fmt.Fprintf(table, "%s  %s\t%s\n", heading, e.Name, text)
			heading = ""
		}
		if heading == "" {
			_, _ = fmt.Fprintln(table)
		}
	}
	_ = table.Flush() // a strings.Builder cannot fail
	for _, f := range files {
		report.WriteString("Wrote " + f.Path + "\n")
	}
	_, err := io.WriteString(w, report.String()+result.Access+"\n")
	return err
}
