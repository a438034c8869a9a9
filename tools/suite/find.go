package main

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// test is a Go test or fuzz target.
type test struct {
	dir, name    string
	tag          string // the first of tierTags that its file needs
	isSimulation bool
}

const simCall = "\ttier.Sim("

var (
	tierTags   = []string{"lab", "load", "long", "page"}
	constraint = regexp.MustCompile(`^//go:build .*`)
	testHeader = regexp.MustCompile(`\nfunc ((?:Test|Fuzz)\w*)\(\w* ?\*testing\.[TF]\) {(\s+tier\.Sim\(t\))?`)
)

func findTests(tree fs.FS) (tests []test, err error) {
	err = fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && holdsNoPackages(file):
			return fs.SkipDir
		case !strings.HasSuffix(file, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		found, err := parseTests(file, string(text))
		tests = append(tests, found...)
		return err
	})
	return tests, err
}

func holdsNoPackages(dir string) bool {
	name := path.Base(dir)
	return dir == "bin" || dir == "data" || name == "node_modules" || name == "testdata" || dir != "." && name[0] == '.'
}

func parseTests(file, text string) (tests []test, err error) {
	var tag string
	words := strings.Fields(constraint.FindString(text))
	if i := slices.IndexFunc(tierTags, func(tag string) bool { return slices.Contains(words, tag) }); i >= 0 {
		tag = tierTags[i]
	}
	misplaced := strings.Count(text, simCall)
	for _, header := range testHeader.FindAllStringSubmatch(text, -1) {
		tests = append(tests, test{dir: path.Dir(file), name: header[1], tag: tag, isSimulation: header[2] != ""})
		misplaced -= strings.Count(header[2], simCall)
	}
	if misplaced > 0 {
		return nil, fmt.Errorf("%s: tier.Sim is not the first statement of a test, so make sim would miss it", file)
	}
	return tests, nil
}
