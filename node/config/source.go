package config

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// AccountsRef is the reference to the accounts file, which every node keeps at a path of its own.
const AccountsRef = "accounts"

// secretLike matches a relative path that must not be repeated in an error, which logs and other nodes get.
var secretLike = regexp.MustCompile(`^\w[\w+/=-]{15,}$`)

// ReadFunc returns the contents of a file by its path as the settings spell it.
type ReadFunc func(path string) ([]byte, error)

// Source returns what the node's own flags, environment and file say of cluster settings.
func (c *Config) Source() portable.Source { return c.inputs.source }

// NamedFiles returns the paths of the files that travel with the node's own settings.
func (c *Config) NamedFiles() []string { return slices.Sorted(maps.Keys(c.inputs.source.Paths)) }

// ReadNamedFile reads a file that a setting names.
func ReadNamedFile(path, home string) ([]byte, error) {
	path, err := parsePath(path, home)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) && secretLike.MatchString(path) && strings.ContainsAny(path, "0123456789") {
		return nil, fmt.Errorf("open %.4s..., which may be a secret and not its path: %w", path, syscall.ENOENT)
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return ReadLimited(file)
}

// ReadLimited reads just enough of a file to tell whether it is too large.
func ReadLimited(r io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(r, maxFileBytes+1)) }

// ParseSource returns the cluster settings in the contents of a settings file, and the names of the others. [Resolve]
// validates them.
func ParseSource(name string, contents []byte, read ReadFunc) (source portable.Source, ignored []string, err error) {
	file, problems := readYAML(name, contents)
	for _, key := range slices.Sorted(maps.Keys(file)) {
		if s, _ := find(key); s.scope == scopeNode {
			ignored = append(ignored, key)
		}
	}
	e := extractor{read: read, paths: map[string]string{}, problems: problems}
	source = portable.Source{Values: e.values(file, ""), Paths: e.paths, HasFile: true}
	source.Text, _ = textfile.Text(contents) // readYAML has reported what is not text
	if e.problems != nil {
		return portable.Source{}, nil, e.problems
	}
	return source, ignored, nil
}

// readSource extracts the cluster settings of a configuration that is otherwise valid.
func (c *Config) readSource(flags, variables, file assignments) Problems {
	all := assignments{}
	for _, source := range []assignments{file, variables, flags} {
		maps.Copy(all, source)
	}
	s3 := c.Recordings.S3
	for name, path := range map[string]string{s3SecretKey + "-file": s3.secretFile, s3SessionToken + "-file": s3.tokenFile} {
		if _, err := c.readOnce(path); err != nil && (c.Recordings.Store.Endpoint == "" || s3.Role != "") { // unused, so it may be missing
			delete(all, name)
		}
	}
	e := extractor{read: c.readOnce, home: c.home, paths: map[string]string{}}
	c.inputs.source = portable.Source{Values: e.values(all, ""), Local: e.values(file, localSection+"."), Flags: map[string]bool{}, Paths: e.paths, HasFile: c.File != ""}
	c.inputs.source.Text, _ = textfile.Text(c.inputs.file) // it was parsed, so it is text
	for key := range c.inputs.source.Values {
		for _, name := range []string{portable.Setting(key), strings.TrimSuffix(key, "-file")} {
			if _, given := pick(name, flags, variables); given {
				c.inputs.source.Flags[key] = true
			}
		}
	}
	if e.problems != nil {
		return e.problems
	}
	return c.checkLocal(file)
}

// checkLocal validates the sections below local.
func (c *Config) checkLocal(file assignments) (problems Problems) {
	local := Default()
	local.home = c.home
	for _, s := range settings {
		if a, given := file[localSection+"."+s.name]; given && s.isSection && !s.isCleared(s.split(a.values)) {
			for _, err := range s.set(&local, s.split(a.values)) {
				problems = append(problems, locate(err, a.where))
			}
		}
	}
	c.Login.Accounts = cmp.Or(local.Login.Accounts, c.Login.Accounts)
	return problems
}

// extractor turns assignments into the values that nodes share.
type extractor struct {
	read     ReadFunc
	home     string
	paths    map[string]string
	problems Problems
}

func (e *extractor) values(from assignments, prefix string) portable.Values {
	values := portable.Values{}
	for _, s := range settings {
		a, given := from[prefix+s.name]
		if !given || s.scope == scopeNode {
			continue
		}
		for _, err := range e.add(values, s, s.split(a.values)) {
			e.problems = append(e.problems, locate(err, a.where))
		}
	}
	return values
}

