package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"
)

// Client is how an organisation wants the page, and what else clients are told. In the file it is a section, elsewhere JSON.
type Client struct {
	Title              string
	Logo               Image
	Accent, Background string         // colours as #rrggbb; "": the page's own
	Imprint, Privacy   string         // URLs
	Extra              map[string]any // keys of config.js

	text string // as JSON
}

// Image is a file that browsers show.
type Image struct {
	File, Type string
	Contents   []byte
	flaw       error // why browsers will not show it
}

// String returns the section as JSON.
func (c Client) String() string { return c.text }

const (
	longestTitle   = 100
	largestPicture = 512 << 10
	largestSection = 64 << 10
)

// said are the keys of config.js that a node says itself, and "bosh", by which clients would ask for what is not there.
var said = []string{
	"hosts", "websocket", "websocketKeepAliveUrl", "enableWebsocketResume", "conferenceRequestUrl", "bosh", "p2p", "bridgeChannel", "flags",
	"deploymentInfo", "enableIceRestart", "tenant", "nearest", "branding", "login",
}

// clientSetting takes the section apart and reads the logo.
var clientSetting = access{
	get: func(c *Config) []string { return []string{c.Client.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		var section map[string]any
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&section); err != nil || section == nil {
			return []error{wrong("no section", `lines such as title: Our meetings below it, or JSON: {"title": "Our meetings"}`)}
		}
		if len(text) > largestSection {
			return []error{wrong("the section is too large", fmt.Sprintf("at most %d bytes", largestSection))}
		}
		var errs []error
		c.Client, errs = readClient(section, c.home)
		c.Client.text = text
		return errs
	},
}

func readClient(section map[string]any, home string) (c Client, errs []error) {
	c.Extra = map[string]any{}
	take := func(into *string, key string, value any, parse func(string) (string, error)) {
		text, err := "", wrong("no text", "text")
		switch v := value.(type) {
		case string:
			text, err = parse(strings.TrimSpace(v))
		case json.Number:
			text, err = parse(v.String())
		case nil:
			err = wrong("nothing is there", "text; what begins with # needs quotes")
		}
		if err != nil {
			errs = append(errs, within(key, err))
		}
		*into = text
	}
	for _, key := range slices.Sorted(maps.Keys(section)) {
		value := section[key]
		switch key {
		case "title":
			take(&c.Title, key, value, parseTitle)
		case "logo":
			take(&c.Logo.File, key, value, func(text string) (string, error) { return parsePath(text, home) })
			if c.Logo.File != "" {
				if err := c.Logo.read(); err != nil {
					errs = append(errs, within(key, err))
				}
			}
		case "imprint":
			take(&c.Imprint, key, value, parseLink)
		case "privacy":
			take(&c.Privacy, key, value, parseLink)
		case "colours", "colors":
			colours, ok := value.(map[string]any)
			if !ok {
				errs = append(errs, within(key, wrong("no colours", "accent and background below it")))
			}
			for _, of := range slices.Sorted(maps.Keys(colours)) {
				into := map[string]*string{"accent": &c.Accent, "background": &c.Background}[of]
				if into == nil {
					errs = append(errs, within(key, wrong("there is no colour "+quote(of), "accent or background")))
					continue
				}
				take(into, key+": "+of, colours[of], parseColour)
			}
		default:
			if slices.Contains(said, key) {
				errs = append(errs, within(key, wrong("the node says that itself", "a key of config.js that is not about the connection")))
			} else if near := misspelt(key); near != "" {
				errs = append(errs, within(key, wrong("there is no such key", near)))
			}
			c.Extra[key] = typedOption(key, value)
		}
	}
	return c, errs
}

// misspelt returns the name that a key nearly is. Any other key may be one of Jitsi's.
func misspelt(key string) string {
	for _, name := range []string{"title", "logo", "colours", "colors", "imprint", "privacy"} {
		if d := distance(strings.ToLower(key), name); d <= 2 && 2*d <= len(key) {
			return name
		}
	}
	return ""
}

// within names the key of a section in front of what is wrong with it.
func within(key string, err error) error {
	var p Problem
	if !errors.As(err, &p) {
		p.What = err.Error()
	}
	p.What = key + ": " + p.What
	return p
}

func parseTitle(text string) (string, error) {
	if text == "" || utf8.RuneCountInString(text) > longestTitle || strings.ContainsFunc(text, unicode.IsControl) {
		return "", wrong(fmt.Sprintf("%.64q is no title", text), fmt.Sprintf("one line of at most %d letters", longestTitle))
	}
	return text, nil
}

// parseLink returns where a link of the page leads. Schemes that would run something are none.
func parseLink(text string) (string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
		return "", wrong(quote(text)+" is no address of a page", "one such as https://example.org/imprint")
	}
	return u.String(), nil
}

var hexColour = regexp.MustCompile(`^#?([0-9a-f]{3}|[0-9a-f]{6})$`)

func parseColour(text string) (string, error) {
	found := hexColour.FindStringSubmatch(strings.ToLower(text))
	if found == nil {
		return "", wrong(quote(text)+" is no colour", "'#rrggbb', with the quotes")
	}
	digits := found[1]
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	return "#" + digits, nil
}

// sectionJSON returns a section of the file as JSON. What stands for something else, such as an alias, is refused.
func sectionJSON(file string, node ast.Node) (string, error) {
	value, err := plainValue(file, node, 0)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(value)
	return string(text), err
}

func plainValue(file string, node ast.Node, depth int) (any, error) {
	if depth > deepest {
		return nil, Problem{Where: position(file, node), What: "sections inside of sections", Want: fmt.Sprintf("at most %d", deepest)}
	}
	if body, ok := pairs(node); ok {
		all := map[string]any{}
		for _, pair := range body {
			key, ok := scalar(pair.Key)
			if _, twice := all[key]; !ok || twice {
				return nil, Problem{Where: position(file, pair.Key), What: "the key is no name, or there twice", Want: "each name once"}
			}
			value, err := plainValue(file, pair.Value, depth+1)
			if err != nil {
				return nil, err
			}
			all[key] = value
		}
		return all, nil
	}
	switch node := node.(type) {
	case nil, *ast.NullNode:
		return nil, nil
	case *ast.BoolNode:
		return node.Value, nil
	case *ast.IntegerNode, *ast.FloatNode:
		if number := node.GetToken().Value; json.Valid([]byte(number)) {
			return json.Number(number), nil
		}
		return node.GetToken().Value, nil
	case *ast.StringNode:
		return node.Value, nil
	case *ast.LiteralNode:
		return node.Value.Value, nil
	case *ast.SequenceNode:
		list := []any{}
		for _, element := range node.Values {
			value, err := plainValue(file, element, depth+1)
			if err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		return list, nil
	}
	return nil, Problem{Where: position(file, node), What: "no plain value", Want: "text, a number, true, false, a list or a section"}
}
