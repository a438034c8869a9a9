package config

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"strings"
)

const (
	svgType   = "image/svg+xml"
	wantImage = "an image in SVG, PNG, JPEG, WebP, AVIF, GIF or ICO"
)

// unsupportedFormats maps the magic numbers of formats that designers deliver, and not every browser displays, to their
// names.
var unsupportedFormats = map[string]string{
	"%PDF": "PDF or Illustrator", "%!PS": "EPS", "\xc5\xd0\xd3\xc6": "EPS", "8BPS": "Photoshop", "II*\x00": "TIFF", "MM\x00*": "TIFF", "PK\x03\x04": "zip",
}

// read reads the file. Its contents determine the type, because the file name may be wrong.
func (p *Image) read() error {
	if err := p.readContents(wantImage); err != nil {
		return err
	}
	brands := isoBrands(p.Contents)
	p.Type = http.DetectContentType(p.Contents)
	if strings.Contains(brands, "avif") || strings.Contains(brands, "avis") {
		p.Type = "image/avif"
	}
	if strings.HasPrefix(p.Type, "image/") {
		return nil
	}
	for magic, format := range unsupportedFormats {
		if bytes.HasPrefix(p.Contents, []byte(magic)) {
			return invalid(p.File+" is a "+format+" file, which browsers do not show", wantImage)
		}
	}
	if strings.Contains(brands, "heic") {
		return invalid(p.File+" is a HEIC file, which most browsers do not show", wantImage)
	}
	svg, ok := standaloneSVG(p.Contents)
	if !ok {
		return invalid(p.File+" is not an image format that browsers support", wantImage)
	}
	p.Type = svgType
	p.Contents = svg
	p.displayErr = checkSVG(svg)
	return nil
}

func (p *Image) readContents(want string) error {
	info, err := os.Stat(p.File)
	switch {
	case err != nil:
		return invalid(err.Error(), want)
	case !info.Mode().IsRegular():
		return invalid(p.File+" is not a regular file", want)
	case info.Size() > maxImageBytes:
		return invalid(fmt.Sprintf("%s has %d KB", p.File, (info.Size()+1023)>>10), fmt.Sprintf("at most %d KB: scale it down", maxImageBytes>>10))
	}
	if p.Contents, err = os.ReadFile(p.File); err != nil {
		return invalid(err.Error(), want)
	}
	return nil
}

// isoBrands returns the brands of an ISO base media file (ISO/IEC 14496-12 4.3), "" for any other file.
func isoBrands(file []byte) string {
	if len(file) < 12 || string(file[:3]) != "\x00\x00\x00" || string(file[4:8]) != "ftyp" {
		return ""
	}
	return string(file[:min(int(file[3]), len(file))])
}

// checkLogo warns of a logo that browsers will not display. That does not prevent the start.
func (c *Config) checkLogo(report report) {
	logo := c.Client.Logo
	c.readable("client", logo.File, report)
	if logo.displayErr != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: logo: browsers cannot show %s: %v", c.where("client"), logo.File, logo.displayErr))
	}
}
