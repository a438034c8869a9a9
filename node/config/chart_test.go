package config

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

const chartFolder = "../../deploy/helm/"

// The Helm chart knows the settings only from these two files.
func TestReferenceOfTheChartIsCurrent(t *testing.T) {
	for name, want := range map[string][]byte{"values.schema.json": valuesSchema(t), "node-settings.yaml": chartFacts(t)} {
		if *update {
			if err := os.WriteFile(chartFolder+name, want, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(chartFolder + name); err != nil || string(got) != string(want) {
			t.Errorf("deploy/helm/%s is outdated (read error: %v); regenerate it with: %s", name, err, updateCommand)
		}
	}
}

func chartFacts(t *testing.T) []byte {
	facts := struct {
		Restart  []string          `yaml:"restart"`
		Cluster  []string          `yaml:"cluster"`
		Secret   []string          `yaml:"secret"`
		URLToken string            `yaml:"urlToken"`
		Defaults map[string]string `yaml:"defaults"`
	}{URLToken: urlToken.String(), Defaults: map[string]string{}}
	for _, s := range settings {
		if s.reloads() != reloadValue {
			facts.Restart = append(facts.Restart, s.name)
		}
		if s.scope != scopeNode {
			facts.Cluster = append(facts.Cluster, s.name)
		}
		if s.isSecret {
			facts.Secret = append(facts.Secret, s.name)
		}
		if s.defaultValue != "" {
			facts.Defaults[s.name] = s.defaultValue
		}
	}
	text, err := yaml.Marshal(facts)
	if err != nil {
		t.Fatal(err)
	}
	return append([]byte("# Generated from node/config for the templates. Do not edit; run: "+updateCommand+"\n"), text...)
}

// schema is a JSON Schema, draft 7.
type schema = map[string]any

func valuesSchema(t *testing.T) []byte {
	var root schema
	source, err := os.ReadFile(chartFolder + "schema.yaml")
	if err == nil {
		err = yaml.Unmarshal(source, &root)
	}
	if err != nil {
		t.Fatal(err)
	}
	definitions, top, local, machine := schema{}, schema{}, schema{}, schema{}
	for _, doc := range sectionDocs() {
		definitions[doc.path] = sectionSchema(doc)
	}
	for _, s := range settings {
		if !s.isSection {
			definitions[s.name] = settingSchema(s)
		}
		definitions[s.name].(schema)["description"] = s.help
		top[s.name] = reference(s.name)
		if s.name != portable.Domain {
			local[s.name] = reference(s.name)
		}
		// All pods have the same host ports and probes. DNS has none.
		if s.isPerMachine() && (s.placeholder != addrPlaceholder || s.name == "dns") && s.name != "join" && s.name != "data" && s.name != "secret-file" {
			machine[s.name] = reference(s.name)
		}
	}
	top[localSection] = closed(local, "object", "null")
	top[machinesSection] = schema{"type": []string{"object", "null"}, "additionalProperties": closed(machine, "object", "null")}
	definitions["settings"] = closed(top, "object")
	root["definitions"], root["$comment"] = definitions, "Generated from schema.yaml and node/config. Do not edit; run: "+updateCommand
	return append(encodeSchema(t, root, ""), '\n')
}

// encodeSchema writes each value and each setting on one line.
func encodeSchema(t *testing.T, value any, indent string) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	fields, isObject := value.(schema)
	if !isObject || fields["properties"] == nil && len(indent) > 2 && fields["additionalProperties"] == nil && len(text) < 400 || len(text) < 160 {
		return text
	}
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		lines = append(lines, indent+`  "`+key+`": `+string(encodeSchema(t, fields[key], indent+"  ")))
	}
	return []byte("{\n" + strings.Join(lines, ",\n") + "\n" + indent + "}")
}

func reference(name string) schema { return schema{"$ref": "#/definitions/" + name} }

func closed(properties schema, types ...string) schema {
	return schema{"type": types, "properties": properties, "additionalProperties": false}
}

// settingSchema asks the setting's parser which of YAML's types it takes: Helm reads an unquoted off as false.
func settingSchema(s setting) schema {
	takes := func(text string) bool {
		c := Default()
		return s.set(&c, []string{text}) == nil
	}
	if words := strings.Split(s.placeholder, "|"); len(words) > 1 && s.placeholder == strings.ToLower(s.placeholder) {
		values := []any{nil}
		for _, word := range append(words, "yes", "no", "true", "false") {
			for _, spelling := range []string{word, strings.ToUpper(word[:1]) + word[1:], strings.ToUpper(word)} {
				if takes(spelling) {
					values = append(values, spelling)
				}
			}
			if (word == "true" || word == "false") && takes(word) {
				values = append(values, word == "true")
			}
		}
		return schema{"enum": values}
	}
	one, types := schema{}, []string{"string"}
	if takes("0") || takes("2") {
		types = append(types, "integer")
	}
	switch on, off := takes("true"), takes("false"); {
	case on && off:
		types = append(types, "boolean")
	case on, off:
		types, one["not"] = append(types, "boolean"), schema{"const": off}
	}
	const off = "[Oo][Ff][Ff]|[Ff]alse|FALSE|[Nn][Oo]" //nolint:misspell // a regular expression
	switch quantity := "^([0-9.]+ *[A-Za-z]+ *)+$|^(0|" + off + ")$"; {
	case s.name == "admin":
		one["pattern"] = "^[^$]*:[0-9]+$|^(unix:)?/|^(" + off + ")$"
	case s.placeholder == addrPlaceholder:
		one["pattern"] = ":[0-9]+$|^(" + off + ")$"
	case s.placeholder == "NUMBER":
		one["pattern"], one["minimum"] = "^[0-9]+$|^("+off+")$", 0
	case s.placeholder == "SIZE", s.placeholder == "PERIOD":
		one["pattern"], one["maximum"] = quantity, 0
	}
	if s.isList {
		item := maps.Clone(one)
		item["type"] = types
		one["items"], types = item, append(slices.Clone(types), "array")
	}
	one["type"] = append(types, "null")
	return one
}

// sectionSchema allows a nested section also as a list of them, and a whole one as JSON or off.
func sectionSchema(doc sectionDoc) schema {
	keys := schema{}
	for _, name := range doc.accepted {
		path := doc.path + "." + name
		switch {
		case slices.ContainsFunc(sectionDocs(), func(other sectionDoc) bool { return other.path == path }):
			keys[name] = reference(path)
		case name == "colours", name == "colors":
			keys[name] = closed(schema{"accent": true, "background": true}, "object")
		case name == "require", name == "languages", name == "numbers":
			keys[name] = schema{"type": []string{"object", "null"}}
		case name == "accounts", name == "logo", strings.HasSuffix(name, "-file"):
			keys[name] = schema{"type": []string{"string", "null"}}
		default:
			keys[name] = schema{"not": schema{"type": "object"}}
		}
	}
	if strings.Contains(doc.path, ".") {
		nested := closed(keys, "object", "array", "null")
		nested["items"] = reference(doc.path)
		return nested
	}
	whole := closed(keys, "object", "string", "null")
	whole["pattern"] = `^\s*\{|^off$`
	if doc.path == "client" { // other keys are those of config.js
		whole["additionalProperties"], whole["pattern"] = true, `^\s*\{`
		for _, name := range reservedClientKeys {
			keys[name] = false
		}
	}
	return whole
}
