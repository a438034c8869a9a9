package config

import (
	"bytes"
	"compress/gzip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const svgNamespace = "http://www.w3.org/2000/svg"

var (
	// svgProlog matches all that may precede the root's attributes: declarations, comments and a DOCTYPE with its
	// internal subset.
	svgProlog     = regexp.MustCompile(`(?s)^(?:\s|<\?.*?\?>|<!--.*?-->|<!DOCTYPE[^>\[]*(?:\[.*?\]\s*)?>)*<svg`)
	defaultPrefix = regexp.MustCompile(`^[^>]*\sxmlns\s*=`)
	utf16Encoding = regexp.MustCompile(`(?i)^(<\?xml[^>]*encoding\s*=\s*["'])utf-16`)
	otherEncoding = regexp.MustCompile(`(?i)^<\?xml[^>]*encoding\s*=\s*["'](?:[^u]|us-)`)
	xmlEntity     = regexp.MustCompile(`<!ENTITY\s+(\S+)\s+["']([^"']{0,200})`)
)

// standaloneSVG returns an SVG file as browsers need it in an img element, and false for a file without SVG. It unpacks .svgz, drops
// space before the XML declaration, and declares the namespaces that SVG copied out of an HTML page lacks.
func standaloneSVG(file []byte) ([]byte, bool) {
	if r, err := gzip.NewReader(bytes.NewReader(file)); err == nil {
		if file, err = io.ReadAll(io.LimitReader(r, maxImageBytes+1)); err != nil || len(file) > maxImageBytes {
			return nil, false
		}
	}
	text, err := textfile.Text(file)
	if err != nil {
		text = string(file)
	}
	if !strings.Contains(text, "<svg") {
		return nil, false
	}
	text = utf16Encoding.ReplaceAllString(strings.TrimLeft(text, " \t\n"), "${1}UTF-8")
	if prolog := svgProlog.FindString(text); prolog != "" && !strings.HasPrefix(text[len(prolog):], ":") {
		rest := text[len(prolog):]
		if !defaultPrefix.MatchString(rest) {
			prolog += ` xmlns="` + svgNamespace + `"`
		}
		if strings.Contains(rest, "xlink:") && !strings.Contains(text, "xmlns:xlink") {
			prolog += ` xmlns:xlink="http://www.w3.org/1999/xlink"`
		}
		text = prolog + rest
	}
	return []byte(text), true
}

// checkSVG returns why browsers would show nothing, or only a part, of an SVG file.
func checkSVG(svg []byte) error {
	if otherEncoding.Match(svg) {
		svg = bytes.ToValidUTF8(svg, []byte("x"))
	}
	decoder := xml.NewDecoder(bytes.NewReader(svg))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	decoder.Entity = map[string]string{}
	for _, entity := range xmlEntity.FindAllSubmatch(svg, -1) { // Illustrator declares its namespaces as entities
		decoder.Entity[string(entity[1])] = string(entity[2])
	}
	for rooted := false; ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w; export it again as SVG", err)
		}
		element, ok := token.(xml.StartElement)
		if !ok {
			continue
		}
		if !rooted && element.Name != (xml.Name{Space: svgNamespace, Local: "svg"}) {
			return fmt.Errorf("it begins with <%.20s> and is not an SVG document; if it is a web page, download the image itself", element.Name.Local)
		}
		rooted = true
		for _, a := range element.Attr {
			if element.Name.Local == "image" && a.Name.Local == "href" && !strings.HasPrefix(strings.TrimSpace(a.Value), "data:") {
				return fmt.Errorf("it links to the image %.60q; export it with images embedded", a.Value)
			}
		}
	}
}
