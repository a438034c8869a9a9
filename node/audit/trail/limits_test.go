package trail

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/audit"
)

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestActionsAndRefusalsExpireWithTheRetention(t *testing.T) {
	for _, staysOn := range []bool{true, false} {
		inBubble(t, func(f *fixture) {
			f.turn(true)
			f.Record(refusal)
			f.Set(Settings{On: staysOn, Retention: time.Hour, Rooms: "rooms"})
			equal(t, "on", f.IsOn(), staysOn)
			sleep(time.Hour)
			f.want(map[bool]string{true: "audit.on user.login", false: "audit.on user.login audit.off"}[staysOn])
			sleep(time.Minute)
			f.want("")
			equal(t, "bytes on disk", f.Stats().Bytes, 0)
			equal(t, "warnings", f.logged("WARN"), 0)
		})
	}
}

func TestRefusalsHaveATenthOfTheSize(t *testing.T) {
	inBubble(t, func(f *fixture) {
		for size, want := range map[int64][]int64{100 << 20: {90 << 20, 10 << 20}, 5 << 20: {4 << 20, 1 << 20}} {
			f.Set(Settings{MaxSize: size, Rooms: "rooms"})
			equal(t, "sizes", []int64{f.actions.Stats().MaxSize, f.refusals.Stats().MaxSize}, want)
		}
		equal(t, "retention without a limit", f.Stats().Retention, 100*365*24*time.Hour)
	})
}

func TestRefusalsBeyondTheRateAreOnlyCounted(t *testing.T) {
	for name, report := range map[string]func(*fixture){
		"closing":     func(f *fixture) { f.Close() },
		"turning off": func(f *fixture) { f.turn(false) },
		"a minute": func(f *fixture) {
			defer f.run()()
			sleep(time.Minute - 1)
			equal(t, "gaps within the minute", f.logged(string(audit.Gap)), 0)
			sleep(1)
			equal(t, "gaps after the minute", f.logged(string(audit.Gap)), 1)
			sleep(time.Minute)
		},
	} {
		inBubble(t, func(f *fixture) {
			f.turn(true)
			f.Post(slices.Repeat([]audit.Entry{refusal}, 103)...)
			sleep(2 * time.Second)
			f.Post(refusal, refusal, refusal, kick)
			report(f)
			synctest.Wait()
			equal(t, name+": refusals with their gap", f.refusals.Stats().Records, 103)
			equal(t, name+": gaps", f.logged(`"4 more refusals`), 1)
			equal(t, name+": actions", f.logged(string(audit.Kick)), 1)
		})
	}
}

func TestAThousandEntriesWaitForTheFirstSettings(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.Post(slices.Repeat([]audit.Entry{{TurnsOn: true}}, 1001)...)
		f.turn(false)
		f.turn(false)
		f.Record(kick)
		equal(t, "records", f.Stats().Written, 1000)
	})
}

func TestRepeatHasTheSameActionAndNameWithinAnHour(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		play := audit.Entry{Action: audit.PlayRecording, Once: "a"}
		f.Record(play, audit.Entry{Action: audit.Kick, Once: "a"}, audit.Entry{Action: audit.PlayRecording, Once: "b"})
		sleep(time.Hour - 1)
		f.Record(play)
		f.want("audit.on recording.play participant.kick recording.play")
		sleep(1)
		f.Record(play)
		f.want("audit.on recording.play participant.kick recording.play recording.play")
	})
}

func TestTenThousandNamesOfRepeatsAreRemembered(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		isNew := func(name int) bool { return f.stamp(&audit.Entry{Once: strconv.Itoa(name)}) }
		for name := range 10_000 {
			isNew(name)
		}
		equal(t, "new", []bool{isNew(0), isNew(10_000), isNew(0)}, []bool{false, true, true})
	})
}
