package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// maxFileBytes is far more than all settings together need.
const maxFileBytes = 1 << 20

const space = `[\p{Zs}\x{200B}\x{2060}\x{FEFF}]`

var (
	// structuralSpace matches where YAML requires plain spaces: around the dash and the key of a line, and after a
	// quoted value.
	structuralSpace = regexp.MustCompile(`(?m)^` + space + `*(-` + space + `+)?(["']?[\w-]+["']?` + space + `*:(` + space + `+|$))?|["']` + space + `+(#.*)?$`)
	// swallowedComment matches a comment that YAML has read as part of the value.
	swallowedComment = regexp.MustCompile(space + `#`)
)

// plainSpaces converts no-break and other Unicode spaces to plain ones, and drops invisible characters.
func plainSpaces(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case textfile.Invisible(r):
			return -1
		case unicode.Is(unicode.Zs, r):
			return ' '
		}
		return r
	}, text)
}

// readFile reads the file that --config names.
func (c *Config) readFile(path string) ([]byte, Problems) {
	text, err := c.readOnce(path)
	if err != nil {
		return nil, Problems{{Where: "--config", What: err.Error(), Want: "a readable YAML file"}}
	}
	return text, nil
}

// maxDepth is more nesting than settings need: a list in a list of settings has depth two. The parser's time is
// quadratic in the depth.
const maxDepth = 8

// tooDeep returns the first line that is nested deeper than maxDepth, or 0.
func tooDeep(tokens token.Tokens) int {
	brackets, dashes, line := 0, 0, 0
	for _, t := range tokens {
		if t.Position.Line != line {
			dashes, line = 0, t.Position.Line
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets--
		case token.SequenceEntryType:
			dashes++
		}
		if brackets+dashes > maxDepth {
			return line
		}
	}
	return 0
}

// readYAML parses a settings file: one mapping from settings to scalars, sequences of scalars, or sections.
func readYAML(file string, text []byte) (assignments, Problems) {
	if len(text) > maxFileBytes {
		return nil, Problems{{Where: file, What: "the file is too large", Want: fmt.Sprintf("at most %d bytes", maxFileBytes)}}
	}
	lines, err := textfile.Text(text)
	if err != nil {
		return nil, Problems{{Where: file, What: err.Error()}}
	}
	tokens := lexer.Tokenize(structuralSpace.ReplaceAllStringFunc(lines, plainSpaces))
	if line := tooDeep(tokens); line > 0 {
		return nil, Problems{{Where: fmt.Sprintf("%s:%d", file, line), What: "lists are nested too deeply", Want: "lines such as http: :8080"}}
	}
	parsed, err := parser.Parse(tokens, 0)
	if err != nil {
		var syntax *yaml.SyntaxError
		if errors.As(err, &syntax) && syntax.Token != nil && syntax.Token.Position != nil {
			return nil, Problems{{Where: fmt.Sprintf("%s:%d", file, syntax.Token.Position.Line), What: "invalid YAML: " + syntax.Message}}
		}
		return nil, Problems{{Where: file, What: "invalid YAML: " + err.Error()}}
	}
	keys := assignments{}
	var problems Problems
	for _, document := range parsed.Docs {
		if document.Body == nil {
			continue
		}
		pairs, ok := pairs(document.Body)
		if !ok {
			problems = append(problems, Problem{Where: position(file, document.Body), What: "not a mapping of settings", Want: "lines such as http: :8080"})
			continue
		}
		for _, pair := range pairs {
			problems = append(problems, keys.read(file, pair)...)
		}
	}
	return keys, problems
}

