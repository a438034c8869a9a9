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

// Client holds the page's branding and extra keys for config.js. It is a section in the file, and JSON elsewhere.
type Client struct {
	Title              string
	Logo               Image
	Backgrounds        []Image // that users can put behind themselves
	Accent, Background string  // colours as #rrggbb; "": the page's default
	Imprint, Privacy   string  // URLs
	Languages          []Catalogue
	PreferSCTP         bool           // bridgeChannel.preferSctp
	Extra              map[string]any // keys of config.js

	text string // as JSON
}

// Image is an image file that is served to browsers.
type Image struct {
	File, Type string
	Contents   []byte
	displayErr error // why browsers will not display it
}

// String returns the section as JSON.
func (c Client) String() string { return c.text }

const (
	maxTitleRunes   = 100
	maxImageBytes   = 512 << 10
	maxSectionBytes = 64 << 10
)

// brandingKeys are the keys of the section that the node interprets. All others go into config.js.
var brandingKeys = []string{"title", "logo", "backgrounds", "colours", "colors", "imprint", "privacy", "languages"}

// reservedClientKeys are the keys of config.js that the node sets itself.
var reservedClientKeys = []string{
	"hosts", "websocket", "websocketKeepAliveUrl", "enableWebsocketResume", "conferenceRequestUrl", "bosh", "p2p", "flags",
	"deploymentInfo", "enableIceRestart", "tenant", "nearest", "branding", "login", "embed",
}

// clientSetting parses the section and reads the logo.
var clientSetting = accessor{
	get: func(c *Config) []string { return []string{c.Client.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		var section map[string]any
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&section); err != nil || section == nil {
			return []error{invalid("not a section", `lines such as title: Our meetings below it, or JSON: {"title": "Our meetings"}`)}
		}
		var errs []error
		c.Client, errs = readClient(section, c.home)
		c.Client.text = text
		return errs
	},
}

// UsesDTX reports whether microphones are asked to pause in silence. Stereo is for music, whose quiet passages would be
// taken for that. The offer decides, because lib-jitsi-meet can add DTX to it but not remove it.
func (c Client) UsesDTX() bool {
	quality, _ := c.Extra["audioQuality"].(map[string]any)
	return quality["stereo"] != true && quality["enableOpusDtx"] != false
}

func readClient(section map[string]any, home string) (c Client, errs []error) {
	c.Extra = map[string]any{}
	take := func(into *string, key string, value any, parse func(string) (string, error)) {
		text, err := "", invalid("not text", "text")
		switch v := value.(type) {
		case string:
			text, err = parse(strings.TrimSpace(v))
		case json.Number:
			text, err = parse(v.String())
		case nil:
			err = invalid("the value is empty", "text, in quotes if it begins with #")
		}
		if err != nil {
			errs = append(errs, withKey(key, err))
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
					errs = append(errs, withKey(key, err))
				}
			}
		case "backgrounds":
			var problems []error
			c.Backgrounds, problems = readBackgrounds(value, home)
			for _, err := range problems {
				errs = append(errs, withKey(key, err))
			}
		case "imprint":
			take(&c.Imprint, key, value, parseLink)
		case "privacy":
			take(&c.Privacy, key, value, parseLink)
		case "languages":
			var problems []error
			c.Languages, problems = readCatalogues(value, home)
			for _, err := range problems {
				errs = append(errs, withKey(key, err))
			}
		case "bridgeChannel":
			var err error
			if c.PreferSCTP, err = readBridgeChannel(value); err != nil {
				errs = append(errs, withKey(key, err))
			}
		case "colours", "colors":
			colours, ok := value.(map[string]any)
			if !ok {
				errs = append(errs, withKey(key, invalid("not a section", "accent and background below it")))
			}
			for _, of := range slices.Sorted(maps.Keys(colours)) {
				into := map[string]*string{"accent": &c.Accent, "background": &c.Background}[of]
				if into == nil {
					errs = append(errs, withKey(key, invalid("unknown colour "+quote(of), "accent or background")))
					continue
				}
				take(into, key+": "+of, colours[of], parseColour)
			}
		default:
			if slices.Contains(reservedClientKeys, key) {
				errs = append(errs, withKey(key, invalid("the node sets this key itself", "a key of config.js that is not about the connection")))
			} else if near := misspelt(key); near != "" {
				errs = append(errs, withKey(key, invalid("unknown key", near)))
			}
			c.Extra[key] = typedOption(key, value)
		}
	}
	return c, errs
}

// misspelt returns the branding key that key is a likely typo of. Any other key may be one of Jitsi's.
func misspelt(key string) string {
	for _, name := range brandingKeys {
		if d := editDistance(strings.ToLower(key), name); d <= 2 && 2*d <= len(key) {
			return name
		}
	}
	return ""
}

// withKey prefixes a problem with the key of a section.
func withKey(key string, err error) error {
	var p Problem
	if !errors.As(err, &p) {
		p.What = err.Error()
	}
	p.What = key + ": " + p.What
	return p
}

func parseTitle(text string) (string, error) {
	if text == "" || utf8.RuneCountInString(text) > maxTitleRunes || strings.ContainsFunc(text, unicode.IsControl) {
		return "", invalid(fmt.Sprintf("%.64q is not a valid title", text), fmt.Sprintf("one line of at most %d characters", maxTitleRunes))
	}
	return text, nil
}

// parseLink parses the target of a link on the page. It refuses schemes that could run code.
func parseLink(text string) (string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
		return "", invalid(quote(text)+" is not a valid page URL", "one such as https://example.org/imprint")
	}
	return u.String(), nil
}

var hexColour = regexp.MustCompile(`^#?([0-9a-f]{3}|[0-9a-f]{6})$`)

func parseColour(text string) (string, error) {
	found := hexColour.FindStringSubmatch(strings.ToLower(text))
	if found == nil {
		return "", invalid(quote(text)+" is not a valid colour", "'#rrggbb', with the quotes")
	}
	digits := found[1]
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	return "#" + digits, nil
}

// sectionJSON converts a section of the file to JSON. It refuses indirect values such as aliases.
func sectionJSON(file string, node ast.Node) (string, error) {
	value, err := plainValue(file, node, 0)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(value)
	return string(text), err
}

func plainValue(file string, node ast.Node, depth int) (any, error) {
	if depth > maxDepth {
		return nil, Problem{Where: position(file, node), What: "sections are nested too deeply", Want: fmt.Sprintf("at most %d", maxDepth)}
	}
	if body, ok := pairs(node); ok {
		all := map[string]any{}
		for _, pair := range body {
			key, ok := scalar(pair.Key)
			if _, duplicate := all[key]; !ok || duplicate {
				return nil, Problem{Where: position(file, pair.Key), What: "the key is not text, or is a duplicate", Want: "each name once"}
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
	return nil, Problem{Where: position(file, node), What: "not a plain value", Want: "text, a number, true, false, a list or a section"}
}
