package deploy

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// files returns the text of the repository's files whose path matches a pattern, by that path.
func files(t *testing.T, pattern string) map[string]string {
	t.Helper()
	all, wanted := map[string]string{}, regexp.MustCompile(pattern)
	skipped := regexp.MustCompile(`^(bin|data|\.[^/]*)$|/(node_modules|dist|testdata|\.[^/]*)$`)
	must(t, fs.WalkDir(os.DirFS(".."), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != "." && path != ".github" && skipped.MatchString(path) {
			return fs.SkipDir
		}
		if err == nil && entry.Type().IsRegular() && wanted.MatchString(path) {
			all[path] = read(t, "../"+path)
		}
		return err
	}))
	if len(all) < 20 {
		t.Fatalf("only %d files", len(all))
	}
	return all
}

// manual returns every page of the repository.
func manual(t *testing.T) map[string]string { return files(t, `\.md$`) }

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

// checkTarget fails unless the repository has a path, and that page the heading.
func checkTarget(t *testing.T, from, to, anchor string) {
	t.Helper()
	if _, err := os.Stat(filepath.Join("..", to)); err != nil {
		t.Errorf("%s: %v", from, err)
	} else if anchor != "" && !slices.Contains(anchors(read(t, "../"+to)), anchor) {
		t.Errorf("%s: %s has no heading #%s", from, to, anchor)
	}
}

func TestLinks(t *testing.T) {
	index := read(t, "docs/README.md")
	for path, text := range manual(t) {
		if name, ok := strings.CutPrefix(path, "deploy/docs/"); ok && name != "README.md" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("%s is not in the index", path)
		}
		for _, l := range link.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(l[1], "://") {
				checkTarget(t, path, filepath.Join(filepath.Dir(path), cmp.Or(l[1], filepath.Base(path))), l[2])
			}
		}
	}
}

func TestCodeNamesExistingPages(t *testing.T) {
	page := regexp.MustCompile(`(deploy/[\w/-]+\.md)(?:#([\w-]+))?`)
	for path, text := range files(t, `\.(go|tsx?|sh|mk|yaml|yml|json)$|^Makefile$|^deploy/`) {
		for _, p := range page.FindAllStringSubmatch(text, -1) {
			checkTarget(t, path, p[1], p[2])
		}
	}
}

// TestPagesNameExistingCode checks the source paths, commands and make targets in the text of the pages.
func TestPagesNameExistingCode(t *testing.T) {
	source := regexp.MustCompile("(?m)(?:`| \\./)((?:cascade|deploy|geo|node|signaling|tools|turn)/[\\w./-]*\\w)(?:[` ]|$)")
	command := regexp.MustCompile("`(make [a-z-]+|atoll(?: [a-z]+){1,2})[` ]")
	commands := map[string]bool{}
	for path, text := range manual(t) {
		for _, s := range source.FindAllStringSubmatch(text, -1) {
			checkTarget(t, path, s[1], "")
		}
		for _, c := range command.FindAllStringSubmatch(text, -1) {
			commands[c[1]] = true
		}
	}
	for c := range commands {
		checkCommand(t, nil, strings.Fields(c))
	}
}

func TestOnlyTheUpgradePageNamesCommits(t *testing.T) {
	hash, code := regexp.MustCompile(`\b[0-9a-f]{7,40}\b`), regexp.MustCompile("(?s)```.*?```|`[^`]*`") // IDs in examples look like commits
	for path, text := range files(t, `^(README|deploy/.*)\.md$`) {
		for _, h := range hash.FindAllString(code.ReplaceAllString(text, ""), -1) {
			if strings.ContainsAny(h, "abcdef") && strings.ContainsAny(h, "0123456789") && path != "deploy/docs/operate/upgrade.md" {
				t.Errorf("%s names the commit %s", path, h)
			}
		}
	}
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
