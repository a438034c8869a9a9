package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
)

// settingsTimeout covers writing a version and its files to a slow disk.
const settingsTimeout = 30 * time.Second

type settingsCommand struct {
	Show     settingsShow     `cmd:"" help:"Print the cluster's settings as a settings file, without secrets."`
	Diff     settingsDiff     `cmd:"" help:"Validate a file, or the node's own settings, and show what apply would change."`
	Apply    settingsApply    `cmd:"" help:"Publish the cluster settings in a file. Keys that it lacks stay as they are."`
	History  settingsHistory  `cmd:"" help:"List the versions, the one in force first."`
	Rollback settingsRollback `cmd:"" help:"Publish the values of an earlier version."`
}

type settingsFlags struct {
	adminFlags
	JSON bool `name:"json" help:"Print JSON."`
}

// request calls a route below /api/v1/settings and prints the result, as JSON or as the lines of text.
func (f settingsFlags) request(s streams, method, path string, body []byte, result any, text func() []string) error {
	client, err := f.client(s)
	if err != nil {
		return err
	}
	var raw json.RawMessage
	if err := client.call(settingsTimeout, method, "/api/v1/settings"+path, bytes.NewReader(body), &raw); err != nil {
		return err
	}
	if f.JSON {
		_, err := fmt.Fprintf(s.out, "%s\n", raw)
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(result); err != nil {
		return fmt.Errorf("read the node's response: %w", err)
	}
	for _, line := range text() {
		if _, err := fmt.Fprintln(s.out, printable(line)); err != nil {
			return err
		}
	}
	return nil
}

// change sends a request for a change. Outcome is the format of the last line, with the version.
func (f settingsFlags) change(s streams, path string, body []byte, outcome string) error {
	var result settings.Result
	return f.request(s, http.MethodPost, path, body, &result, func() (lines []string) {
		if len(result.Ignored) > 0 {
			_, _ = fmt.Fprintln(s.err, "atoll: note: these belong to a node and are not published: "+printable(strings.Join(result.Ignored, ", ")))
		}
		if len(result.Kept) > 0 {
			_, _ = fmt.Fprintln(s.err, "atoll: note: these stay in force unless --unset names them: "+printable(strings.Join(result.Kept, ", ")))
		}
		for _, c := range result.Changes {
			if c.From != "" {
				lines = append(lines, "- "+c.Key+": "+c.From)
			}
			if c.To != "" {
				lines = append(lines, "+ "+c.Key+": "+c.To)
			}
		}
		if len(result.Changes) == 0 {
			outcome = "nothing differs from version %s"
		}
		return append(lines, fmt.Sprintf(outcome, result.Version))
	})
}

type settingsShow struct {
	Version string `arg:"" optional:"" help:"Version from the history (default: the one in force)."`
	Paths   bool   `help:"Print this node's settings for a rollback: with its overrides, and files by their copies in its data folder."`
	settingsFlags
}

// Run prints one version.
func (c settingsShow) Run(s streams) error {
	var d settings.Document
	query := url.Values{"version": {c.Version}, "paths": {strconv.FormatBool(c.Paths)}}
	return c.request(s, http.MethodGet, "?"+query.Encode(), nil, &d, func() []string {
		for _, name := range slices.Sorted(maps.Keys(d.Settings)) {
			if text, _ := d.Settings[name].(string); c.Paths && strings.HasSuffix(text, config.Hidden) {
				_, _ = fmt.Fprintln(s.err, "atoll: warning: "+printable(name)+" is hidden; write its value into the file yourself")
			}
		}
		lines := append([]string{settings.Header + d.Version}, config.FormatDocument(d.Settings)...)
		if len(d.Local) > 0 {
			lines = append(lines, "local:")
		}
		for _, line := range config.FormatDocument(d.Local) {
			lines = append(lines, "  "+line)
		}
		for _, node := range slices.Sorted(maps.Keys(d.Nodes)) {
			if keys := slices.Concat(d.Nodes[node].Access, d.Nodes[node].Overrides); len(keys) > 0 {
				lines = append(lines, "# "+node+" has its own "+strings.Join(keys, ", "))
			}
		}
		return append(lines, "...")
	})
}

type settingsEdit struct {
	File  string   `arg:"" optional:"" help:"Settings file, or - for standard input."`
	Unset []string `placeholder:"KEY" help:"Give a key or a section its default, such as lobby or client.logo."`
}

// body returns the request, with the files that the settings name.
func (e settingsEdit) body() ([]byte, error) {
	request := settings.Request{Unset: e.Unset, Files: map[string][]byte{}}
	if e.File == "" {
		return json.Marshal(request)
	}
	home := os.Getenv("HOME")
	read := func() ([]byte, error) { return config.ReadNamedFile(e.File, home) }
	request.Name = filepath.Base(e.File)
	if e.File == "-" {
		request.Name = "standard input"
		read = func() ([]byte, error) { return config.ReadLimited(os.Stdin) }
	}
	contents, err := read()
	if err != nil {
		return nil, fmt.Errorf("read the settings: %w", err)
	}
	source, _, err := config.ParseSource(request.Name, contents, func(path string) (_ []byte, err error) {
		if !strings.HasPrefix(path, settings.StoredPrefix) {
			request.Files[path], err = config.ReadNamedFile(path, home)
		}
		return request.Files[path], err
	})
	if err != nil {
		return nil, err
	}
	request.Settings = source.Text
	return json.Marshal(request)
}

type settingsDiff struct {
	settingsEdit
	settingsFlags
}

// Run prints what apply would change.
func (c settingsDiff) Run(s streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	return c.change(s, "/diff", body, "compared with version %s")
}

type settingsCondition struct {
	IfVersion *string `placeholder:"VERSION" help:"Change nothing unless this version is in force."`
}

// query returns the parameters of a request with the condition.
func (c settingsCondition) query(parameters url.Values) string {
	if c.IfVersion != nil {
		parameters.Set("if_version", *c.IfVersion)
	}
	return "?" + parameters.Encode()
}

type settingsApply struct {
	settingsEdit
	settingsCondition
	settingsFlags
}

// Validate is called by kong.
func (c settingsApply) Validate() error {
	if c.File == "" && len(c.Unset) == 0 {
		return errors.New("want a settings file, or --unset")
	}
	return nil
}

// Run publishes a file.
func (c settingsApply) Run(s streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	return c.change(s, "/apply"+c.query(url.Values{}), body, "version %s is in force")
}

type settingsRollback struct {
	Version string `arg:"" optional:"" help:"Version from the history (default: the previous one)."`
	settingsCondition
	settingsFlags
}

// Run publishes an earlier version.
func (c settingsRollback) Run(s streams) error {
	return c.change(s, "/rollback"+c.query(url.Values{"version": {c.Version}}), nil, "version %s is in force")
}

type settingsHistory struct{ settingsFlags }

// Run lists the versions with their changes.
func (c settingsHistory) Run(s streams) error {
	var history admin.SettingsHistory
	return c.request(s, http.MethodGet, "/history", nil, &history, func() (lines []string) {
		for _, e := range history.Versions {
			lines = append(lines, strings.Join([]string{e.Version, e.Time.UTC().Format(time.RFC3339), or(e.Node, "-"), e.Cause}, "  "))
			for _, key := range slices.Sorted(maps.Keys(e.Changes)) {
				lines = append(lines, "    "+key+": "+cmp.Or(e.Changes[key], "(default)"))
			}
		}
		return lines
	})
}
