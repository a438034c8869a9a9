package main

import (
	"encoding/json"
	"io/fs"
	"os"
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersionReportsMissingPage(t *testing.T) {
	_, err := fs.Stat(os.DirFS("../../web/client/dist"), "index.html") // what this test binary was built with
	if _, out, _ := atoll(t, "version"); strings.Contains(out, noPage) != (err != nil) {
		t.Errorf("page: %v, version says %q", err, out)
	}
	_, out, _ := atoll(t, "version", "--json")
	var v version
	if wrong := json.Unmarshal([]byte(out), &v); wrong != nil || v.Version != "dev" || v.Page != (err == nil) || !strings.HasPrefix(v.Go, "go1.") {
		t.Errorf("%v: %s", wrong, out)
	}
}

func TestTheVersionHasItsDate(t *testing.T) {
	info := &debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "vcs.time", Value: "2026-12-22T23:30:00-02:00"}}}
	if got := built(info).String(); got != "atoll dev (2026-12-23)" {
		t.Error(got)
	}
	if got := built(nil).String(); got != "atoll dev" {
		t.Error(got)
	}
}

func TestAnInstalledProgramHasTheVersionOfItsModule(t *testing.T) {
	module := &debug.BuildInfo{Main: debug.Module{Version: "v1.2.3"}}
	for want, got := range map[string]string{
		"v1.2.3":  versionOf("dev", module),
		"522d914": versionOf("522d914", module),
		"dev":     versionOf("dev", &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}) + versionOf("", nil),
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
