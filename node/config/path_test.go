package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestHomeFolderExpansion(t *testing.T) {
	home := t.TempDir()
	environ := []string{"HOME=" + home}
	for text, want := range map[string]string{
		"~/atoll": home + "/atoll", "~": home, "$HOME/a b": home + "/a b", "${HOME}/x": home + "/x",
		"./~/x": "./~/x", "/srv/~/x": "/srv/~/x", "x~": "x~", "./$x": "./$x",
	} {
		file := write(t, "atoll.yaml", "data: '"+text+"'\n", 0o600)
		for source, load := range map[string]func() (Config, error){
			"file":     func() (Config, error) { return load([]string{"--config", file}, environ, false) },
			"flag":     func() (Config, error) { return load([]string{"--data=" + text}, environ, false) },
			"variable": func() (Config, error) { return load(nil, append(slices.Clone(environ), "ATOLL_DATA="+text), false) },
		} {
			if c, err := load(); err != nil || c.Data != want {
				t.Errorf("%s from a %s: %q, %v; want %q", text, source, c.Data, err, want)
			}
		}
	}
	testfile.Write(t, filepath.Join(home, "a.yaml"), "region: eu\n")
	if c, err := load([]string{"--config=~/a.yaml"}, environ, false); err != nil || c.Region != "eu" {
		t.Errorf("--config: %v", err)
	}
}

func TestUnexpandablePaths(t *testing.T) {
	for _, c := range []struct {
		text    string
		environ []string
		want    string
	}{
		{"~bob/atoll", home, "--data: \"~bob/atoll\": home folders of other users are not expanded; want an absolute path"},
		{"$DATA/atoll", home, "--data: \"$DATA/atoll\": the only supported variable is $HOME; want an absolute path"},
		{"$HOMES/atoll", home, "the only supported variable is $HOME"},
		{"~/atoll", nil, "--data: \"~/atoll\" cannot be expanded: HOME is not set; want an absolute path"},
	} {
		if got := problems(t, []string{"--data", c.text}, c.environ); len(got) != 1 || !strings.Contains(got[0], c.want) {
			t.Errorf("%s: problems %q, want one with %q", c.text, got, c.want)
		}
	}
}

func TestSpellingsOfOff(t *testing.T) {
	for _, off := range []string{"off", "Off", "OFF", "no", "false", "False"} {
		file := write(t, "atoll.yaml", "turn: "+off+"\ndns: "+off+"\nhandover: "+off+"\nregion: EU-West\nlog: WARN\n", 0o600)
		c, err := load([]string{"--config", file}, home, false)
		if err != nil || !c.TURN.Off || c.DNS != nil || c.Handover != HandoverOff || c.Region != "eu-west" {
			t.Errorf("%s: %v, %+v", off, err, c)
		}
	}
}
