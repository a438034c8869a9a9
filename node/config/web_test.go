package config

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestWebFolderIsChecked(t *testing.T) {
	const script = `<script src="libs/app.bundle.min.js?v=1"></script>`
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"web/index.html": `<!--#include virtual="/config.js" -->` + script, "web/libs/app.bundle.min.js": ""}, ""},
		{map[string]string{"web/index.html": ""}, ""},
		{nil, "no such file or directory"},
		{map[string]string{"web": "an archive"}, "is not a folder"},
		{map[string]string{"web/README": ""}, "index.html is missing"},
		{map[string]string{"web/usr/share/jitsi-meet/index.html": ""}, "but its folder usr/share/jitsi-meet has"},
		{map[string]string{"web/index.html": script}, "has to be built first"},
		{map[string]string{"web/index.html": `<!--#include virtual="/interface_config.js" -->`}, "index.html: include: interface_config.js is missing"},
		{map[string]string{"web/index.html": `<!--#include virtual="../secret" -->`, "secret": ""}, "outside the folder"},
		{map[string]string{"web/index.html": `<!--#include file='.env' -->`, "web/.env": ""}, "is hidden"},
		{map[string]string{"web/index.html": strings.Repeat(`<!--#include virtual="index.html" -->`, 2)}, "more than 64 includes"},
		{map[string]string{"web/index.html": `<!--# if expr="$a" -->`}, "the SSI command if is not supported"},
	} {
		folder := t.TempDir()
		for name, text := range c.files {
			path := filepath.Join(folder, name)
			testfile.WriteAll(t, path, text)
		}
		cfg, err := Load(nil, []string{"HOME=" + folder, "ATOLL_WEB=~/web"})
		if c.want == "" && (err != nil || cfg.Web != filepath.Join(folder, "web")) {
			t.Errorf("%v: %q, %v", c.files, cfg.Web, err)
		}
		if c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), "ATOLL_WEB: ") || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: %v, want %q", c.files, err, c.want)
		}
	}
}
