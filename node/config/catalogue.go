package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/text/language"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const (
	maxCatalogues     = 50
	maxCatalogueBytes = 1 << 20

	wantCatalogue = `one JSON object of texts, such as {"Join": "Ymuno"}`
)

// Catalogue holds the operator's translations of the page into one language.
type Catalogue struct {
	Tag      string // BCP 47
	File     string
	Contents []byte // JSON in UTF-8, without untranslated entries
}

// readCatalogues reads the key languages of the client section: a file for each language tag.
func readCatalogues(value any, home string) (catalogues []Catalogue, errs []error) {
	files, ok := value.(map[string]any)
	if !ok {
		return nil, []error{invalid("not a section", "lines such as cy: /etc/atoll/cy.json below it")}
	}
	if len(files) > maxCatalogues {
		return nil, []error{invalid(fmt.Sprintf("%d languages", len(files)), fmt.Sprintf("at most %d", maxCatalogues))}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		catalogue, err := readCatalogue(name, files[name], home)
		if err == nil && slices.ContainsFunc(catalogues, func(c Catalogue) bool { return c.Tag == catalogue.Tag }) {
			err = invalid(catalogue.Tag+" has a file already", "each language once")
		}
		if err != nil {
			errs = append(errs, withKey(name, err))
			continue
		}
		catalogues = append(catalogues, catalogue)
	}
	return catalogues, errs
}

func readCatalogue(name string, value any, home string) (Catalogue, error) {
	tag, err := language.Parse(name)
	if err != nil || tag.IsRoot() || len(tag.Extensions()) > 0 {
		return Catalogue{}, invalid("not a language", "a tag such as cy, pt-PT or zh-Hant")
	}
	path, isText := value.(string)
	if !isText {
		return Catalogue{}, invalid("not text", "the path of a file")
	}
	if path, err = parsePath(strings.TrimSpace(path), home); err != nil {
		return Catalogue{}, err
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return Catalogue{}, invalid(err.Error(), wantCatalogue)
	case !info.Mode().IsRegular():
		return Catalogue{}, invalid(path+" is not a regular file", wantCatalogue)
	case info.Size() > maxCatalogueBytes:
		return Catalogue{}, invalid(fmt.Sprintf("%s has %d KB", path, (info.Size()+1023)>>10), fmt.Sprintf("at most %d KB", maxCatalogueBytes>>10))
	}
	contents, err := os.ReadFile(path)
	if err == nil {
		contents, err = cleanCatalogue(contents)
	}
	if err != nil {
		return Catalogue{}, withKey(path, err)
	}
	return Catalogue{Tag: tag.String(), File: path, Contents: contents}, nil
}

// cleanCatalogue drops the empty entries, which translation platforms write for what is not translated yet.
func cleanCatalogue(contents []byte) ([]byte, error) {
	text, err := textfile.Text(contents)
	if err != nil {
		return nil, err
	}
	var entries map[string]any
	var syntax *json.SyntaxError
	switch err := json.Unmarshal([]byte(text), &entries); {
	case errors.As(err, &syntax):
		return nil, invalid(fmt.Sprintf("line %d: %v", 1+strings.Count(text[:syntax.Offset], "\n"), err), wantCatalogue)
	case err != nil || entries == nil:
		return nil, invalid("not an object", wantCatalogue)
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		message, isText := entries[key].(string)
		switch {
		case !isText && entries[key] != nil:
			return nil, invalid("the value of "+quote(key)+" is not text", wantCatalogue)
		case strings.TrimSpace(message) == "":
			delete(entries, key)
		case strings.Count(message, "{") != strings.Count(message, "}"):
			return nil, invalid("the value of "+quote(key)+" has a brace too many", "ICU MessageFormat, such as {name}")
		}
	}
	return json.Marshal(entries)
}
