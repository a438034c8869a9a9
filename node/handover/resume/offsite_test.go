package resume

import (
	"errors"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// twoRegions has a session whose holder and standby share a region. Far has its off-site copy.
type twoRegions struct {
	*cluster
	holder, standby, far, farther *node
	jid, token                    string
}

func inTwoRegions(t *testing.T, test func(*testing.T, twoRegions)) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		r := twoRegions{cluster: c, holder: c.nodes[0], standby: c.nodes[1], far: c.nodes[2], farther: c.nodes[3]}
		c.mu.Lock()
		for i, region := range []string{"eu", "eu", "us", "us"} {
			c.nodes[i].region = region
		}
		r.far.distance = 100 * time.Millisecond
		r.farther.distance = 400 * time.Millisecond
		c.mu.Unlock()
		r.jid, r.token = r.holder.session(1, "room@conference.localhost")
		wait(3 * time.Second)
		r.wantCopies(1, 0)
		test(t, r)
	})
}

func (r twoRegions) wantCopies(far, farther int) {
	r.t.Helper()
	for n, want := range map[*node]int{r.far: far, r.farther: farther} {
		n.service.mu.Lock()
		got, _ := n.service.offsite.Len()
		n.service.mu.Unlock()
		if got != want {
			r.t.Errorf("%s has %d off-site copies, want %d", n.name, got, want)
		}
	}
}

// resume reports whether the session came with its keys.
func (r twoRegions) resume(at *node) bool {
	r.t.Helper()
	if err := at.fetch(r.token); err != nil {
		r.t.Fatal(err)
	}
	return len(at.restored[0].Media.LocalKey) > 0
}

func TestSessionOutlivesItsRegion(t *testing.T) {
	for _, at := range []int{2, 3} {
		inTwoRegions(t, func(t *testing.T, r twoRegions) {
			r.mu.Lock()
			r.holder.idle = true
			r.mu.Unlock()
			wait(4 * standby.RefreshInterval) // a copy would expire, and the session does not yet
			r.mu.Lock()
			r.holder.vanished = true
			r.standby.vanished = true
			r.mu.Unlock()
			if r.resume(r.nodes[at]) {
				t.Error("the off-site copy has keys")
			}
		})
	}
}

func TestStandbyComesBeforeTheOffsiteCopy(t *testing.T) {
	inTwoRegions(t, func(t *testing.T, r twoRegions) {
		r.holder.kill()
		if !r.resume(r.far) {
			t.Error("the session has lost its keys")
		}
		r.wantCopies(0, 0)
	})
}

func TestOffsiteCopyEnds(t *testing.T) {
	for name, event := range map[string]func(twoRegions){
		"with its session": func(r twoRegions) {
			r.mu.Lock()
			clear(r.holder.rooms)
			r.mu.Unlock()
			r.holder.service.SessionEnded(r.jid)
		},
		"with an adoption": func(r twoRegions) {
			r.holder.kill()
			r.resume(r.standby)
		},
		"when the standby is in another region": func(r twoRegions) { r.standby.kill() },
		"after its lifetime": func(r twoRegions) {
			r.holder.kill()
			wait(standby.RecordTTL)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inTwoRegions(t, func(_ *testing.T, r twoRegions) {
				event(r)
				wait(3 * time.Second)
				r.wantCopies(0, 0)
			})
		})
	}
}

func TestOffsiteCopyLeavesAnOlderRelease(t *testing.T) {
	inTwoRegions(t, func(_ *testing.T, r twoRegions) {
		r.mu.Lock()
		r.holder.idle = true
		r.far.version = wire.OffsiteVersion - 1
		r.mu.Unlock()
		wait(3 * time.Second)
		r.wantCopies(0, 1)
	})
}

func TestOffsiteCopyNeedsTheToken(t *testing.T) {
	inTwoRegions(t, func(t *testing.T, r twoRegions) {
		r.holder.kill()
		r.standby.kill()
		wait(2 * doubtTime)
		if err := r.far.fetch(r.token[:len(r.token)-1] + "x"); !errors.Is(err, ErrUnknown) {
			t.Errorf("got %v for a wrong token", err)
		}
		r.wantCopies(1, 0)
	})
}

func TestMediaDoesNotChangeTheOffsiteCopy(t *testing.T) {
	inTwoRegions(t, func(t *testing.T, r twoRegions) {
		for range 30 {
			r.holder.transport.sent.Add(50)
			wait(time.Second)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if got := r.sent["Offsite"]; got != 8 {
			t.Errorf("got %d frames, want the copy, three refreshes and their acknowledgements", got)
		}
	})
}
