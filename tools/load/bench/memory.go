package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// ClientType is what the clients of a memory measurement do.
type ClientType string

// The client types.
const (
	Receiver   ClientType = "receiver"   // receives one sender's audio and video
	Muted      ClientType = "muted"      // has a media session; everybody's microphone and camera are muted
	Silent     ClientType = "silent"     // unmuted but sends nothing, and subscribes to all others
	Signalling ClientType = "signalling" // is alone in a room, whose cost is included, and so has no media session
)

// ClientTypes lists all client types.
var ClientTypes = []ClientType{Receiver, Muted, Silent, Signalling}

// scenario is the name by which the benchmark selects and reports the type.
func (l ClientType) scenario() string { return "memory-" + string(l) }

// MemoryBench measures a node's memory per participant.
//
// Two figures have a limit. Each is the marginal growth of resident memory after the first two participants. Own is the average growth
// since the start without the program's mapped file, whose pages the kernel may drop.
//
// A sample is taken Settle after the last join, because the node returns a join's garbage every ten seconds.
type MemoryBench struct {
	Programs
	People   int // after the first two; four times as many for Signalling
	Settle   time.Duration
	Profiles string // folder for a heap profile and the goroutines of each; empty for none
}

// MemoryUsage is the result in bytes. Each, Heap, Stacks and Goroutines are per participant after the first two.
type MemoryUsage struct {
	ClientType ClientType `json:"load"`
	Start      int64      `json:"bytes_at_start"`
	OwnStart   int64      `json:"own_bytes_at_start"`
	First      int64      `json:"bytes_of_the_first_two"`
	Each       int64      `json:"bytes_each"` // growth of resident memory
	// FromStart is the average growth since the start, and Own the same without the mapped file.
	FromStart  int64 `json:"bytes_each_from_start"`
	Own        int64 `json:"own_bytes_each_from_start"`
	Heap       int64 `json:"heap_each"` // of Each, memory in use by the heap, garbage included
	Stacks     int64 `json:"stacks_each"`
	Goroutines int64 `json:"goroutines_each"`
}

// Verdict checks the node at its start, and one participant.
func (w MemoryUsage) Verdict() Verdict {
	v := Verdict{Name: w.ClientType.scenario()}
	// The kernel maps a varying share of the program's file, so the limit on resident memory is wide.
	v.atMost("MB resident at start", float64(w.Start)/mb, 55, 55)
	v.atMost("MB at start without the program's file", float64(w.OwnStart)/mb, 16, 16)
	limit, goal := 200.0, 200.0
	switch w.ClientType {
	case Muted:
		limit, goal = 175, 150
	case Signalling:
		limit, goal = 70, 60
	case Receiver, Silent:
	}
	v.atMost("KB per participant", float64(max(w.Each, w.Own))/1024, limit, goal)
	return v
}

const mb = 1 << 20

func (w MemoryUsage) String() string {
	return fmt.Sprintf("%4d KB marginal (heap %d, stacks %d, %d goroutines); %.1f MB for the first two; average %d KB, %d without the program's file",
		w.Each>>10, w.Heap>>10, w.Stacks>>10, w.Goroutines, float64(w.First)/mb, w.FromStart>>10, w.Own>>10)
}

