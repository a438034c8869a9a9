package webroot

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

type files = map[string]string

func folderOf(t *testing.T, all files) Folder {
	dir := filepath.Join(t.TempDir(), "web")
	for name, content := range all {
		testfile.WriteAll(t, filepath.Join(dir, name), content)
	}
	return Folder(dir)
}

func include(name string) string { return `<!--#include virtual="` + name + `" -->` }

func TestOnlyTheFilesOfThePageArePublic(t *testing.T) {
	f := folderOf(t, files{
		Index: "", "libs/external_api.min.js": "", "libs/sub/a.wasm": "",
		"config.js": "", "key.pem": "", "private/a.js": "", ".a.js": "", "libs/.a.js": "", "../outside.js": "",
	})
	if err := errors.Join(os.Symlink("../outside.js", string(f)+"/link.js"), syscall.Mkfifo(string(f)+"/pipe.js", 0o600)); err != nil {
		t.Fatal(err)
	}
	for want, names := range map[bool][]string{
		true:  {Index, "external_api.js", "libs/sub/a.wasm"},
		false: {"config.js", "key.pem", "private/a.js", ".a.js", "libs/.a.js", "libs/../key.pem", "libs//sub/a.wasm", "libs/sub", "link.js", "pipe.js"},
	} {
		for _, name := range names {
			file, _, err := f.Open(name)
			if (err == nil) != want {
				t.Errorf("%s: got %v, want public: %t", name, err, want)
			}
			_ = file.Close()
		}
	}
}

func TestBundlesAreNoDocuments(t *testing.T) {
	for name, want := range map[string]bool{"static/a.html": true, "a.js": true, "libs/a.js": false, "external_api.js": false, "a.css": false} {
		if got := IsDocument(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestRenderExpandsCommandsAndLeavesOutThoseThatFail(t *testing.T) {
	request := Request{Scheme: "https", Host: "example.org:8443", Prefix: "/meet", Tenant: "a&b", ConfigJS: func() []byte { return []byte("generated") }}
	echo := func(name string) string { return `<!--# echo var="` + name + `" default='none' --> ` }
	for _, c := range []struct {
		text, want string
		fails      bool
	}{
		{`<base href='/' />`, `<base href="/meet/a&amp;b/" />`, false},
		{echo("scheme") + echo("host") + echo("http_host"), "https example.org example.org:8443 ", false},
		{echo("subdir") + echo("subdomain") + echo("unknown"), "meet/a&amp;b/ a&amp;b. none ", false},
		{include("sub/a?v=1"), "b generated", false},
		{"x" + include("../outside") + include(".hidden"), "x", true},
		{`x<!--#set var="a" -->`, "x", true},
		{"x" + include(Index), strings.Repeat("x", 1+64), true},
	} {
		f := folderOf(t, files{
			Index: c.text, "sub/a": `<!--#include file="b" -->`, "sub/b": "b " + include("/config.js"), "config.js": "no", "../outside": "no", ".hidden": "no",
		})
		if got, err := f.Render(Index, request); string(got) != c.want || (err != nil) != c.fails {
			t.Errorf("%s: got %q, %v; want %q, an error: %t", c.text, got, err, c.want, c.fails)
		}
	}
}

func TestCheckSaysWhyAFolderCannotBeServed(t *testing.T) {
	const script = `<script src="libs/app.bundle.min.js">`
	for want, all := range map[string]files{
		"<nil>":                     {Index: script, "libs/app.bundle.min.js": ""},
		"more than 4194304 bytes":   {Index: strings.Repeat(" ", 4<<20+1)},
		"has to be built first":     {Index: script},
		"its folder jitsi-meet has": {"jitsi-meet/index.html": ""},
		"first.html is missing":     {Index: include("first.html") + include("second.html")},
		"is not a folder":           {"": ""},
		"no such file":              nil,
	} {
		if err := folderOf(t, all).Check(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
