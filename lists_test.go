package atoll_test

import (
	"go/ast"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// fatalPanics are the drivers below node/conference in which a panic ends the process, and not only a room.
var fatalPanics = map[string]string{
	"cascade/link":           "all rooms share the links",
	"cascade/member":         "all rooms share the members",
	"node/conference/glance": "all rooms share the glances",
	"node/record":            "all rooms share the recording service",
	"node/record/ffmpeg":     "the recording service runs it",
	"node/record/render":     "the recording service runs it",
	"node/record/rtmp":       "the recording service runs it",
	"node/mesh":              "all rooms share the mesh",
	"node/mesh/checkpoint":   "all rooms share the checkpoints",
}

func TestPanicListsCoverTheImports(t *testing.T) {
	const conference = "node/conference"
	c := readModule(t)
	listed := slices.Concat(c.literals(conference, "roomPackages"), c.literals(conference, "enginePackages"))
	covers := func(prefix, dir string) bool { return strings.HasPrefix(dir+".", prefix) }
	imported := c.dependencies(conference)
	for _, dir := range imported {
		contained := slices.ContainsFunc(listed, func(prefix string) bool { return covers(prefix, dir) })
		if contained == (fatalPanics[dir] != "") {
			t.Errorf("%s must be either in a list of %s/abort.go or in fatalPanics", dir, conference)
		}
	}
	for _, prefix := range listed {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(c.packages)), func(dir string) bool { return covers(prefix, dir) }) {
			t.Errorf("%s/abort.go lists %q, which is no package", conference, prefix)
		}
	}
	for dir := range fatalPanics {
		if !slices.Contains(imported, dir) || is(dir, engines) != "" {
			t.Errorf("fatalPanics lists %s, which is no driver below %s", dir, conference)
		}
	}
}

// go test passes if a name selects nothing.
func TestRaceListsNameWhatExists(t *testing.T) {
	c := readModule(t)
	makefile := testfile.Read(t, "tools/tests.mk")
	words := func(variable string) (all []string) {
		for _, line := range regexp.MustCompile(`(?m)^`+variable+` [:+]= (.*)$`).FindAllStringSubmatch(string(makefile), -1) {
			all = append(all, strings.Fields(line[1])...)
		}
		if len(all) == 0 {
			t.Errorf("tools/tests.mk has no %s", variable)
		}
		return all
	}
	for _, dir := range slices.Concat(words("RACE_EXCLUDED"), words("RACE_SAMPLED")) {
		if len(c.tests(dir)) == 0 {
			t.Errorf("tools/tests.mk names %s, which is no package with tests", dir)
		}
	}
	samples := words("RACE_SAMPLES")
	selects := func(pattern string, tests []string) bool {
		return slices.ContainsFunc(tests, regexp.MustCompile("^Test("+pattern+")$").MatchString)
	}
	var tests []string
	for _, dir := range words("RACE_SAMPLED") {
		tests = append(tests, c.tests(dir)...)
		if !selects(strings.Join(samples, "|"), c.tests(dir)) {
			t.Errorf("RACE_SAMPLES selects no test of %s", dir)
		}
	}
	for _, sample := range samples {
		if !selects(sample, tests) {
			t.Errorf("RACE_SAMPLES has %s, which selects no test", sample)
		}
	}
}

// dependencies returns a package and those of the module that it imports, directly or not.
func (c code) dependencies(dir string) []string {
	all := []string{dir}
	for i := 0; i < len(all); i++ {
		for _, s := range c.packages[all[i]] {
			for _, spec := range s.tree.Imports {
				if imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); ours && !s.test && !slices.Contains(all, imported) {
					all = append(all, imported)
				}
			}
		}
	}
	return all
}

// literals returns the strings in the declaration of a package's variable.
func (c code) literals(dir, variable string) (all []string) {
	for _, s := range c.packages[dir] {
		for node := range ast.Preorder(s.tree) {
			if spec, ok := node.(*ast.ValueSpec); !ok || spec.Names[0].Name != variable {
				continue
			}
			for inner := range ast.Preorder(node) {
				if literal, ok := inner.(*ast.BasicLit); ok {
					all = append(all, strings.Trim(literal.Value, `"`))
				}
			}
		}
	}
	return all
}

// tests returns the names of a package's tests that need no build tag of a tier.
func (c code) tests(dir string) (names []string) {
	tagged := regexp.MustCompile(`^//go:build .*\b(lab|load|long)\b`)
	for _, s := range c.packages[dir] {
		if !s.test || len(s.tree.Comments) > 0 && tagged.MatchString(s.tree.Comments[0].List[0].Text) {
			continue
		}
		for _, decl := range s.tree.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
				names = append(names, f.Name.Name)
			}
		}
	}
	return names
}