// read parses one key of the file.
func (a assignments) read(file string, pair *ast.MappingValueNode) Problems {
	where := position(file, pair.Key)
	key, ok := scalar(pair.Key)
	if !ok {
		return Problems{{Where: where, What: "the key is not text", Want: "the name of a flag without its --"}}
	}
	if key == localSection {
		return a.readLocal(file, pair)
	}
	if key == machinesSection {
		return a.readMachines(file, pair)
	}
	setting, ok := find(key)
	if !ok {
		return Problems{{Where: where, What: "unknown setting " + quote(key), Want: suggestion("", key, "the name of a flag without its --")}}
	}
	where += ": " + key
	if _, duplicate := a[key]; duplicate {
		return Problems{{Where: where, What: "given twice", Want: "one of them"}}
	}
	if _, ok := pairs(pair.Value); ok && setting.isSection {
		text, err := sectionJSON(file, pair.Value)
		if err != nil {
			var p Problem
			if !errors.As(err, &p) {
				p = Problem{Where: where, What: err.Error()}
			}
			return Problems{p}
		}
		a[key] = assignment{where: where, values: []string{text}}
		return nil
	}
	nodes := []ast.Node{pair.Value}
	switch value := pair.Value.(type) {
	case nil, *ast.NullNode:
		if setting.isSection { // an empty section, so that removing all login methods does not admit everybody
			a[key] = assignment{where: where, values: []string{"{}"}}
		}
		return nil // "http:" alone is unset
	case *ast.SequenceNode:
		if !setting.isList {
			return Problems{{Where: where, What: "a list", Want: "one value: " + setting.placeholder}}
		}
		nodes = value.Values
	}
	var values []string
	for _, node := range nodes {
		at, what := where, "the value"
		if node != pair.Value {
			at, what = position(file, node)+": "+key, "an element"
		}
		text, ok := scalar(node)
		switch {
		case !ok:
			return Problems{{Where: at, What: what + " is not text", Want: setting.placeholder}}
		case strings.ContainsRune(text, utf8.RuneError):
			return Problems{{Where: at, What: what + " is not valid UTF-8", Want: "the file saved as UTF-8"}}
		case node.GetToken().Type == token.StringType && swallowedComment.MatchString(text):
			return Problems{{Where: at, What: "the space before # is not a plain space, so the comment becomes part of the value", Want: "a plain space, or quotes around the value"}}
		}
		values = append(values, text)
	}
	if len(values) > 0 || setting.scope != scopeNode { // [] empties a list of the cluster
		a[key] = assignment{where: where, values: values}
	}
	return nil
}

// readLocal parses the section local. Its cluster settings get the section's name as a prefix.
func (a assignments) readLocal(file string, section *ast.MappingValueNode) Problems {
	below, problems := pairsBelow(file, section, "settings below it")
	local := assignments{}
	for _, pair := range below {
		if key, _ := scalar(pair.Key); key == localSection || key == machinesSection || key == portable.Domain {
			problems = append(problems, Problem{Where: position(file, pair.Key) + ": " + key, What: "it cannot be local", Want: "it at the top level"})
			continue
		}
		problems = append(problems, local.read(file, pair)...)
	}
	for key, value := range local {
		if s, _ := find(key); s.scope != scopeNode {
			key = localSection + "." + key
		}
		if _, duplicate := a[key]; duplicate {
			problems = append(problems, Problem{Where: value.where, What: "given twice", Want: "one of them"})
		}
		a[key] = value
	}
	return problems
}

// pairsBelow returns the keys of a section, which may be empty.
func pairsBelow(file string, section *ast.MappingValueNode, want string) ([]*ast.MappingValueNode, Problems) {
	below, ok := pairs(section.Value)
	if _, isEmpty := section.Value.(*ast.NullNode); !ok && !isEmpty {
		key, _ := scalar(section.Key)
		return nil, Problems{{Where: position(file, section.Key) + ": " + key, What: "not a section", Want: want}}
	}
	return below, nil
}

func pairs(body ast.Node) ([]*ast.MappingValueNode, bool) {
	switch node := body.(type) {
	case *ast.MappingNode:
		return node.Values, true
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{node}, true
	}
	return nil, false
}

// scalar returns a plain value as it is written, so that "off" and "10000" mean the same as in a flag.
func scalar(node ast.Node) (string, bool) {
	switch node.(type) {
	case *ast.StringNode, *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		return node.GetToken().Value, true
	}
	return "", false
}

func position(file string, node ast.Node) string {
	if node == nil || node.GetToken() == nil || node.GetToken().Position == nil {
		return file
	}
	return fmt.Sprintf("%s:%d", file, node.GetToken().Position.Line)
}
