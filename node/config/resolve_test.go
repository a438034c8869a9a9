package config

import (
	"testing"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestPeersCannotSetANodesSettings(t *testing.T) {
	values := portable.Values{"ffmpeg": {Text: "/bin/sh"}, "http": {Text: "invalid"}, "of-a-later-release": {Text: "1"}, "max-viewers": {Text: "5"}}
	c, _, err := Resolve(values, portable.Overrides{}, nil)
	if err != nil || c.FFmpeg != "" || c.MaxViewers != 5 {
		t.Errorf("ffmpeg %q, %d viewers, %v", c.FFmpeg, c.MaxViewers, err)
	}
}
