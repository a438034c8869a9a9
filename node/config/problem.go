package config

import (
	"errors"
	"strings"
)

// Problem is one configuration error that prevents the start.
type Problem struct {
	Where string // the flag, the variable, or the file with line and key; "" if there is none
	What  string // what is wrong
	Want  string // what would be valid; "" if What implies it
}

const commandLine = "command line"

// Error returns the problem as one line: "where: what; want ...". Long parts are shortened in the middle.
func (p Problem) Error() string {
	line := shorten(p.What)
	if p.Where != "" {
		line = shorten(p.Where) + ": " + line
	}
	if p.Want != "" {
		line += "; want " + shorten(p.Want)
	}
	return line
}

func shorten(text string) string {
	const begin, end = 200, 100
	if len(text) <= begin+end {
		return text
	}
	return strings.ToValidUTF8(text[:begin], "") + "..." + strings.ToValidUTF8(text[len(text)-end:], "")
}

// OnCommandLine reports whether the problem is in the command line.
func (p Problem) OnCommandLine() bool {
	return p.Where == commandLine || strings.HasPrefix(p.Where, "--")
}

// Problems are all configuration errors, as one error.
type Problems []Problem

// Error returns one line per problem.
func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i, problem := range p {
		lines[i] = problem.Error()
	}
	return strings.Join(lines, "\n")
}

// OnCommandLine reports whether any of the problems is in the command line.
func (p Problems) OnCommandLine() bool {
	for _, problem := range p {
		if problem.OnCommandLine() {
			return true
		}
	}
	return false
}

// invalid returns the error for a value that cannot be parsed.
func invalid(what, want string) error { return Problem{What: what, Want: want} }

// locate adds the source of a value to its parse error.
func locate(err error, where string) Problem {
	var p Problem
	if !errors.As(err, &p) {
		p.What = err.Error()
	}
	p.Where = where
	return p
}
