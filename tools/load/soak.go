package load

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// Soak keeps a room full while replacing its participants, and samples the node's resource use.
type Soak struct {
	Node    *Node
	People  int
	Senders int           // participants that send beacons
	Every   time.Duration // interval at which one participant is replaced
	Warm    time.Duration // warm-up, whose samples are discarded
	Stay    time.Duration // duration after the warm-up
	Sample  time.Duration // sampling interval
	Out     io.Writer     // gets one line for each sample
}

// Soaked is the result of a soak.
type Soaked struct {
	Samples []Sample `json:"samples"` // after the warm-up
	Joined  int      `json:"joined"`
	Failed  []string `json:"failed,omitempty"` // errors of joins and media sessions
}

// Sample is a snapshot of a node's resource use.
type Sample struct {
	At         time.Duration `json:"at_ns"`
	RSS        int64         `json:"rss"`
	Heap       int64         `json:"heap"`        // bytes of objects, garbage included
	HeapInUse  int64         `json:"heap_in_use"` // bytes in the heap's spans
	Stacks     int64         `json:"stacks"`
	Goroutines int64         `json:"goroutines"`
}

type soakClient struct {
	*participant.Participant
	end     context.CancelFunc
	sending sync.WaitGroup
}

// Run runs the soak.
func (s Soak) Run(ctx context.Context) (out Soaked, err error) {
	if s.People < 2 || s.Senders > s.People || s.Every <= 0 || s.Sample <= 0 {
		return out, errors.New("at least two people, no more senders than people, and times are needed")
	}
	pool, err := udppool.NewPool()
	if err != nil {
		return out, err
	}
	defer pool.Close()
	var clients []*soakClient
	defer func() {
		for _, t := range clients {
			t.leave()
		}
	}()
	join := func() {
		t, err := s.join(ctx, pool, out.Joined)
		out.Joined++
		if err != nil {
			out.Failed = append(out.Failed, err.Error())
			return
		}
		clients = append(clients, t)
	}
	for range s.People {
		join()
	}
	pool.Gather(true)
	started := time.Now()
	churn, sample := time.NewTicker(s.Every), time.NewTicker(s.Sample)
	defer churn.Stop()
	defer sample.Stop()
	for time.Since(started) < s.Warm+s.Stay {
		select {
		case <-ctx.Done():
			return out, ctx.Err()
		case <-churn.C:
			if len(clients) > 0 {
				if err := clients[0].Err(); err != nil {
					out.Failed = append(out.Failed, err.Error())
				}
				clients[0].leave()
				clients = clients[1:]
			}
			for missing := s.People - len(clients); missing > 0; missing-- {
				join()
			}
		case <-sample.C:
			now, err := s.Node.Sample(ctx)
			if err != nil {
				return out, err
			}
			now.At = time.Since(started)
			if s.Out != nil {
				_, _ = fmt.Fprintf(s.Out, "%6.0f s  %3d people, %4d joined, %d failed: resident %5.1f MB, heap %5.1f MB, %d goroutines\n",
					now.At.Seconds(), len(clients), out.Joined, len(out.Failed), float64(now.RSS)/(1<<20), float64(now.Heap)/(1<<20), now.Goroutines)
			}
			if now.At >= s.Warm {
				out.Samples = append(out.Samples, now)
			}
		}
	}
	return out, nil
}

// join joins participant k. Every People/Senders-th one sends, so the share of senders is constant.
func (s Soak) join(ctx context.Context, pool *udppool.Pool, k int) (*soakClient, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	cfg := participant.Config{URL: s.Node.URL, Domain: s.Node.Domain, Room: "soak", Name: fmt.Sprintf("s%d", k), Network: pool}
	sends := s.Senders > 0 && k%max(1, s.People/s.Senders) == 0
	if sends {
		cfg.SSRCs = participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}
	}
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("join %d: %w", k, err)
	}
	t := &soakClient{Participant: p, end: func() {}}
	if k == 0 && !sends {
		return t, nil
	}
	if k > 0 { // the first is alone for a while
		if err := p.AwaitMedia(ctx); err != nil {
			p.Leave()
			return nil, fmt.Errorf("join %d: %w", k, err)
		}
	}
	if sends {
		var sendCtx context.Context
		sendCtx, t.end = context.WithCancel(context.Background())
		t.sending.Go(func() {
			if p.AwaitMedia(sendCtx) == nil {
				_ = NewBeacon(p.Endpoint(), 1, 2).Send(sendCtx, p.Transport()) // Participant.Err reports a session that ends
			}
		})
	}
	return t, nil
}

func (t *soakClient) leave() {
	t.end()
	t.sending.Wait()
	t.Leave()
}

// Sample reads a node's resource use from its metrics.
func (n *Node) Sample(ctx context.Context) (s Sample, err error) {
	raw, err := n.Get(ctx, "/metrics")
	if err != nil {
		return s, err
	}
	for _, m := range []struct {
		name string
		to   *int64
	}{
		{"process_resident_memory_bytes", &s.RSS},
		{"go_memstats_heap_alloc_bytes", &s.Heap},
		{"go_memstats_heap_inuse_bytes", &s.HeapInUse},
		{"go_memstats_stack_inuse_bytes", &s.Stacks},
		{"go_goroutines", &s.Goroutines},
	} {
		v, err := Metric(raw, m.name)
		if err != nil {
			return s, err
		}
		*m.to = int64(v)
	}
	return s, nil
}

// Metric returns the value of an unlabelled metric in a Prometheus exposition.
func Metric(exposition []byte, name string) (float64, error) {
	for l := range bytes.Lines(exposition) {
		if value, ok := bytes.CutPrefix(l, []byte(name+" ")); ok {
			return strconv.ParseFloat(string(bytes.TrimSpace(value)), 64)
		}
	}
	return 0, fmt.Errorf("read metrics: there is no %s", name)
}

// Growth returns the ratio of the medians of the last and the first third of the samples. 1 means no growth.
func (s Soaked) Growth() (rss, goroutines float64) {
	third := len(s.Samples) / 3
	if third == 0 {
		return 0, 0
	}
	median := func(samples []Sample, value func(Sample) int64) float64 {
		sorted := slices.SortedFunc(slices.Values(samples), func(a, b Sample) int { return cmp.Compare(value(a), value(b)) })
		return float64(value(sorted[len(sorted)/2]))
	}
	grown := func(value func(Sample) int64) float64 {
		return median(s.Samples[len(s.Samples)-third:], value) / median(s.Samples[:third], value)
	}
	return grown(func(s Sample) int64 { return s.RSS }), grown(func(s Sample) int64 { return s.Goroutines })
}
