// Package overload decides what a node sheds when it cannot forward everything in time. It is an engine.
//
// Every room has a [Level]. The node sheds level by level, and within a level the costliest room goes first. Audio and ICE have no level:
// they are never shed.
//
// The [Controller] keeps a budget for video, in the unit of [Costs]. It needs no measure of the node's capacity, only to be told whether
// packets queue:
//
//   - An overload ends probes and video retransmissions.
//   - Every 200 ms that it lasts, the budget falls to half of what is forwarded.
//   - After 700 ms of calm the budget rises by a tenth of the demand, or by more if there is much time to spare.
//   - It is held once the process uses 70 % of the CPU time that it got during the overload, or after an overload has undone a rise within
//     3 s. A hold ends when the demand or the busiest queue's busy time has fallen by 30 %, or else after 30 s. That time doubles, up to 4
//     minutes.
package overload

import (
	"cmp"
	"slices"
)

// Level is how much a room sheds. Each includes those before it.
type Level uint8

// The levels. The primary videos of a receiver are screens, the dominant speaker and the first that it has asked for.
const (
	Whole        Level = iota
	NoRepair           // no probes and no video retransmissions
	NoHighLayers       // cameras at 360p
	LowestLayers       // cameras at 180p
	FewCameras         // the primary videos, and others up to a total of four
	NoCameras          // only the primary videos
	NoVideo
	Levels // the number of levels
)

// fewCameras is how many videos a receiver keeps at FewCameras.
const fewCameras = 4

// Video is one video that a receiver wants.
type Video struct {
	Height  int
	Rank    int  // among the receiver's videos, from 0
	Screen  bool // its height is never limited
	Speaker bool
	Layered bool // it has simulcast encodings or spatial layers
}

// HeightAt returns the height that the receiver gets at a level, or 0 if the video is paused.
func (v Video) HeightAt(l Level) int {
	primary := v.Screen || v.Speaker || v.Rank == 0
	switch {
	case l >= NoVideo, l >= NoCameras && !primary, l >= FewCameras && !primary && v.Rank >= fewCameras:
		return 0
	case v.Screen || l < NoHighLayers:
		return v.Height
	case l == NoHighLayers:
		return min(v.Height, 360)
	}
	return min(v.Height, 180)
}

// Costs is what a room forwards at each level. The unit is one camera at 180p for one receiver. The costs are nominal, because a
// measurement would miss the layers that senders have stopped on request.
type Costs [Levels]int

// Add counts a video so many times.
func (c *Costs) Add(v Video, times int) {
	for l := range Levels {
		switch height := v.HeightAt(l); {
		case height == 0:
		case height > 360 || v.Screen || !v.Layered:
			c[l] += 8 * times
		case height > 180:
			c[l] += 3 * times
		default:
			c[l] += times
		}
	}
}

// allocate returns the levels, NoRepair at least, with which the rooms fit a budget, and what they then cost. next is the cost with one
// effective step fewer, or the same if nothing is shed.
func allocate(budget int, rooms []Costs) (levels []Level, cost, next int) {
	levels, order := make([]Level, len(rooms)), make([]int, len(rooms))
	for i := range rooms {
		levels[i], order[i] = NoRepair, i
		cost += rooms[i][NoRepair]
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(rooms[b][Whole], rooms[a][Whole]) })
	next = cost
	for l := NoHighLayers; l < Levels; l++ {
		for _, i := range order {
			if cost <= budget {
				return levels, cost, next
			}
			levels[i], next = l, cost
			cost -= rooms[i][l-1] - rooms[i][l]
		}
	}
	return levels, cost, next
}
