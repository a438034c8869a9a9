package trail

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/seglog"
)

type folder string

func (f folder) Path() string { return string(f) }
func (f folder) Write(name string, contents []byte) error {
	return os.WriteFile(filepath.Join(string(f), name), contents, 0o600)
}

type fixture struct {
	*Trail
	t   *testing.T
	dir string
	log lockedBuffer
}

// lockedBuffer is a log that the test reads while the trail's goroutines write to it.
type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func inBubble(t *testing.T, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, dir: t.TempDir()}
		f.open()
		defer func() { f.Close() }()
		test(f)
	})
}

func (f *fixture) open() {
	mayKeep := func(room string) bool { return !strings.HasPrefix(room, "board@") }
	f.Trail = Open(Config{Node: "n", Folder: folder(f.dir), MayKeep: mayKeep, Log: slog.New(slog.NewJSONHandler(&f.log, nil))})
}

func (f *fixture) turn(on bool) { f.Set(Settings{On: on, MaxSize: 2 << 20, Rooms: "rooms"}) }

// run starts Run until the result is called.
func (f *fixture) run() (stop func()) {
	ctx, stop := context.WithCancel(f.t.Context())
	go f.Run(ctx)
	return stop
}

// entries returns the oldest first, and reads them in pages.
func (f *fixture) entries(pageSize int) (all []audit.Entry) {
	for q := (seglog.Query{Limit: pageSize}); ; {
		page, err := f.Search(f.t.Context(), q)
		if err != nil {
			f.t.Fatal(err)
		}
		for _, r := range page.Records {
			var e audit.Entry
			if err := json.Unmarshal(r.Value, &e); err != nil {
				f.t.Fatal(err)
			}
			all, q.Before = append(all, e), r.Position
		}
		if !page.More {
			slices.Reverse(all)
			return all
		}
	}
}

func (f *fixture) want(actions string) {
	f.t.Helper()
	var got []string
	for _, e := range f.entries(2) {
		got = append(got, string(e.Action))
	}
	if strings.Join(got, " ") != actions {
		f.t.Errorf("got %s, want %s", got, actions)
	}
}

var (
	kick    = audit.Entry{Actor: audit.Party{Kind: audit.User, ID: "account:ann"}, Action: audit.Kick, Room: "demo"}
	refusal = audit.Entry{Action: audit.Login, Outcome: audit.Refused, Target: audit.Party{Kind: audit.Name, ID: strings.Repeat("x", 500)}}
)

func TestOffLeavesNothing(t *testing.T) {
	inBubble(t, func(f *fixture) {
		defer f.run()()
		f.Record(kick)
		f.turn(false)
		f.Record(kick, refusal)
		f.Post(kick)
		time.Sleep(time.Hour)
		synctest.Wait()
		if files, _ := os.ReadDir(f.dir); len(files) > 0 || f.log.String() != "" {
			t.Errorf("files %v, log %s", files, &f.log)
		}
	})
}

func TestSwitchingIsRecordedAlsoAcrossARestart(t *testing.T) {
	inBubble(t, func(f *fixture) {
		restart := func() {
			f.Close()
			time.Sleep(time.Second)
			f.open()
		}
		f.turn(false)
		f.Record(audit.Entry{Action: audit.ApplySettings, TurnsOn: true})
		f.turn(true)
		restart()
		f.turn(true)
		f.want("settings.apply audit.on")
		restart()
		f.Record(audit.Entry{Action: audit.ReloadSettings})
		f.turn(false)
		f.Record(kick)
		restart()
		f.turn(false)
		f.want("settings.apply audit.on settings.reload audit.off")
	})
}

func TestRecordReturnsAfterTheSync(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		for i := range uint64(10) {
			if f.Record(kick, kick); f.actions.Stats().Written != 3+2*i {
				t.Fatalf("%d entries are written after %d calls", f.actions.Stats().Written, i+1)
			}
		}
	})
}

func TestPagesRunThroughBothLogs(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		f.Post(kick, refusal, refusal, kick, refusal)
		synctest.Wait()
		f.want("audit.on participant.kick user.login user.login participant.kick user.login")
	})
}

func TestFloodOfRefusalsDisplacesOnlyRefusals(t *testing.T) {
	inBubble(t, func(f *fixture) {
		defer f.run()()
		f.turn(true)
		f.Record(kick)
		f.Post(slices.Repeat([]audit.Entry{refusal}, 1000)...)
		time.Sleep(gapInterval + time.Second)
		all := f.entries(1000)
		if last := all[len(all)-1]; len(all) != refusalBurst+3 || last.Action != audit.Gap || !strings.HasPrefix(last.Detail, "900 ") {
			t.Errorf("%d entries, the last %+v", len(all), last)
		}
		for range 30 { // three times what the trail holds
			time.Sleep(refusalBurst * time.Second)
			f.Post(slices.Repeat([]audit.Entry{refusal}, refusalBurst)...)
		}
		synctest.Wait()
		if all = f.entries(1000); all[1].Action != audit.Kick || f.refusals.Stats().Evicted == 0 || f.Stats().Bytes > 2<<20 {
			t.Errorf("the oldest are %+v, in %d bytes", all[:2], f.Stats().Bytes)
		}
	})
}

