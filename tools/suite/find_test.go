package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func sourceFile(lines ...string) *fstest.MapFile {
	if !strings.HasPrefix(lines[0], "//") {
		lines = slices.Insert(lines, 0, "package p")
	}
	return &fstest.MapFile{Data: []byte(strings.Join(lines, "\n"))}
}

var tree = fstest.MapFS{
	"a/a_test.go":          sourceFile("func TestShort(t *testing.T) {}", "func FuzzParse(f *testing.F) {}", "func TestMain(m *testing.M) {}"),
	"a/day_test.go":        sourceFile("func TestDay(t *testing.T) {", "\ttier.Sim(t)", "}"),
	"a/long_test.go":       sourceFile("//go:build long", "func TestSpeed(t *testing.T) {}"),
	"a/testdata/x_test.go": sourceFile("func TestIgnored(t *testing.T) {}"),
	"b/b_test.go":          sourceFile("func TestChaos(t *testing.T) {", "\ttier.Sim(t)", "}", "func TestHour(t *testing.T) {", "\ttier.Sim(t)", "}"),
	"c/lab_test.go":        sourceFile("//go:build long && lab", "func TestWAN(t *testing.T) {}", "func TestStockClient(t *testing.T) {}"),
	"c/load_test.go":       sourceFile("//go:build load && linux", "func TestCrowd(t *testing.T) {}"),

	pageDir + "/page_test.go":       sourceFile("//go:build page", "func TestPage(t *testing.T) {}"),
	pageDir + "/e2e/a.test.ts":      {},
	pageDir + "/e2e/long/b.test.ts": {},
}

func TestEveryTestHasItsPart(t *testing.T) {
	all, err := findParts(tree)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string][]string{}
	for part, jobs := range all {
		for _, j := range jobs {
			got[part] = append(got[part], j.name)
		}
	}
	want := map[string][]string{
		"sim":     {"a TestDay", "a TestSpeed", "b TestHour", "a"},
		"race":    {"a TestDay", "b TestChaos", "b TestHour", "a"},
		"seeds":   {"a FuzzParse", "b TestChaos"},
		"lab":     {"c TestWAN"},
		"jitsi":   {"c TestStockClient"},
		"load":    {"c TestCrowd"},
		"browser": {pageDir + "/e2e/a.test.ts", pageDir + "/e2e/long/b.test.ts"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestSimulationsAreSelected(t *testing.T) {
	got, err := selectSimulations(tree)
	if want := []string{"-run", "^(TestDay|TestChaos|TestHour)$", "./b", "./a"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if _, err := selectSimulations(fstest.MapFS{"x_test.go": sourceFile("func helper(t *testing.T) {", "\ttier.Sim(t)", "}")}); err == nil {
		t.Error("a simulation that no tier runs was accepted")
	}
}

func TestChangedFilesSelectTheirPackages(t *testing.T) {
	tests, err := findTests(tree)
	if err != nil {
		t.Fatal(err)
	}
	for files, want := range map[string]string{
		"":                        "./.",
		"a/a.go a/testdata/x b/b": "./. ./a ./b",
		"c/c.go deleted/d.go":     "./.",
		pageDir + "/src/x.ts":     "./. ./" + pageDir,
		"a/a.go go.mod":           "./...",
	} {
		if got := strings.Join(packagesOf(strings.Fields(files), tests), " "); got != want {
			t.Errorf("%q selects %q, want %q", files, got, want)
		}
	}
}

func TestExceptionsNameWhatExists(t *testing.T) {
	tests, err := findTests(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for name := range outsideRotation {
		if !slices.ContainsFunc(tests, func(t test) bool { return t.dir+" "+t.name == name }) {
			t.Errorf("there is no test %s", name)
		}
	}
}
