package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func loadRegions(t *testing.T, rooms string, flags ...string) (Config, error) {
	t.Helper()
	file := testfile.Temp(t, "atoll.yaml", "regions:\n  rooms: "+rooms+"\n")
	return Load(append(flags, "--config", file, "--data", "d"), nil)
}

func TestRegions(t *testing.T) {
	c, err := loadRegions(t, "\n    - name: [Board-*, /Acme.com/Büro]\n      region: EU, ch, eu\n    - tenant: /Clinic/\n      region: no", "--region", "us")
	want := "[{board-* [ch eu]} {acme_com/b%c3%bcro [ch eu]} {clinic/* [no]}]"
	if got := fmt.Sprint(c.Regions.Rules); err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestRegionsMistakes(t *testing.T) {
	for _, c := range [][2]string{
		{"", "no room is bound"},
		{"[{region: eu}]", "name or tenant"},
		{"[{name: a}]", "0 regions"},
		{"[{name: a, regoin: eu}]", "unknown key"},
		{"[{name: a, region: e u}]", "is not a valid region"},
		{"[{name: a, tenant: b, region: eu}]", "name is also set"},
		{"[{name: clinic/, region: eu}]", "matches no room"},
		{"[{name: a@conference.example.org, region: eu}]", "matches no room"},
		{`[{name: "https://example.org/a", region: eu}]`, "matches no room"},
		{"[{tenant: a/b, region: eu}]", "matches no room"},
		{"[{tenant: /, region: eu}]", "matches no room"},
		{"[{tenant: a, region: eu}, {name: a/b, region: ch}]", "matches first"},
		{"[{name: " + strings.Repeat("a", 2049) + ", region: eu}]", "too long"},
		{"[{name: [" + strings.Repeat("a, ", 1024) + "a], region: eu}]", "too many"},
	} {
		if _, err := loadRegions(t, c[0], "--region", "eu"); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.60s: got %v, want %q", c[0], err, c[1])
		}
	}
	if _, err := loadRegions(t, "[{name: a, region: eu}]"); err == nil || !strings.Contains(err.Error(), "--region NAME") {
		t.Errorf("without --region: %v", err)
	}
}