func TestRepeatsCountOnceAnHour(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		for range 90 {
			f.Record(audit.Entry{Action: audit.PlayRecording, Once: "a"})
			time.Sleep(time.Minute)
		}
		f.want("audit.on recording.play recording.play")
	})
}

func TestWhatTheDiskRefusesIsLoggedAndWrittenLater(t *testing.T) {
	inBubble(t, func(f *fixture) {
		defer f.run()()
		f.turn(false)
		synctest.Wait()
		obstacle := filepath.Join(f.dir, "audit")
		if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		f.turn(true)
		f.Record(kick, kick)
		time.Sleep(3*gapInterval + time.Second)
		synctest.Wait()
		if n := strings.Count(f.log.String(), `"actor":"account:ann"`); n != 2 {
			t.Errorf("%d entries are in the log: %s", n, &f.log)
		}
		if err := os.Remove(obstacle); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * gapInterval)
		f.want("audit.on participant.kick participant.kick")
	})
}

func TestLostEntriesLeaveOneGap(t *testing.T) {
	for name, want := range map[string]string{"audit": "folder is gone", "audit/0000000000000001.jsonl": "3 entries"} {
		inBubble(t, func(f *fixture) {
			f.turn(true)
			f.Record(kick, kick)
			f.Close()
			equal(t, "removal", os.RemoveAll(filepath.Join(f.dir, name)), nil)
			f.open()
			defer f.run()()
			f.turn(true)
			sleep(3 * gapInterval)
			if all := f.entries(9); len(all) != 1 || all[0].Action != audit.Gap || !strings.Contains(all[0].Detail, want) {
				t.Errorf("without %s: got %+v", name, all)
			}
		})
	}
}

func TestFloodOfActionsDisplacesNoHigherRank(t *testing.T) {
	operator := audit.Party{Kind: audit.Operator}
	ranked := []audit.Entry{
		{Actor: operator, Action: audit.PlayRecording},
		{Actor: kick.Actor, Action: audit.Logout},
		{Actor: operator, Action: audit.ChangeRoom},
		{Actor: operator, Action: audit.ReplaceKeys},
		{Actor: operator, Action: audit.ChangeRoom, Withdraws: true},
		{Action: audit.RemoveAccount},
	}
	for i, flood := range ranked[:3] {
		inBubble(t, func(f *fixture) {
			f.turn(true)
			f.Record(ranked[i+1:]...)
			want := f.entries(9)
			flood.Detail = strings.Repeat("<", 1024)
			f.Record(slices.Repeat([]audit.Entry{flood}, 180)...)
			equal(t, "evictions", f.Stats().Evicted > 0, true)
			equal(t, "the oldest after a flood of "+string(flood.Action), f.entries(1000)[:len(want)], want)
		})
	}
}

func TestBoundRoomIsNotNamedOutsideItsRegions(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		f.Record(kick, audit.Entry{Action: audit.ChangeRoom, Target: audit.Party{Kind: audit.StoredRoom, ID: "1"}, Room: "board", Detail: "name, was board2"})
		synctest.Wait()
		all := f.entries(9)
		if text, _ := json.Marshal(all); all[1].Room != "demo@rooms" || len(all) != 3 || strings.Contains(string(text)+f.log.String(), "board") {
			t.Errorf("got %s and %s", text, &f.log)
		}
	})
}

func TestEntriesAreCompletedAndCleaned(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		at := func(micros time.Duration) time.Time { return time.Now().Add(micros * time.Microsecond) }
		stored := audit.Party{Kind: audit.StoredRoom}
		f.Record(audit.Entry{Room: "demo@other", Target: stored, Detail: "a\nb"}, audit.Entry{Room: "board", Detail: "kept", Outcome: audit.Failed})
		f.cfg.MayKeep = func(string) bool { return false }
		f.Record(audit.Entry{Target: stored, Detail: "no room"})
		equal(t, "entries", f.entries(1), []audit.Entry{
			{Time: at(0), Node: "n", Outcome: audit.OK, Actor: audit.BySystem, Action: audit.TurnOn},
			{Time: at(1), Node: "n", Outcome: audit.OK, Room: "demo@other", Target: stored, Detail: `a\nb`},
			{Time: at(2), Node: "n", Outcome: audit.Failed, Detail: "kept"},
			{Time: at(3), Node: "n", Outcome: audit.OK, Target: stored, Detail: "no room"},
		})
	})
}

func TestClockThatIsSetBackByASecondIsFollowed(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		for back, want := range map[time.Duration]time.Duration{-time.Millisecond: 0, time.Second - time.Microsecond: time.Second, time.Second: 0} {
			var e audit.Entry
			f.last = time.Now().Add(back)
			f.stamp(&e)
			equal(t, "lead after "+back.String(), time.Until(e.Time), want)
		}
	})
}

func TestPageHasMoreIfEitherLogHasOrBothTogether(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		f.Post(kick, refusal, refusal)
		synctest.Wait()
		for outcome, matches := range map[audit.Outcome]int{audit.OK: 2, audit.Refused: 2, "": 4} {
			for _, limit := range []int{matches - 1, matches} {
				page, err := f.Search(f.t.Context(), seglog.Query{Limit: limit, Match: audit.Filter{Outcome: outcome}.Matcher()})
				equal(t, "records, more, damaged, error", []any{len(page.Records), page.More, page.Damaged, err}, []any{limit, limit < matches, false, nil})
			}
		}
	})
}
