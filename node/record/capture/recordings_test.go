package capture

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

func TestWhatEndsThePartOfAFile(t *testing.T) {
	dismiss := func(local room.EndpointID, draining bool, id string) func(*rig) {
		return func(r *rig) {
			r.join(ada, "Ada", room.Camera)
			r.join(bob, "Bob")
			r.local, r.draining = local, draining
			r.assign(recording.File, id, nodeB)
		}
	}
	for name, c := range map[string]struct {
		change  func(*rig)
		want    string
		holding bool
	}{
		"stopped":                    {(*rig).stopFile, "end 1", false},
		"empty room":                 {(*rig).empty, "end 1", false},
		"next recording":             {func(r *rig) { r.assign(recording.File, "2", self) }, "end 1, open 2", true},
		"briefly isolated":           {func(r *rig) { r.isolatedFor = 999 * ms }, "", true},
		"isolated":                   {func(r *rig) { r.isolatedFor = time.Second }, "close 1", true},
		"other region":               {func(r *rig) { r.forbidden = true }, "close 1", true},
		"room not open":              {func(r *rig) { r.gated = true }, "close 1", true},
		"node stops":                 {func(r *rig) { r.Stop(r.now) }, "close 1", false},
		"dismissed with a sender":    {dismiss(ada, false, "1"), "", false},
		"dismissed without a sender": {dismiss(bob, false, "1"), "close 1", false},
		"dismissed while draining":   {dismiss(ada, true, "1"), "close 1", false},
		"next recording elsewhere":   {dismiss(ada, false, "2"), "end 1", false},
	} {
		for _, paused := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", paused ", paused), func(t *testing.T) {
				run(t, nodeB, func(r *rig) {
					r.pause(paused)
					r.request(recording.File, "1", wire.RecorderReady, 0)
					r.assign(recording.File, "1", nodeB, self)
					r.wantOutputs("open 1")
					r.equal("capturing, and registrations", []any{r.IsCapturing(), r.registrations}, []any{!paused, 2})
					c.change(r)
					r.tick(0)
					r.wantOutputs(c.want)
					r.equal("holding and receiving", []bool{r.IsHolding(), len(r.Receivers) > 0}, []bool{c.holding, r.IsCapturing()})
				})
			})
		}
	}
}

func TestStopAndAbandonCloseEveryPartAtOnce(t *testing.T) {
	for _, end := range []func(*rig){(*rig).Abandon, func(r *rig) { r.Stop(r.now) }} {
		run(t, nodeB, func(r *rig) {
			r.startWithCaptions()
			r.pause(true)
			r.assign(recording.Stream, "2", self)
			r.wantOutputs("open 1, stream to key")
			end(r)
			r.wantOutputs("close 1, close 1, close stream")
		})
	}
}

func TestPauseReplacesThePartWithAnEmptyOne(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.assign(recording.File, "1", self)
		r.wantOutputs("open 1")
		for _, paused := range []bool{true, false} {
			r.pause(paused)
			r.tick(0)
			r.wantOutputs("close 1, open 1")
			r.equal("receiving", len(r.Receivers) > 0, !paused)
			r.disabled, r.draining = true, false
			r.request(recording.File, "1", wire.RecorderReady, 0)
			r.request(recording.File, "2", wire.RecorderOff, 0)
			r.disabled, r.draining = false, true
			r.request(recording.File, "1", wire.RecorderLeaving, 0)
		}
	})
}

func TestBreakoutRoomsAndStoppingNodesDoNotRecord(t *testing.T) {
	for _, change := range []func(*rig){func(r *rig) { r.IsBreakout = true }, func(r *rig) { r.Stop(r.now) }} {
		run(t, nodeB, func(r *rig) {
			change(r)
			r.assign(recording.File, "1", self)
			r.request(recording.File, "1", wire.RecorderOff, 0)
			r.wantOutputs("")
		})
	}
}

func TestCandidateHoldsTheRoomForThreeSeconds(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.gated = true
		r.request(recording.File, "1", wire.RecorderReady, 0)
		r.gated = false
		r.equal("registrations", r.registrations, 0)
		r.tick(2999 * ms)
		r.held[0](r.now)
		r.equal("wake-up", r.Next(r.now), r.now.Add(ms))
		r.draining = true
		r.request(recording.File, "1", wire.RecorderLeaving, 0)
		r.tick(ms)
		r.held[0](r.now)
		r.equal("wake-up and registrations", []any{r.Next(r.now), r.registrations}, []any{time.Time{}, 1})
		r.put(recording.File, recording.Session{ID: "1", Since: 1, Status: recording.Pending, Nodes: self})
		r.tick(0)
		r.wantOutputs("")
		r.assign(recording.File, "1", nodeB)
		r.equal("wake-up", r.Next(r.now), r.now.Add(100*ms))
	})
}

