package main

import (
	"go/build"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// go test passes if a name selects nothing.
func TestRaceListsNameWhatExists(t *testing.T) {
	makefile := testfile.Read(t, "../tests.mk")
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
		if len(untaggedTests(t, dir)) == 0 {
			t.Errorf("tools/tests.mk names %s, which is no package with tests", dir)
		}
	}
	samples := words("RACE_SAMPLES")
	selects := func(pattern string, tests []string) bool {
		return slices.ContainsFunc(tests, regexp.MustCompile("^Test("+pattern+")$").MatchString)
	}
	var tests []string
	for _, dir := range words("RACE_SAMPLED") {
		tests = append(tests, untaggedTests(t, dir)...)
		if !selects(strings.Join(samples, "|"), untaggedTests(t, dir)) {
			t.Errorf("RACE_SAMPLES selects no test of %s", dir)
		}
	}
	for _, sample := range samples {
		if !selects(sample, tests) {
			t.Errorf("RACE_SAMPLES has %s, which selects no test", sample)
		}
	}
}

// untaggedTests returns the names of a package's tests that need no build tag.
func untaggedTests(t *testing.T, dir string) (names []string) {
	t.Helper()
	pkg, err := build.ImportDir(filepath.Join("../..", dir), 0)
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`(?m)^func (Test\w*)`)
	for _, file := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		for _, match := range declaration.FindAllSubmatch(testfile.Read(t, filepath.Join(pkg.Dir, file)), -1) {
			names = append(names, string(match[1]))
		}
	}
	return names
}
