package config

import (
	"strings"
	"testing"
)

func TestMaxRoomSize(t *testing.T) {
	file := write(t, "atoll.yaml", "\uFEFFmax-room-size: 12\r\n", 0o600)
	for want, source := range map[string]struct{ args, environ []string }{
		"500": {},
		"12":  {args: []string{"--config", file}},
		"7":   {args: []string{"--config", file}, environ: []string{"ATOLL_MAX_ROOM_SIZE= 07"}},
		"2":   {args: []string{"--max-room-size", "2"}},
	} {
		c, err := load(source.args, append(source.environ, home...), false)
		if got := c.Modules["max-room-size"]; err != nil || got != want {
			t.Errorf("%v: got %q, %v; want %s", source, got, err, want)
		}
	}
	for _, wrong := range []string{"0", "1", "501", "-5", "ten", "2.5"} {
		_, err := load([]string{"--max-room-size=" + wrong}, home, false)
		if err == nil || !strings.Contains(err.Error(), "--max-room-size") || !strings.Contains(err.Error(), "from 2 to 500") {
			t.Errorf("%s: %v", wrong, err)
		}
	}
}
