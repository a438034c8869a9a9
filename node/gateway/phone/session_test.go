package phone

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/transcode"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

var inside = caller.Status{Place: caller.Inside}

func TestPINLeadsIntoItsRoom(t *testing.T) {
	run(t, func(r *rig) {
		line := r.call("not/a/room")
		r.wantEvents(time.Second, "welcome")
		line.enterPIN("b")
		r.wantEvents(7*time.Second, "not-found")
		line.enterPIN("a")
		r.wantEvents(time.Second, "join a")
		want(r, "caller", []string{r.joined.Name, r.joined.User}, []string{"☎ Ann …1234", "0afb5890c787cd29"})
		r.status.Place = caller.Early
		r.wantEvents(time.Second, "leave", "not-found")
		want(r, "PINs before the meeting", r.service.PINs("pbx"), PINCounts{Wrong: 1})
		r.status = inside
		r.wantEvents(3*time.Second, "join a", "joined")
		want(r, "last tick", r.tickAt, time.Now())
		line.press("*6*9")
		r.status.Place = caller.Removed
		r.wantEvents(time.Second, "toggle mute", "toggle hand", "leave", "removed")
		want(r, "hung up", line.isHungUp.Load(), true)
		want(r, "PINs", r.service.PINs("pbx"), PINCounts{Right: 1, Wrong: 1})
		want(r, "warnings", strings.Count(r.log.String(), "names no room"), 1)
	})
}

func TestDoubtfulPINOpensNoRoom(t *testing.T) {
	for _, c := range [][3]string{{"a", `{"rooms":["b"]}`, "unavailable"}, {"a", `{"bound":true}`, "unavailable"}, {"b", "silent", "unreachable"}} {
		run(t, func(r *rig) {
			r.service.cfg.Finder.Cluster = peers{c[1]}
			r.call("").enterPIN(c[0])
			r.wantEvents(7*time.Second, c[2])
		})
	}
}

func TestAnotherPINEndsTheAttempt(t *testing.T) {
	run(t, func(r *rig) {
		line := r.call("")
		line.enterPIN("a")
		line.enterPIN("b")
		r.wantEvents(time.Second, "join a", "leave", "not-found")
	})
}

func TestOnlyWrongPINsUseUpGuesses(t *testing.T) {
	run(t, func(r *rig) {
		r.status = inside
		for _, room := range slices.Repeat([]string{"a", "b"}, 10) {
			line := r.call("")
			line.enterPIN(room)
			r.pass(sip.FrameDuration)
			line.end(sip.ErrHungUp)
		}
		r.place(inside)
		r.call("").enterPIN("a")
		r.wantEvents(4*time.Second, "unreachable")
		want(r, "PINs", r.service.PINs("pbx"), PINCounts{Right: 10, Wrong: 10, Postponed: 2})
		r.wantEvents(time.Minute, "unreachable", "join a", "joined")
		want(r, "warnings", strings.Count(r.log.String(), "WARN"), 1)
	})
}

func TestRoomLearnsWhetherACallBrokeOff(t *testing.T) {
	run(t, func(r *rig) {
		for cause, event := range map[error]string{sip.ErrHungUp: "leave", sip.ErrNoAudio: "break off", sip.ErrExpired: "break off"} {
			line := r.call("b")
			r.wantEvents(time.Second, "join b")
			line.end(cause)
			r.wantEvents(0, event)
		}
		want(r, "PINs", r.service.PINs("pbx"), PINCounts{})
		want(r, "log", r.log.String(), "")
	})
}

func TestCallerReturnsMutedAndUnderItsEndpoint(t *testing.T) {
	run(t, func(r *rig) {
		r.call("a")
		r.place(caller.Status{Place: caller.Inside, Muted: true})
		first := r.joined
		r.place(caller.Status{Place: caller.Early})
		r.pass(3 * time.Second)
		want(r, "muted", []bool{first.Muted, r.joined.Muted}, []bool{false, true})
		want(r, "endpoint", r.joined.Endpoint, first.Endpoint)
	})
}

func TestCallerIsHeardOnlyInsideUnmutedAndAfterTheNotices(t *testing.T) {
	run(t, func(r *rig) {
		line := r.call("a")
		r.place(inside)
		line.isHeld.Store(true)
		for _, r.status = range []caller.Status{{Place: caller.Inside, Muted: true}, {Place: caller.Lobby}, {Place: caller.Inside, Outputs: caller.Recording}} {
			line.speak(0)
			r.wantEvents(time.Second)
		}
		want(r, "packets", len(r.spoken), 0)
		line.isHeld.Store(false)
		r.wantEvents(time.Second, "recording", "joined")
		line.speak(1)
		line.lost.Store(2)
		for _, index := range []int64{2, 5, 9} { // the first gap is loss, the second silence
			line.speak(index)
		}
		var sequence []uint16
		for _, h := range r.spoken {
			sequence = append(sequence, h.SequenceNumber)
			want(r, "SSRC", h.SSRC, r.joined.SSRC)
		}
		want(r, "sequence numbers", sequence, []uint16{1, 2, 5, 6})
	})
}

func TestCallerHearsTheRoomOnlyInside(t *testing.T) {
	for place, firstLoud := range map[caller.Place]int{caller.Lobby: -1, caller.Inside: 3} {
		run(t, func(r *rig) {
			line := r.call("a")
			r.place(caller.Status{Place: place})
			line.peaks = nil
			encoder, tone, pcm := transcode.NewEncoder(8000, 1), siptest.Tone(440, 8000), make([]int16, 160)
			for i := range int64(8) {
				tone(pcm)
				r.joined.Hear(encoder.Encode(i, pcm, false))
				r.pass(sip.FrameDuration)
			}
			want(r, "first loud frame", slices.IndexFunc(line.peaks, func(peak int16) bool { return peak > 1000 }), firstLoud)
		})
	}
}

func TestOnlyFiveLateFramesFollowAStall(t *testing.T) {
	run(t, func(r *rig) {
		line := r.call("")
		r.pass(time.Second)
		want(r, "frames", len(line.peaks), 51)
		line.stall.Store(int64(time.Second))
		r.pass(time.Second + sip.FrameDuration)
		want(r, "frames", len(line.peaks), 52+5+1)
	})
}

func TestDrainingNodeAsksCallersToRedial(t *testing.T) {
	run(t, func(r *rig) {
		r.call("a")
		r.place(inside)
		close(r.draining)
		r.wantEvents(sip.FrameDuration, "redial", "leave")
	})
}

func TestDismissedCallersAreAwaitedForEightSeconds(t *testing.T) {
	run(t, func(r *rig) {
		wait := func(ctx context.Context) time.Duration {
			r.mu.Unlock()
			defer r.mu.Lock()
			start := time.Now()
			r.service.Wait(ctx)
			return time.Since(start)
		}
		r.service.Dismiss()
		want(r, "without calls", wait(r.Context()), 0)
		r.call("")
		r.wantEvents(time.Second, "redial")
		r.call("")
		want(r, "for a prompt", wait(r.Context()), 800*time.Millisecond)
		r.call("").isHeld.Store(true)
		want(r, "for a call on hold", wait(r.Context()), 8*time.Second)
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		want(r, "with a deadline", wait(ctx), time.Second)
	})
}
