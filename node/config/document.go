package config

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// Hidden stands for a value that is a secret.
const Hidden = "(hidden)"

// urlToken matches a URL in which a server may expect a token: a long segment of the path, or the query.
var urlToken = regexp.MustCompile(`^(?:(\w+://[^?]*?/)[^/?]{20,}|([^?]*\?)).*`)

// Document returns cluster settings with the structure of a settings file. It has no secrets, because files appear only
// by their path.
func Document(values portable.Values, path PathFunc) map[string]any {
	document := map[string]any{}
	for _, s := range settings {
		value := s.assemble(values, path)
		switch text, _ := value.(string); {
		case value == nil:
		case s.isSecret:
			document[s.name] = Hidden
		case s.name == "webhook-url", s.name == "speech-url":
			document[s.name] = urlToken.ReplaceAllString(text, "$1$2"+Hidden)
		default:
			document[s.name] = value
		}
	}
	return document
}

// Describe returns one value on one line, as [Document] would have it, and "" for the default.
func Describe(key string, v portable.Value, path PathFunc) string {
	if key == portable.Login {
		return v.Text
	}
	name, below, isSplit := strings.Cut(key, ".")
	value, isSet := Document(portable.Values{key: v}, path)[name]
	if fields, _ := value.(map[string]any); isSplit {
		value = fields[below]
	}
	if text, isText := value.(string); isText || !isSet {
		return text
	}
	return portable.Encode(value)
}

// FormatDocument returns a [Document] as the lines of a settings file, in which hidden values are comments.
func FormatDocument(document map[string]any) (lines []string) {
	for _, s := range settings {
		value, isSet := document[s.name]
		if text, _ := value.(string); strings.HasSuffix(text, Hidden) {
			lines = append(lines, "# "+s.name+": "+text)
		} else if isSet {
			lines = append(lines, yamlLines(map[string]any{s.name: value})...)
		}
	}
	return lines
}

// yamlLines writes sections and their lists in block style, and all else as JSON, which keeps every value's type.
func yamlLines(fields map[string]any) (lines []string) {
	names := slices.Sorted(maps.Keys(fields))
	if i := slices.Index(names, "name"); i > 0 { // a rule that has lost its name would cover every room
		names = slices.Insert(slices.Delete(names, i, i+1), 0, "name")
	}
	for _, name := range names {
		below := slices.DeleteFunc(portable.Sections(fields[name]), func(entry map[string]any) bool { return len(entry) == 0 })
		list, isList := fields[name].([]any)
		if len(below) == 0 || isList && len(below) < len(list) {
			lines = append(lines, yamlText(name)+": "+portable.Encode(fields[name]))
			continue
		}
		lines = append(lines, yamlText(name)+":")
		for _, entry := range below {
			for i, line := range yamlLines(entry) {
				if isList && i == 0 {
					line = "- " + line
				} else if isList {
					line = "  " + line
				}
				lines = append(lines, "  "+line)
			}
		}
	}
	return lines
}

// Unset returns the changes that give a key, or all keys of a section, their defaults.
func Unset(key string, values portable.Values) (portable.Values, error) {
	if _, hasFileForm := find(key + "-file"); hasFileForm {
		key += "-file"
	}
	changes := portable.Values{key: {}}
	for set := range values.Differing(nil) {
		if set == key || portable.Setting(set) == key {
			changes[set] = portable.Value{}
		}
	}
	_, wasSet := values[key]
	if s, _ := find(key); s.scope == scopeNode && !wasSet {
		return nil, Problem{Where: "unset", What: "the cluster has no setting " + quote(key), Want: "a key such as lobby or client.logo"}
	}
	return changes, nil
}
