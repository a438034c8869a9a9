package deploy

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	geodns "github.com/atoll-mesh/atoll/geo/dns"
)

// manual returns every page of the repository by its path there.
func manual(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	if err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == "node_modules" || path != ".." && entry.Name()[0] == '.' || path == "../bin") {
			return filepath.SkipDir
		}
		if err == nil && filepath.Ext(path) == ".md" {
			text, err := os.ReadFile(path)
			all[strings.TrimPrefix(path, "../")] = string(text)
			return err
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if len(all) < 20 {
		t.Fatalf("only %d files", len(all))
	}
	return all
}

var (
	link    = regexp.MustCompile(`\]\(([^)#]*)(?:#([^)]*))?\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	unsaid  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// anchors are the headings of a page as GitHub links to them.
func anchors(page string) (all []string) {
	for _, h := range heading.FindAllStringSubmatch(page, -1) {
		all = append(all, strings.ReplaceAll(unsaid.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return all
}

// TestLinksLead: every link of every page leads to a file, and to a heading of it. Every page of this folder is in its index.
func TestLinksLead(t *testing.T) {
	pages := manual(t)
	for path, text := range pages {
		for _, l := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(l[1], "://") {
				continue
			}
			to := path
			if l[1] != "" {
				to = filepath.Join(filepath.Dir(path), l[1])
			}
			if _, err := os.Stat(filepath.Join("..", to)); err != nil {
				t.Errorf("%s: %v", path, err)
			} else if l[2] != "" && !slices.Contains(anchors(pages[to]), l[2]) {
				t.Errorf("%s: %s has no heading #%s", path, to, l[2])
			}
		}
	}
	for path := range pages {
		if name, ok := strings.CutPrefix(path, "deploy/docs/"); ok && name != "README.md" && !strings.Contains(pages["deploy/docs/README.md"], "]("+name+")") {
			t.Errorf("%s is not in the index", path)
		}
	}
}

var block = regexp.MustCompile("(?ms)^```([a-z]+)\n(.*?)^```$")

// TestExamplesAreRight: settings, zones and records that a reader copies are taken.
func TestExamplesAreRight(t *testing.T) {
	found := map[string]int{}
	for path, text := range manual(t) {
		if !strings.HasPrefix(path, "deploy/") {
			continue
		}
		for _, b := range block.FindAllStringSubmatch(text, -1) {
			found[b[1]]++
			switch b[1] {
			case "yaml":
				loadExample(t, path, b[2])
			case "zone":
				zone := dns.NewZoneParser(strings.NewReader(b[2]), "", path)
				for _, ok := zone.Next(); ok; _, ok = zone.Next() {
				}
				if err := zone.Err(); err != nil {
					t.Error(err)
				}
			case "records":
				if _, err := geodns.Records("meet.example.org", b[2]); err != nil {
					t.Errorf("%s: %v", path, err)
				}
			}
		}
	}
	if found["yaml"] < 3 || found["zone"] < 2 || found["records"] < 1 {
		t.Errorf("only %v", found)
	}
}

// absolutePath matches the start of an absolute path that is a YAML value or an item of a list.
var absolutePath = regexp.MustCompile(`((?:[:,-] +|\[ *)["']?)/`)

// loadExample loads settings with a temporary folder as their root, so that the result does not depend on what is installed.
func loadExample(t *testing.T, page, settings string) {
	t.Helper()
	root := t.TempDir()
	for name, text := range map[string]string{
		"etc/atoll/atoll.yaml":         absolutePath.ReplaceAllString(settings, "${1}"+root+"/"),
		"etc/atoll/directory-password": "x",
		"etc/atoll/logo.svg":           `<svg xmlns="http://www.w3.org/2000/svg"/>`,
		"etc/atoll/openid-secret":      "x",
		"etc/atoll/s3-secret-key":      "x",
		"etc/atoll/secret":             identity.NewSecret().Reveal(),
		"etc/atoll/token-secret":       strings.Repeat("x", 32),
		"etc/atoll/webhook-secret":     webhookSecret,
		"usr/bin/ffmpeg":               "",
		"var/lib/atoll/accounts":       "",
	} {
		path, mode := filepath.Join(root, name), fs.FileMode(0o600)
		if filepath.Dir(name) == "usr/bin" {
			mode = 0o700
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), mode)); err != nil {
			t.Fatal(err)
		}
	}
	load(t, page, []string{"--config", root + "/etc/atoll/atoll.yaml", "--secret-file", root + "/etc/atoll/secret"}, nil)
}

var (
	portsOf = regexp.MustCompile(`((?:\d+(?:, | and | or )?)+) \((TCP|UDP|TCP and UDP)\)`)
	digits  = regexp.MustCompile(`\d+(?:\.\d+)?`)
)

// TestPagesNameRealPorts: whoever opens what a page says opens a port of a node, or the one that leads browsers to TLS.
func TestPagesNameRealPorts(t *testing.T) {
	found := 0
	for path, text := range manual(t) {
		for _, p := range portsOf.FindAllStringSubmatch(text, -1) {
			for _, port := range digits.FindAllString(p[1], -1) {
				for _, protocol := range strings.Split(strings.ToLower(p[2]), " and ") {
					if found++; !slices.Contains(append(face, "80/tcp"), port+"/"+protocol) {
						t.Errorf("%s: nobody listens on %s/%s: %s", path, port, protocol, p[0])
					}
				}
			}
		}
	}
	if found < 10 {
		t.Errorf("only %d ports found", found)
	}
}
