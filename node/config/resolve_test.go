package config

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestPeersCannotSetANodesSettings(t *testing.T) {
	values := portable.Values{"ffmpeg": {Text: "/bin/sh"}, "http": {Text: "invalid"}, "of-a-later-release": {Text: "1"}, "max-viewers": {Text: "5"}}
	c, _, err := Resolve(values, portable.Overrides{}, nil)
	if err != nil || c.FFmpeg != "" || c.MaxViewers != 5 {
		t.Errorf("ffmpeg %q, %d viewers, %v", c.FFmpeg, c.MaxViewers, err)
	}
}

func TestOwnLoginSettingsOnlyRestrictTheirNode(t *testing.T) {
	const directory = `{"servers":"ldaps://localhost","base":"dc=example"`
	cluster := portable.Values{"login.directory": {Text: directory + "}"}, portable.LoginDormant: {Text: `"30d"`}}
	for _, want := range []struct {
		key, own         string
		dormant, recheck time.Duration
	}{
		{portable.LoginDormant, `"7d"`, 7 * day, 5 * time.Minute},
		{portable.LoginDormant, `"off"`, 30 * day, 5 * time.Minute},
		{"login.directory", directory + `,"filter":"(&(uid={name})(l=here))"}`, 30 * day, 0},
	} {
		c, _, err := Resolve(cluster, portable.Overrides{Values: portable.Values{want.key: {Text: want.own}}}, nil)
		if err != nil || c.Login.DormantAfter != want.dormant || c.Login.Directory.Recheck != want.recheck {
			t.Errorf("%s: %v, %+v, %v", want.own, c.Login.DormantAfter, c.Login.Directory, err)
		}
	}
}
