package backchannel

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const hello = `{"type":"hello","token":"0123456789abcdef"}`

func TestChannelBeginsWithAValidHello(t *testing.T) {
	run(t, self, func(r *rig) {
		for message, ends := range map[string]bool{
			hello: false,
			`{"type":"ask","token":"0123456789abcdef"}`:           true,
			`{"type":"hello","token":"0123456789abcde"}`:          true,
			`{"type":"hello","token":"0123456789abcdef","at":""}`: true,
		} {
			v := r.connect(r.t.Context(), "", message)
			r.equal("ended and silent after "+message, []bool{v.ended.Err() != nil, len(v.out) == 0}, []bool{ends, ends})
		}
	})
}

func TestViewerIsItsLoginOrElseItsToken(t *testing.T) {
	run(t, self, func(r *rig) {
		guest, ada := r.join("", 1).id, r.join("ada", 1).id
		r.equal("ids", []uint64{r.join("", 1).id, r.join("ada", 2).id}, []uint64{guest, ada})
		ids := []uint64{guest, ada, r.join("", 2).id, r.join("bob", 1).id, r.join("0000000000000001", 1).id}
		slices.Sort(ids)
		r.equal("different viewers", len(slices.Compact(ids)), 5)
	})
}

func TestChannelEnds(t *testing.T) {
	run(t, self, func(r *rig) {
		ctx, revoke := context.WithCancel(r.t.Context())
		revoked, closed, verbose := r.connect(ctx, "", hello), r.join("", 1), r.join("", 2)
		revoke()
		close(closed.in)
		revoked.ask(1)
		r.equal("input is taken after the end", r.IsHolding(), false)
		closed.want("refused")
		verbose.say(fmt.Sprintf("%8192s", `{"type":"unknown"}`))
		verbose.want("refused")
		verbose.say(fmt.Sprintf("%8193s", "{}"))
		verbose.want("refused", refused("too-long", "", ""))
		r.equal("ended", []bool{revoked.ended.Err() != nil, closed.ended.Err() != nil, verbose.ended.Err() != nil}, []bool{true, true, true})
	})
}

func TestViewerSendsABurstAndThenTwoMessagesASecond(t *testing.T) {
	run(t, self, func(r *rig) {
		v, invalid, tooFast := r.join("", 1), refused("invalid", "", ""), refused("too-fast", "", "")
		for range 23 {
			v.say("{")
		}
		r.advance(499 * ms)
		v.want("refused", append(slices.Repeat([]string{invalid}, 20), tooFast)...)
		r.advance(ms)
		v.want("refused", invalid, tooFast)
		r.advance(time.Second)
	})
}

func TestSlowViewerSkipsViewsAndLosesReplies(t *testing.T) {
	run(t, self, func(r *rig) {
		v := r.join("", 1)
		for len(v.out) < cap(v.out) {
			v.out <- ""
		}
		for n := range 45 {
			r.SetStage(time.Now(), true, Stage{Speaker: strconv.Itoa(n)})
			r.advance(500 * ms)
			v.say("{")
		}
		all := v.take("")
		r.equal("messages, which are two views and 40 replies after the first view", len(all), 3+2+40)
		r.equal("has the latest view", slices.Contains(all, `{"captions":false,"speaker":"44","title":"","type":"stage","video":false}`), true)
	})
}

func TestViewersGetChangesTwiceASecond(t *testing.T) {
	const stage = `{"captions":false,"speaker":"Ada","title":"Q&A","type":"stage","video":true}`
	const index = `{"asking":true,"polls":[],"questions":[],"type":"index"}`
	run(t, self, func(r *rig) {
		v := r.join("", 1)
		v.take("")
		r.set(room.FieldSubject.Set(room.Subject{Text: "Q&A"}))
		r.advance(0)
		v.want("", `{"captions":false,"speaker":"","title":"Q&A","type":"stage","video":false}`)
		r.SetStage(time.Now(), true, Stage{"Ada", true})
		r.advance(499 * ms)
		v.want("")
		r.advance(ms)
		v.want("", stage)
		r.join("", 2).want("", stage, index, `{"questions":[],"type":"mine"}`)
		r.SetStage(time.Now(), true, Stage{"Ada", true})
		r.equal("wake-up without a change", r.Next(time.Now()), time.Time{})

		r.Say(time.Now(), Caption{ID: "watched"})
		r.SetStage(time.Now(), false, Stage{})
		r.advance(time.Second)
		r.join("", 3).want("")
		r.Say(time.Now(), Caption{ID: "unwatched"})
		r.StateChanged(time.Now(), nil)
		r.equal("wake-up without viewers", r.Next(time.Now()), time.Time{})
		r.SetStage(time.Now(), true, Stage{"Ada", true})
		r.advance(0)
		v.want("", stage, index)
	})
}

func TestLatestCaptionsAreKeptForTenSeconds(t *testing.T) {
	for age, want := range map[time.Duration]int{9999 * ms: 32, 10 * time.Second: 0} {
		run(t, self, func(r *rig) {
			for n := range 33 {
				r.Say(time.Now(), Caption{ID: strconv.Itoa(n)})
			}
			r.Say(time.Now(), Caption{ID: "1", Name: "Ada", Language: "en", Text: "Hi", Interim: true})
			r.Say(time.Now(), Caption{ID: "2", Typed: true})
			r.advance(0)
			r.equal("first captions", r.join("", 1).take("caption")[:2], []string{
				`{"gap":false,"id":"1","interim":true,"language":"en","name":"Ada","text":"Hi","type":"caption","typed":false}`,
				`{"gap":false,"id":"2","interim":false,"language":"","name":"","text":"","type":"caption","typed":true}`,
			})
			r.advance(age)
			r.equal("captions", len(r.join("", 1).take("caption")), want)
		})
	}
}
