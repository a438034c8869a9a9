package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// Rush joins many participants to one room at once. They announce sources but send no media.
type Rush struct {
	URL, Domain, Room string
	People            int
	Within            time.Duration // time from the first join to the last
}

// Run joins everybody and waits until all have media or one fails. It returns each participant's time to media, the
// total time, and a function that makes all leave.
func (r Rush) Run(ctx context.Context) (each []time.Duration, all time.Duration, leave func(), err error) {
	pool, err := udppool.NewPool()
	if err != nil {
		return nil, 0, func() {}, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*joinTimeout)
	defer cancel()
	each = make([]time.Duration, r.People)
	errs := make([]error, r.People)
	people := make([]*participant.Participant, r.People)
	var joining sync.WaitGroup
	started := time.Now()
	for k := range r.People {
		joining.Go(func() {
			timer := time.NewTimer(r.Within * time.Duration(k) / time.Duration(r.People))
			defer timer.Stop()
			select {
			case <-timer.C:
			case <-ctx.Done():
			}
			start := time.Now()
			people[k], errs[k] = participant.Join(ctx, participant.Config{
				URL: r.URL, Domain: r.Domain, Room: r.Room, Name: fmt.Sprintf("r%d", k), Network: pool,
				SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}},
			})
			if errs[k] == nil {
				errs[k] = people[k].AwaitMedia(ctx)
			}
			each[k] = time.Since(start)
		})
	}
	joining.Wait()
	all = time.Since(started)
	return each, all, func() {
		var leaving sync.WaitGroup
		for _, p := range people {
			if p != nil {
				leaving.Go(p.Leave)
			}
		}
		leaving.Wait()
		pool.Close()
	}, errors.Join(errs...)
}