// Run measures one client type.
func (g MemoryBench) Run(ctx context.Context, l ClientType) (w MemoryUsage, err error) {
	pool, err := udppool.NewPool()
	if err != nil {
		return w, err
	}
	defer pool.Close()
	if l == Signalling {
		g.People *= 4 // a sample varies by 0.5 MB, and these clients take a third of the others' memory
	}
	s := Scenario{Name: string(l), Encodings: 1, Trace: Equal, Nodes: 1}
	if l == Receiver {
		s.Senders, s.Receivers = 1, g.People+1
	}
	w.ClientType = l
	r, err := open(ctx, Node, s, g.Programs, pool)
	if err != nil {
		return w, err
	}
	defer func() {
		if stopped := r.close(); err == nil {
			err = stopped
		}
	}()
	at := r.server.(*node).nodes[0]
	start, ownStart, err := sampleMemory(ctx, at)
	if err != nil {
		return w, err
	}
	var first load.Sample
	r.two = func(ctx context.Context) (err error) {
		if err := sleep(ctx, g.Settle); err != nil {
			return err
		}
		first, _, err = sampleMemory(ctx, at)
		return err
	}
	if l == Receiver {
		err = r.fill(ctx)
	} else {
		err = g.join(ctx, r, l)
	}
	if err != nil {
		return w, err
	}
	look := func(ctx context.Context) error {
		if err := sleep(ctx, g.Settle); err != nil {
			return err
		}
		now, own, err := sampleMemory(ctx, at)
		people := int64(g.People)
		each := func(of func(load.Sample) int64) int64 { return (of(now) - of(first)) / people }
		w.Start, w.OwnStart = start.RSS, ownStart
		w.First = first.RSS - start.RSS
		w.FromStart = (now.RSS - start.RSS) / (people + 2)
		w.Own = (own - ownStart) / (people + 2)
		w.Each = each(func(s load.Sample) int64 { return s.RSS })
		w.Heap = each(func(s load.Sample) int64 { return s.HeapInUse })
		w.Stacks = each(func(s load.Sample) int64 { return s.Stacks })
		w.Goroutines = (now.Goroutines - first.Goroutines + people/2) / people
		return err
	}
	if l == Receiver {
		_, err = r.measure(ctx, time.Second, look)
	} else {
		err = look(ctx)
	}
	if err != nil {
		return w, err
	}
	return w, g.keep(ctx, at, l)
}

// join connects clients that send nothing.
func (g MemoryBench) join(ctx context.Context, r *room, l ClientType) error {
	at, whole := r.server.(*node).nodes[0], ctx
	for k := range g.People + 2 {
		ctx, cancel := context.WithTimeout(ctx, joinTimeout)
		defer cancel()
		room := "load"
		if l == Signalling {
			room = fmt.Sprintf("load%d", k)
		}
		p, err := participant.Join(ctx, participant.Config{
			URL: at.URL, Domain: at.Domain, Room: room, Name: fmt.Sprintf("p%d", k), Network: r.pool, Muted: l == Muted,
			SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}},
		})
		if err != nil {
			return fmt.Errorf("client %d: %w", k, err)
		}
		r.sessions = append(r.sessions, &occupant{Participant: p})
		if l != Signalling && k > 0 {
			if err := p.AwaitMedia(ctx); err != nil {
				return fmt.Errorf("client %d: %w", k, err)
			}
		}
		if k == 1 {
			if err := r.two(whole); err != nil {
				return err
			}
		}
	}
	return nil
}

// sampleMemory returns the median of three readings of the resident and the own memory. It asks the node for its metrics last,
// because that makes garbage.
func sampleMemory(ctx context.Context, at *load.Node) (s load.Sample, own int64, err error) {
	var all, owns []int64
	for range 3 {
		n, err := load.RSS(at.PID)
		if err != nil {
			return s, 0, err
		}
		own, err := load.Own(at.PID)
		if err != nil {
			return s, 0, err
		}
		all, owns = append(all, n), append(owns, own)
		if err := sleep(ctx, 500*time.Millisecond); err != nil {
			return s, 0, err
		}
	}
	slices.Sort(all)
	slices.Sort(owns)
	s, err = at.Sample(ctx)
	s.RSS = all[1]
	return s, owns[1], err
}

func (g MemoryBench) keep(ctx context.Context, at *load.Node, l ClientType) error {
	if g.Profiles == "" {
		return nil
	}
	for name, path := range map[string]string{
		".heap": "/debug/pprof/heap?gc=1", ".goroutines": "/debug/pprof/goroutine?debug=1", ".metrics": "/metrics",
	} {
		raw, err := at.Get(ctx, path)
		if err == nil {
			err = os.WriteFile(filepath.Join(g.Profiles, string(l)+name), raw, 0o644)
		}
		if err != nil {
			return fmt.Errorf("keep a profile: %w", err)
		}
	}
	return nil
}