// noticeFailure lets a recorder find its error, and then the loop.
func (r *rig) noticeFailure() {
	if r.IsCapturing() {
		time.Sleep(100 * ms)
	} else {
		time.Sleep(time.Second)
	}
	r.tick(0)
}

func TestFailedRecorderIsRestartedFourTimes(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.err = io.EOF
		r.assign(recording.File, "1", self)
		for n := range 4 {
			r.noticeFailure()
			r.wantReply("1", wire.RecorderLeaving, 0)
			r.tick(500*ms<<n - ms)
			r.request(recording.File, "1", wire.RecorderLeaving, 0)
			r.request(recording.File, "2", wire.RecorderReady, 0)
			r.wantOutputs("open 1")
			r.tick(ms)
		}
		r.noticeFailure()
		r.wantReply("1", wire.RecorderFailed, 0)
		r.assign(recording.File, "2", self)
		time.Sleep(100 * ms)
		r.assign(recording.File, "3", self)
		r.wantOutputs("open 1, open 2, open 3")
		r.noticeFailure()
		r.wantReply("3", wire.RecorderLeaving, 0)
		r.disabled = true
		r.tick(3 * time.Second)
		r.wantReply("3", wire.RecorderFailed, 0)
		r.wantOutputs("")
	})
}

func TestStalledFileIsRefusedForTenSeconds(t *testing.T) {
	for _, paused := range []bool{false, true} {
		run(t, nodeB, func(r *rig) {
			r.err = record.ErrStalled
			r.pause(paused)
			r.assign(recording.File, "1", self)
			r.noticeFailure()
			r.wantReply("1", wire.RecorderFailed, 0)
			r.StateChanged(r.now, nil)
			r.tick(9999 * ms)
			r.request(recording.File, "1", wire.RecorderFailed, 0)
			r.request(recording.File, "2", wire.RecorderReady, 0)
			r.wantOutputs("open 1")
			r.tick(ms)
			r.wantOutputs("open 1")
		})
	}
}

func TestStreamIsRestartedUnlessItHasGivenUp(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.err = record.ErrStalled
		r.assign(recording.Stream, "1", self)
		r.equal("patience", r.options.StartTimeout, 15*time.Second)
		r.noticeFailure()
		r.wantReply("1", wire.RecorderLeaving, wire.StreamInterrupted)
		next := r.current(recording.Stream)
		next.Proven, next.Interrupted = true, r.now.UnixMilli()
		r.put(recording.Stream, next)
		r.tick(time.Second)
		r.equal("proven, and patience", []any{r.options.Proven, r.options.StartTimeout}, []any{true, 14 * time.Second})
		r.tick(0)
		r.request(recording.Stream, "1", wire.RecorderReady, wire.StreamInterrupted)
		r.options.Report(wire.StreamRefused)
		r.noticeFailure()
		r.wantReply("1", wire.RecorderFailed, wire.StreamRefused)
	})
}

func TestInterruptedStreamMakesWayAfter22Seconds(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.local, r.isolatedFor = ada, time.Hour
		r.join(ada, "Ada", room.Camera)
		r.assign(recording.Stream, "1", self)
		for state, want := range map[wire.StreamState]wire.RecorderStatus{wire.StreamLive: wire.RecorderReady, wire.StreamInterrupted: wire.RecorderLeaving} {
			r.options.Report(state)
			r.tick(0)
			r.tick(21999 * ms)
			r.request(recording.Stream, "1", wire.RecorderReady, state)
			r.tick(ms)
			r.request(recording.Stream, "1", want, state)
			r.request(recording.Stream, "2", wire.RecorderReady, 0)
		}
		r.assign(recording.Stream, "1", nodeB)
		r.request(recording.Stream, "1", wire.RecorderReady, 0)
		r.wantOutputs("close stream, stream to key")
		r.empty()
		r.assign(recording.Stream, "1", self)
		r.wantOutputs("")
	})
}
