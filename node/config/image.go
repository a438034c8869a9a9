package config

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"strings"
)

const (
	svgType     = "image/svg+xml"
	wantPicture = "a picture as SVG, PNG, JPEG, WebP, AVIF, GIF or ICO"
)

// otherFormats are what designers hand out and not every browser shows, by how the files begin.
var otherFormats = map[string]string{
	"%PDF": "PDF or Illustrator", "%!PS": "EPS", "\xc5\xd0\xd3\xc6": "EPS", "8BPS": "Photoshop", "II*\x00": "TIFF", "MM\x00*": "TIFF", "PK\x03\x04": "zip",
}

// read reads the file. Its contents decide the type, because names may lie.
func (p *Image) read() error {
	info, err := os.Stat(p.File)
	switch {
	case err != nil:
		return wrong(err.Error(), wantPicture)
	case !info.Mode().IsRegular():
		return wrong(p.File+" is no file", wantPicture)
	case info.Size() > largestPicture:
		return wrong(fmt.Sprintf("%s has %d KB", p.File, (info.Size()+1023)>>10), fmt.Sprintf("at most %d KB: scale it down", largestPicture>>10))
	}
	if p.Contents, err = os.ReadFile(p.File); err != nil {
		return wrong(err.Error(), wantPicture)
	}
	brands := isoBrands(p.Contents)
	if p.Type = http.DetectContentType(p.Contents); strings.Contains(brands, "avif") || strings.Contains(brands, "avis") {
		p.Type = "image/avif"
	}
	if strings.HasPrefix(p.Type, "image/") {
		return nil
	}
	for magic, format := range otherFormats {
		if bytes.HasPrefix(p.Contents, []byte(magic)) {
			return wrong(p.File+" is a "+format+" file, which browsers do not show", wantPicture)
		}
	}
	if strings.Contains(brands, "heic") {
		return wrong(p.File+" is a HEIC file, which most browsers do not show", wantPicture)
	}
	svg, ok := standaloneSVG(p.Contents)
	if !ok {
		return wrong(p.File+" is no picture that browsers know", wantPicture)
	}
	p.Type, p.Contents, p.flaw = svgType, svg, checkSVG(svg)
	return nil
}

// isoBrands returns the brands of an ISO base media file (ISO/IEC 14496-12 4.3), "" for any other file.
func isoBrands(file []byte) string {
	if len(file) < 12 || string(file[:3]) != "\x00\x00\x00" || string(file[4:8]) != "ftyp" {
		return ""
	}
	return string(file[:min(int(file[3]), len(file))])
}

// checkLogo warns of a logo that will not show. That is no reason to keep a node from starting.
func (c *Config) checkLogo(report report) {
	logo := c.Client.Logo
	c.readable("client", logo.File, report)
	if logo.flaw != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: logo: browsers cannot show %s: %v", c.where("client"), logo.File, logo.flaw))
	}
}
