package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/web"
)

const noPage = "this binary was built without the web page, so browsers get an error; build it with `make build`"

type versionCommand struct {
	Notices bool `help:"Show the licence notices of embedded data and of the web client."`
	JSON    bool `name:"json" help:"Print JSON."`
}

// version is what --json prints.
type version struct {
	Version string    `json:"version"`
	Date    time.Time `json:"date,omitzero"` // of the commit that was built; zero if unknown
	Go      string    `json:"go"`
	Page    bool      `json:"page"` // the binary embeds the page
}

// versionOf returns the version that make set, or else the module version, which is all that `go install` records.
func versionOf(given string, info *debug.BuildInfo) string {
	if given == "dev" && info != nil && strings.HasPrefix(info.Main.Version, "v") {
		return info.Main.Version[:min(len(info.Main.Version), 48)] // the limit of the version that is gossiped
	}
	return given
}

// built returns the version information from a binary's build info.
func built(info *debug.BuildInfo) version {
	v := version{Version: node.Version, Page: web.HasPage()}
	if info == nil {
		return v
	}
	v.Go = info.GoVersion
	for _, s := range info.Settings {
		if s.Key == "vcs.time" {
			v.Date, _ = time.Parse(time.RFC3339, s.Value) // an invalid time is not shown
		}
	}
	return v
}

func (v version) String() string {
	if v.Date.IsZero() {
		return "atoll " + v.Version
	}
	return fmt.Sprintf("atoll %s (%s)", v.Version, v.Date.UTC().Format(time.DateOnly))
}

// Run prints the version.
func (c versionCommand) Run(s streams) error {
	if c.Notices {
		_, err := fmt.Fprint(s.out, country.Attribution, "\n", web.Notices())
		return err
	}
	info, _ := debug.ReadBuildInfo()
	v := built(info)
	if c.JSON {
		return json.NewEncoder(s.out).Encode(v)
	}
	_, err := fmt.Fprintln(s.out, v)
	if !v.Page {
		_, more := fmt.Fprintln(s.out, noPage)
		err = errors.Join(err, more)
	}
	return err
}
