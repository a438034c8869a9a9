package exchange

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

func (r *rig) Level(interface{ Costs() overload.Costs }) overload.Level { return r.level }
func (r *rig) Budget(peer identity.Name) (int, bool)                    { return r.budgets[peer], r.budgets[peer] > 0 }

func (r *rig) LimitedVia(_ time.Time, _, peer identity.Name) bool { return r.budgets[peer] > 0 }

func (r *rig) Allocate(_ time.Time, peer identity.Name, budget int, share string, steps []shed.Step) {
	r.note("%d steps of %s to %s", len(steps), share, peer)
	for i := range steps {
		steps[i].Granted = i < budget
	}
}

func (r *rig) AllocateVia(now time.Time, via, peer identity.Name, share string, steps []shed.Step) {
	r.Allocate(now, peer+" via "+via, r.budgets[peer], share, steps)
}

func TestVideoIsShedByTheNodeAndEachLinkOnItsWay(t *testing.T) {
	type budgets = map[identity.Name]int
	direct, transit := []identity.Name{self, nodeB}, []identity.Name{self, nodeD, nodeB}
	for name, c := range map[string]struct {
		path    []identity.Name
		budgets budgets
		level   overload.Level
		want    []string
	}{
		"unlimited":   {direct, nil, overload.Whole, []string{"b7 notice", "b7 #11"}},
		"overloaded":  {direct, nil, overload.NoVideo, []string{"b7 notice"}},
		"direct link": {direct, budgets{nodeB: 1}, overload.Whole, []string{"2 steps of r to b", "b7 notice"}},
		"second link": {transit, budgets{nodeB: 1}, overload.Whole, []string{"2 steps of r to b via d", "b7 notice via d"}},
		"both links":  {transit, budgets{nodeB: 1, nodeD: 2}, overload.Whole, []string{"2 steps of r to b via d", "1 steps of r b to d", "b7 notice via d"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(r *rig) {
				r.budgets, r.level = c.budgets, c.level
				r.serve(7, adaVideo, c.path...)
				r.serve(8, adaAudio, c.path...)
				for range 10 {
					time.Sleep(200 * ms)
					r.play(adaVideo, adaAudio)
					r.media[ada].Tick(time.Now())
					r.room.SFU.Tick(time.Now())
				}
				r.take()
				r.Shed(time.Now())
				r.play(adaVideo)
				r.want(c.want...)
			})
		})
	}
}

func TestLinkIsAllocatedOncePerTick(t *testing.T) {
	run(t, func(r *rig) {
		r.budgets = map[identity.Name]int{nodeB: 1}
		r.serve(7, adaAudio, self, nodeB)
		r.Shed(time.Now())
		r.Shed(time.Now().Add(99 * ms))
		r.want("0 steps of r to b")
		r.Shed(time.Now().Add(100 * ms))
		r.want("0 steps of r to b")
	})
}
