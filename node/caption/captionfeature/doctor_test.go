package captionfeature

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestChecks(t *testing.T) {
	for want, p := range map[string]probe{
		"warn no speech server is named": {},
		"ok the speech server at stt":    {Host: "stt"},
		"captions will lag":              {Host: "stt", Took: 3 * time.Second},
		"cannot be reached: refused":     {Host: "stt", Err: "refused"},
		"wants a key":                    {Host: "stt", Status: 401},
		"refuses the key":                {Host: "stt", Status: 401, HasKey: true},
		"warn rooms that are bound":      {Host: "stt", HasBoundRooms: true},
	} {
		if got := p.checks(); got != nil {
			t.Errorf("while captions are off: %v", got)
		}
		p.IsOn = true
		if got := fmt.Sprint(p.checks()); !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
}
