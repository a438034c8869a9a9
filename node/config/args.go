package config

import (
	"slices"
	"strings"
)

// readArgs parses a command line of --name value and --name=value flags.
func readArgs(args []string) (assignments, Problems) {
	flags := assignments{}
	var problems Problems
	for i := 0; i < len(args); i++ {
		arg := args[i]
		name, ok := strings.CutPrefix(arg, "--")
		if !ok || name == "" {
			problems = append(problems, Problem{Where: commandLine, What: quote(arg) + " is not a flag", Want: "--name value"})
			continue
		}
		name, value, hasValue := strings.Cut(name, "=")
		if !known(name) {
			problems = append(problems, Problem{Where: "--" + name, What: "unknown flag", Want: suggestion("--", name, "one of `atoll run --help`")})
			if !hasValue && i+1 < len(args) && !strings.HasPrefix(args[i+1], "--") {
				i++ // skips what is most likely its value
			}
			continue
		}
		if !hasValue {
			if i+1 == len(args) || strings.HasPrefix(args[i+1], "--") {
				problems = append(problems, Problem{Where: "--" + name, What: "the value is missing", Want: "--" + name + " " + placeholder(name)})
				continue
			}
			i++
			value = args[i]
		}
		a := flags[name]
		flags[name] = assignment{where: "--" + name, values: append(a.values, value)}
	}
	return flags, problems
}

func known(name string) bool {
	_, ok := find(name)
	return ok || name == "config"
}

func placeholder(name string) string {
	if s, ok := find(name); ok {
		return s.placeholder
	}
	return filePlaceholder
}

// quote returns s quoted and truncated.
func quote(s string) string {
	if len(s) > 64 {
		s = s[:64] + "..."
	}
	return `"` + strings.ToValidUTF8(s, "?") + `"`
}

// suggestion returns the setting that an unknown name most likely means, or otherwise.
func suggestion(prefix, unknown, otherwise string) string {
	best, minDistance := "", 3
	for _, s := range settings {
		if d := editDistance(unknown, s.name); d < minDistance && 2*d <= len(unknown) { // two edits in a three-letter name are not a typo
			best, minDistance = s.name, d
		}
	}
	if best == "" {
		return otherwise
	}
	return prefix + best
}

// editDistance returns the Levenshtein distance between a and b.
func editDistance(a, b string) int {
	if len(a) > 32 {
		return len(a)
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		before := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := before
			if a[i] != b[j] {
				change++
			}
			before = row[j+1]
			row[j+1] = min(change, before+1, row[j]+1)
		}
	}
	return row[len(b)]
}

// RedactArgs returns a command line without the values that can hold credentials: secrets, sections and URLs.
func RedactArgs(args []string) []string {
	args = slices.Clone(args)
	for i := range args {
		flag, value, inline := strings.Cut(args[i], "=")
		name, isFlag := strings.CutPrefix(flag, "--")
		if !isFlag || !inline && i+1 == len(args) {
			continue
		}
		at, prefix := i, flag+"="
		if !inline {
			at, prefix, value = i+1, "", args[i+1]
		}
		if s, _ := find(name); s.isSecret || s.isSection || strings.Contains(value, "://") {
			args[at] = prefix + "REDACTED"
		}
	}
	return args
}