func (e *extractor) add(values portable.Values, s setting, texts []string) (errs []error) {
	var v portable.Value
	_, hasFileForm := find(s.name + "-file")
	switch cleared := s.isCleared(texts); {
	case cleared && s.name == "login":
		others := []string{portable.Login, portable.LoginRooms, portable.LoginDormant}
		for _, key := range append(others, portable.LoginMethods...) {
			values[key] = v
		}
		return nil
	case cleared && s.name == "telephone":
		for _, key := range telephoneKeys {
			values[key] = v
		}
		return nil
	case cleared:
	case s.isSection:
		return e.addSection(values, s, texts[len(texts)-1])
	case hasFileForm:
		s.name += "-file"
		v.Text = attach(&v, []byte(texts[len(texts)-1]))
	case s.placeholder == filePlaceholder:
		v.Text = e.attachFile(&v, texts[len(texts)-1], &errs)
	default:
		c := Default()
		c.home = e.home
		unset := s.get(&c)
		errs = s.set(&c, texts)
		if !slices.Equal(s.get(&c), unset) {
			v.Text = strings.Join(s.get(&c), ",")
		}
	}
	values[s.name] = v
	return errs
}

func (e *extractor) addSection(values portable.Values, s setting, text string) (errs []error) {
	if len(text) > maxSectionBytes {
		return []error{invalid("the section is too large", fmt.Sprintf("at most %d bytes", maxSectionBytes))}
	}
	fields, err := sectionFields(text, "keys below it")
	if err != nil {
		return []error{err}
	}
	if s.scope == scopeAccess {
		if len(fields) == 0 {
			return []error{invalid("the section is empty", "keys below it, or off")}
		}
		normalize(fields)
	}
	if !s.isSplit() {
		values[s.name] = portable.Value{Text: portable.Encode(fields)}
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var v portable.Value
		key, field := s.name+"."+name, fields[name]
		switch list, isList := field.([]any); {
		case s.name == "login" && field == nil:
			continue
		case s.name == "login" && isList && len(list) == 0:
		case key == "login.accounts":
			v.Text = portable.Encode(AccountsRef)
		default:
			v.Text = portable.Encode(mapFiles(key, field, func(path string) string { return e.attachFile(&v, strings.TrimSpace(path), &errs) }))
		}
		if key == "client.colors" {
			key = "client.colours"
		}
		values[key] = v
	}
	return errs
}

// normalize gives the lists of a section one of their two spellings.
func normalize(fields map[string]any) {
	for name, field := range fields {
		if one, isSection := field.(map[string]any); isSection && name != "directory" {
			fields[name] = []any{one}
		}
		for _, entry := range portable.Sections(field) {
			for key, value := range entry {
				if list, _ := value.([]any); len(list) == 1 {
					if text, isText := list[0].(string); isText {
						entry[key] = text
					}
				}
			}
		}
	}
}

func (e *extractor) attachFile(v *portable.Value, path string, errs *[]error) string {
	if expanded, err := parsePath(path, e.home); err == nil {
		path = expanded
	}
	contents, err := e.read(path)
	if err == nil && len(contents) > maxFileBytes {
		err = invalid(path+" is too large", fmt.Sprintf("at most %d bytes", maxFileBytes))
	}
	if err != nil {
		*errs = append(*errs, err)
		return ""
	}
	e.paths[path] = attach(v, contents)
	return e.paths[path]
}

// attach adds a file to a value and returns its reference, which does not depend on how an editor saved a text.
func attach(v *portable.Value, contents []byte) string {
	ref := fmt.Sprintf("%x", sha256.Sum256([]byte(essence(contents))))
	if v.Files == nil {
		v.Files = map[string][]byte{}
	}
	v.Files[ref] = contents
	return ref
}

// essence returns the contents of a text file without its encoding and line endings, and any other file as it is.
func essence(contents []byte) string {
	if text, err := textfile.Text(contents); err == nil && !strings.ContainsRune(text, utf8.RuneError) {
		return strings.TrimRight(text, "\n")
	}
	return string(contents)
}

// mapFiles replaces the paths or references of files in the decoded value of a section's key.
func mapFiles(key string, field any, replace func(string) string) any {
	isPath := key == "client.logo" || key == "client.backgrounds" || key == "login.accounts"
	if text, isText := field.(string); isText && isPath {
		return replace(text)
	}
	if list, isList := field.([]any); isList && key == "client.backgrounds" {
		for i, entry := range list {
			if text, isText := entry.(string); isText {
				list[i] = replace(text)
			}
		}
	}
	if files, isSection := field.(map[string]any); isSection && key == "client.languages" {
		for tag, value := range files {
			if text, isText := value.(string); isText {
				files[tag] = replace(text)
			}
		}
	}
	if slices.Contains(portable.LoginMethods, key) || key == "telephone.trunks" {
		for _, method := range portable.Sections(field) {
			for name, value := range method {
				if text, isText := value.(string); isText && strings.HasSuffix(name, "-file") {
					method[name] = replace(text)
				}
			}
		}
	}
	return field
}
