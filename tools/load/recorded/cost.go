package recorded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// What one recording may cost a node.
const (
	MaxCores  = 0.03
	MaxMemory = 15_000_000
)

const (
	costSettle = 5 * time.Second // longer than the recorder's wait for late packets
	costWindow = 15 * time.Second
	noise      = 1.25 // CPU time drifts by this factor on a shared machine
)

// Cost is what a node spends on meetings of three open microphones and a 720p camera, with and without recording them.
type Cost struct {
	Recordings    int     `json:"recordings"`
	CoresWithout  float64 `json:"cores_without"` // the mean of before and after
	CoresWith     float64 `json:"cores_with"`
	MemoryWithout int64   `json:"bytes_without"` // peak resident memory that is not of a file
	MemoryWith    int64   `json:"bytes_with"`
	Stored        float64 `json:"stored"` // the smallest file, as a share of what its camera sent
}

// Cores returns what the recordings add.
func (c Cost) Cores() float64 { return c.CoresWith - c.CoresWithout }

// Memory returns what one recording adds.
func (c Cost) Memory() int64 { return (c.MemoryWith - c.MemoryWithout) / int64(c.Recordings) }

func (c Cost) String() string {
	return fmt.Sprintf("%d recorded at once: %.3f of a core (%.3f with, %.3f without), %.1f MB each; the smallest file has %.0f %% of its camera's bytes",
		c.Recordings, c.Cores(), c.CoresWith, c.CoresWithout, float64(c.Memory())/1e6, 100*c.Stored)
}

// Checks compares the cost with its limits. [MaxCores] suits a fast processor, so the recordings may also add up to a multiple of what
// the meetings cost without them.
func (c Cost) Checks(multiple float64) []tier.Check {
	goal := MaxCores * float64(c.Recordings)
	return []tier.Check{
		tier.AtLeast("% of a camera's bytes in its file", 100*c.Stored, 95, 95),
		tier.AtMost("cores for recording", c.Cores(), max(noise*goal, multiple*c.CoresWithout), goal),
		tier.AtMost("MB per recording", float64(c.Memory())/1e6, MaxMemory/1e6, MaxMemory/1e6),
	}
}

// Measure holds meetings at one node, and measures it before, while and after they are recorded.
func Measure(ctx context.Context, binary string, clips *actor.Clips, recordings int) (c Cost, err error) {
	store, err := os.MkdirTemp("", "atoll-recordings-")
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(store)) }()
	node, err := load.StartNode(ctx, binary, "--recordings", store)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	pool, err := udppool.NewPool()
	if err != nil {
		return c, err
	}
	defer pool.Close()
	camera := Seat{node, actor.Config{Clips: clips, Network: pool}}
	microphone := camera
	microphone.NoCamera = true
	meetings := make([]*Meeting, recordings)
	for i := range meetings {
		// The one with the camera has the only turn.
		if meetings[i], err = Meet(ctx, fmt.Sprintf("cost%d", i), time.Hour, camera, microphone, microphone); err != nil {
			return c, err
		}
		defer meetings[i].End()
	}
	pool.Gather(true)

	c = Cost{Recordings: recordings}
	before, memory, err := spend(ctx, node)
	if err != nil {
		return c, err
	}
	c.MemoryWithout = memory
	c.Stored, err = recordAll(ctx, node, meetings, bytesPerSecond(clips[0]), func() (err error) {
		c.CoresWith, c.MemoryWith, err = spend(ctx, node)
		return err
	})
	if err != nil {
		return c, err
	}
	after, _, err := spend(ctx, node)
	c.CoresWithout = (before + after) / 2
	return c, err
}

// recordAll records the meetings during a call, and returns the smallest file's share of the camera's bytes.
func recordAll(ctx context.Context, node *load.Node, meetings []*Meeting, camera float64, during func() error) (stored float64, err error) {
	tokens, recorded := make([]string, len(meetings)), make([]actor.Interval, len(meetings))
	for i, m := range meetings {
		if tokens[i], recorded[i].From, err = m.Record(ctx); err != nil {
			return 0, err
		}
	}
	if err := during(); err != nil {
		return 0, err
	}
	for i, m := range meetings {
		recorded[i].To = time.Now()
		if err := m.Stop(ctx); err != nil {
			return 0, err
		}
	}
	for i, token := range tokens {
		var info Info
		if err := Await(ctx, stepTimeout, func() (err error) { info, err = Link{node, token}.Ready(ctx); return err }); err != nil {
			return 0, err
		}
		if share := float64(info.Bytes) / (camera * recorded[i].Length().Seconds()); i == 0 || share < stored {
			stored = share
		}
	}
	return stored, nil
}

func bytesPerSecond(clip actor.Clip) float64 {
	total := 0
	for _, frame := range clip.Frames {
		total += len(frame)
	}
	return float64(total) / (time.Duration(len(clip.Frames)) * actor.FrameTime).Seconds()
}

// spend measures one window.
func spend(ctx context.Context, node *load.Node) (cores float64, peak int64, err error) {
	if err := rest(ctx, costSettle); err != nil {
		return 0, 0, err
	}
	began := time.Now()
	before, err := load.CPU(node.PID)
	for err == nil && time.Since(began) < costWindow {
		var memory int64
		memory, err = load.Own(node.PID)
		peak, err = max(peak, memory), errors.Join(err, rest(ctx, time.Second/4))
	}
	after, failed := load.CPU(node.PID)
	return (after - before).Seconds() / time.Since(began).Seconds(), peak, errors.Join(err, failed)
}
