package jitsienv

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/sirupsen/logrus"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// MaxSize is the size limit of a .env file, and of each value after interpolation, in bytes.
const MaxSize = 128 << 10

type variable struct {
	value    string
	line     int
	repeated bool
	doubt    doubt
}

// doubt says how a value depends on a variable that is not set here. The shell that started Jitsi may have set it.
type doubt int

const (
	certain    doubt = iota
	defaulted        // ${NAME:-default}
	unresolved       // ${NAME} became empty
)

const unsetReference = "it refers to a variable that is not set"

// parse hands the file to Compose's parser one statement at a time, which yields line numbers and duplicates.
func parse(contents []byte, environ []string) (map[string]variable, error) {
	if len(contents) > MaxSize {
		return nil, fmt.Errorf("the file has more than %d bytes", MaxSize)
	}
	text, err := textfile.Text(contents)
	if err != nil {
		return nil, err
	}
	logrus.SetOutput(io.Discard) // the parser logs what follows a $, which may be part of a secret
	text += "\n"
	variables := map[string]variable{}
	start, end, first, last := 0, 0, 1, 0
	for line := range strings.Lines(text) {
		end, last = end+len(line), last+1
		var assigned map[string]variable
		if assigned, err = parseStatement(text[start:end], variables, environ); err != nil {
			continue // a quoted value may end on a later line
		}
		for name, v := range assigned {
			if len(v.value) > MaxSize {
				return nil, fmt.Errorf("line %d: the value has more than %d bytes", first, MaxSize)
			}
			_, v.repeated = variables[name]
			v.line = first
			variables[name] = v
		}
		start, first = end, last+1
	}
	if err != nil {
		return nil, fmt.Errorf("line %d: %s", first, syntaxProblem(err))
	}
	return variables, nil
}

// parseStatement resolves references as Compose does: from the environment, then from the earlier lines.
func parseStatement(text string, earlier map[string]variable, environ []string) (map[string]variable, error) {
	const marker = "\x00" // textfile.Text refuses it
	inherited, missing, marking := certain, false, false
	lookup := func(name string) (string, bool) {
		if value, ok := lookupEnv(environ, name); ok {
			return value, true
		}
		if v, ok := earlier[name]; ok {
			inherited = max(inherited, v.doubt)
			return v.value, true
		}
		missing = true
		if marking {
			return marker, true
		}
		return "", false
	}
	values, err := dotenv.UnmarshalWithLookup(text, lookup)
	if err != nil {
		return nil, err
	}
	marked := values
	if missing {
		marking = true
		if marked, err = dotenv.UnmarshalWithLookup(text, lookup); err != nil {
			return nil, err
		}
	}
	assigned := map[string]variable{}
	for name, value := range marked {
		v := variable{value: values[name], doubt: inherited}
		switch {
		case value == v.value:
		case strings.ReplaceAll(value, marker, "") == v.value:
			v.doubt = unresolved
		default:
			v.doubt = max(v.doubt, defaulted)
		}
		assigned[name] = v
	}
	return assigned, nil
}

func lookupEnv(environ []string, name string) (string, bool) {
	for _, entry := range slices.Backward(environ) {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// syntaxProblem replaces the parser's errors, which quote the line.
func syntaxProblem(err error) string {
	var missing *template.MissingRequiredError
	switch {
	case errors.As(err, &missing):
		return fmt.Sprintf("the value requires a variable that is not set: %.64s", missing.Variable)
	case errors.As(err, new(*template.InvalidTemplateError)):
		return "the value has an invalid ${...}; want $$ or single quotes for a literal $"
	case strings.Contains(err.Error(), "unterminated quoted value"):
		return "a quote is not closed"
	}
	return "it is not an assignment; want NAME=value, or # before a comment"
}

// enabled is toBool of Jitsi's templates: every text that is not a Go boolean is true, even "no" and "off".
func enabled(value string) bool {
	value = unquoted(value)
	on, err := strconv.ParseBool(value)
	return on || err != nil && value != ""
}

// clearlyEnabled reports whether Jitsi and a person both read the value as true.
func clearlyEnabled(value string) bool {
	return enabled(value) && slices.Contains([]string{"1", "t", "true", "y", "yes", "on"}, strings.ToLower(unquoted(value)))
}

func unquoted(value string) string { return strings.NewReplacer(`"`, "", "'", "").Replace(value) }

// switchNote explains a value that Jitsi reads as true although it may not be meant so.
func switchNote(value string) string {
	if enabled(value) && !clearlyEnabled(value) {
		return "Jitsi reads every value other than 0 and false as on"
	}
	return ""
}

// items splits a comma-separated list.
func items(value string) (all []string) {
	for item := range strings.SplitSeq(value, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			all = append(all, item)
		}
	}
	return all
}
