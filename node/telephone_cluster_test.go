package node

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// The clocks of the telephone and the browser are ten times as wrong as real ones.
func TestCallerDelayDoesNotGrow(t *testing.T) {
	tier.Sim(t)
	length := tier.Pick(2*time.Minute, 10*time.Minute)
	for _, ppm := range []time.Duration{-900, 900} {
		t.Run(fmt.Sprint(int(ppm), "ppm"), func(t *testing.T) {
			dialIn(t, func(w *dialWorld) {
				skew, random := sip.FrameDuration*ppm/1e6, rand.New(rand.NewPCG(1, 2))
				h := w.join(sip.FrameDuration + skew)
				p := w.enter(func(l *line) {
					l.frameTime, l.isLost = sip.FrameDuration-skew, func() bool { return random.IntN(50) == 0 }
				})
				start := time.Now()
				time.Sleep(length)
				in := delays(&p.ear, h.since(start), func(f heardFrame) float64 { return f.caller })
				out := delays(&h.ear, p.since(start), func(f heardFrame) float64 { return f.host })
				gaps := len(slices.DeleteFunc(p.since(start), hasHost))
				w.T.Logf("in %v: inbound %v to %v, outbound %v to %v, %d frames without the host", length, slices.Min(in), slices.Max(in), slices.Min(out), slices.Max(out), gaps)
				if min(len(in), len(out)) < int(length.Seconds())*9/10 || gaps > 0 {
					w.T.Errorf("%d and %d pulses have arrived", len(in), len(out))
				}
				slices.Sort(in) // a lost frame makes its pulse late
				if in[len(in)*9/10] > 40*time.Millisecond || slices.Max(out) > 120*time.Millisecond {
					w.T.Error("want at most 40 ms inbound and 120 ms outbound")
				}
				p.hangUp()
				time.Sleep(time.Second)
				loss := regexp.MustCompile(`"session ended".* uplink_loss=(\S+)`).FindStringSubmatch(w.logged())
				if got, _ := strconv.ParseFloat(loss[1], 64); got < 0.01 || got > 0.03 {
					w.T.Errorf("the call's summary has a loss of %v, want 2 %%", got)
				}
			})
		})
	}
}

func TestCallerIsHeardInARecording(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		p := w.enter()
		h.record("start")
		p.expect(menu.Recording)
		time.Sleep(2 * time.Second)
		h.record("stop")
		time.Sleep(20 * time.Second)
		var list admin.Recordings
		if _, body := w.Fetch(http.MethodGet, w.Machines[0].AdminURL("/api/v1/recordings"), ""); json.Unmarshal([]byte(body), &list) != nil || len(list.Recordings) != 1 {
			w.T.Fatalf("recordings: %s", body)
		}
		_, video := w.Fetch(http.MethodGet, w.Machines[0].AdminURL("/api/v1/recordings/"+list.Recordings[0].ID+"/video.webm"), "")
		file, err := webm.NewReader(io.NewSectionReader(strings.NewReader(video), 0, int64(len(video))))
		if err != nil {
			w.T.Fatal(err)
		}
		var decoder opus.Decoder
		var heard []time.Duration
		for f := range file.Frames(0, time.Hour) {
			var pcm [opus.Rate / 50]float32
			if f.Codec != bitstream.Opus {
				continue
			}
			if _, err := decoder.Decode(f.Data, pcm[:]); err == nil && hasCaller(heardFrame{caller: strength(pcm[:], callerHertz)}) {
				heard = append(heard, f.At)
			}
		}
		if len(heard) < 100 || heard[0] < 400*time.Millisecond {
			w.T.Errorf("the recording has the caller at %v, want two seconds after the notice", heard)
		}
	}, "--recordings", t.TempDir())
}

func TestCallerTakesNoSilentNodeForAWrongPIN(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		w.Network.Partition([]simnet.Site{w.Machines[0].Host}, []simnet.Site{w.Machines[1].Host})
		p := w.call().press(w.pin())
		time.Sleep(2 * time.Second)
		p.expect(menu.Welcome, menu.Unreachable)
		w.Network.Heal()
		time.Sleep(8 * time.Second)
		p.expect(menu.Joined)
		h.expectAudio(p, true, true)
	})
}

func TestCallersTrunkNamesTheRoom(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		w.room = "[school]maths"
		named := func(header string) *telephone { return w.call(func(l *line) { l.Room = header }) }
		p := named("School/Maths")
		p.expect(menu.NotBegun)
		h := w.host()
		time.Sleep(2 * time.Second)
		p.expect(menu.Joined)
		h.expectAudio(p, true, true)
		named("maths@conference.school.localhost").expect(menu.Joined)
		named("maths").expect(menu.NotBegun)
		named("maths@conference.example.org").expect(menu.Welcome)
	})
}

func TestCallersOfANodeThatLeavesAreAskedToRedial(t *testing.T) {
	tier.Sim(t)
	for name, leave := range map[string]func(*dialWorld){
		"drain": func(w *dialWorld) {
			ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
			defer cancel()
			if result := w.Machines[1].Node.Drain(ctx); result.Left > 0 || result.Seconds > 10 {
				w.T.Errorf("the drain: %+v", result)
			}
		},
		"stop": func(w *dialWorld) { w.Machines[1].Stop() },
	} {
		t.Run(name, func(t *testing.T) {
			dialIn(t, func(w *dialWorld) {
				h := w.host()
				inside, dialling := w.enter(), w.call()
				leave(w)
				inside.expectEnd(menu.Redial)
				dialling.expectEnd(menu.Welcome, menu.Redial)
				if seen := h.sees("conference"); !strings.Contains(seen.presence, "unavailable") {
					w.T.Errorf("the caller's tile stays: %s", seen.presence)
				}
			})
		})
	}
}

func TestCallerWhoGuessesHasToWait(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		w.host()
		for call := range 5 {
			p := w.call().press(fmt.Sprintf("111111111%d#222222222%[1]d#", call))
			p.expect(menu.Welcome, menu.NotFound)
			p.hangUp()
		}
		guesser := w.call().press(w.pin())
		guesser.expect(menu.Welcome, menu.Unreachable)
		w.enter(func(l *line) { l.Number = "+4940555" })
		time.Sleep(time.Minute)
		guesser.expect(menu.Unreachable, menu.Joined)
		if got := w.Machines[1].Node.telephone().Calls.PINs("pbx"); got.Right != 2 || got.Wrong != 10 || got.Postponed == 0 {
			w.T.Errorf("PINs: %+v", got)
		}
	})
}
