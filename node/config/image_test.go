package config

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLogoFormats(t *testing.T) {
	const (
		root        = `<svg xmlns="http://www.w3.org/2000/svg"/>`
		declaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
		illustrator = declaration + `<!-- Generator: <svg> --><!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "svg11.dtd" [
	<!ENTITY ns_svg "http://www.w3.org/2000/svg">
]><svg xmlns="&ns_svg;"/>`
		latin1 = `<?xml version="1.0" encoding="iso-8859-1"?><svg xmlns="http://www.w3.org/2000/svg"><title>` + "\xe9</title></svg>"
	)
	var svgz bytes.Buffer
	w := gzip.NewWriter(&svgz)
	if _, err := w.Write([]byte(root)); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	utf16 := "\xff\xfe" + strings.Join(strings.Split(strings.Replace(declaration, "UTF-8", "UTF-16", 1)+root, ""), "\x00") + "\x00"
	for name, c := range map[string]struct {
		file, kind, served string // served "": the file itself
		warning, refusal   string
	}{
		"Illustrator":       {file: illustrator, kind: svgType},
		"a comment first":   {file: "<!-- ours -->" + root, kind: svgType},
		"Latin-1":           {file: latin1, kind: svgType},
		"a prefix":          {file: `<svg:svg xmlns:svg="http://www.w3.org/2000/svg"/>`, kind: svgType},
		"a byte-order mark": {file: "\ufeff" + declaration + root, kind: svgType, served: declaration + root},
		"UTF-16":            {file: utf16, kind: svgType, served: declaration + root},
		"an empty line":     {file: "\r\n" + declaration + root, kind: svgType, served: declaration + root},
		"svgz":              {file: svgz.String(), kind: svgType, served: root},
		"out of a page": {
			file: `<svg><use xlink:href="#a"/></svg>`, kind: svgType,
			served: `<svg xmlns="http://www.w3.org/2000/svg" xmlns:xlink="http://www.w3.org/1999/xlink"><use xlink:href="#a"/></svg>`,
		},
		"the page around it": {file: "<!DOCTYPE html><html>" + root + "</html>", kind: svgType, warning: "download the image itself"},
		"cut short":          {file: `<svg xmlns="http://www.w3.org/2000/svg"><g>`, kind: svgType, warning: "unexpected EOF; export it again"},
		"a linked image":     {file: `<svg xmlns="http://www.w3.org/2000/svg"><image href="a.png"/></svg>`, kind: svgType, warning: `links to the image "a.png"`},
		"PNG":                {file: "\x89PNG\r\n\x1a\n<svg", kind: "image/png"},
		"JPEG":               {file: "\xff\xd8\xff\xe1", kind: "image/jpeg"},
		"GIF":                {file: "GIF89a", kind: "image/gif"},
		"WebP":               {file: "RIFF\x00\x00\x00\x00WEBPVP8L", kind: "image/webp"},
		"ICO":                {file: "\x00\x00\x01\x00\x01\x00", kind: "image/x-icon"},
		"AVIF":               {file: "\x00\x00\x00\x14ftypmif1\x00\x00\x00\x00avif", kind: "image/avif"},
		"HEIC":               {file: "\x00\x00\x00\x14ftypheic\x00\x00\x00\x00mif1", refusal: "is a HEIC file"},
		"PDF":                {file: "%PDF-1.6", refusal: "is a PDF or Illustrator file"},
		"TIFF":               {file: "II*\x00", refusal: "is a TIFF file"},
		"empty":              {refusal: "is not an image format"},
		"large":              {file: strings.Repeat("a", 600<<10), refusal: "has 600 KB; want at most 512 KB"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := client(t, "client: {logo: "+write(t, "LOGO.JPG", c.file, 0o600)+"}")
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Fatalf("%v, want %q", err, c.refusal)
			}
			if c.served == "" && err == nil {
				c.served = c.file
			}
			if logo := got.Client.Logo; logo.Type != c.kind || string(logo.Contents) != c.served {
				t.Errorf("served as %s: %q", logo.Type, logo.Contents)
			}
			if warnings := strings.Join(got.Warnings, "\n"); (warnings == "") != (c.warning == "") || !strings.Contains(warnings, c.warning) {
				t.Errorf("warnings %q, want %q", warnings, c.warning)
			}
		})
	}
}

// Certbot keeps readable files behind symbolic links into a folder that only root can enter.
func TestFolderThatTheServiceCannotEnter(t *testing.T) {
	logo := write(t, "logo.svg", svg, 0o644)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(logo, link); err != nil {
		t.Fatal(err)
	}
	openFolders(t, link)
	r := loader{inspecting: true, service: &service{"atoll", uint32(os.Getuid() + 1), uint32(os.Getgid() + 1)}}
	for mode, want := range map[os.FileMode]int{0o700: 1, 0o711: 0} {
		if err := os.Chmod(filepath.Dir(logo), mode); err != nil {
			t.Fatal(err)
		}
		c, err := r.read([]string{"--client", `{"logo": "` + link + `"}`, "--data", "/nowhere"}, nil)
		if err != nil || len(c.Warnings) != want || want > 0 && !strings.Contains(c.Warnings[0], "may not enter "+filepath.Dir(logo)) {
			t.Errorf("mode %o: %v, warnings %q", mode, err, c.Warnings)
		}
	}
}

// openFolders lets everybody reach files that are in folders of t.TempDir.
func openFolders(t *testing.T, files ...string) {
	t.Helper()
	for _, file := range files {
		if err := errors.Join(os.Chmod(filepath.Dir(file), 0o755), os.Chmod(filepath.Dir(filepath.Dir(file)), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
}
