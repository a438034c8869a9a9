package trail

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func (f *fixture) logged(text string) int { return strings.Count(f.log.String(), text) }

// stall is a value that holds up the goroutine of a log for a minute.
type stall struct{}

func (stall) MarshalText() ([]byte, error) {
	time.Sleep(time.Minute)
	return nil, nil
}

func TestHangingDiskCostsAnActionFiveSecondsAndARefusalNothing(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.turn(true)
		f.actions.Append(seglog.Record{Value: stall{}})
		f.refusals.Append(seglog.Record{Value: stall{}})
		start := time.Now()
		f.Post(kick)
		f.Record(refusal)
		equal(t, "wait of a refusal", time.Since(start), 0)
		f.Record(kick, kick)
		equal(t, "wait of an action", time.Since(start), 5*time.Second)
		equal(t, "warnings", f.logged("the disk is slow"), 1)
		f.Close()
		f.want("audit.on participant.kick user.login participant.kick participant.kick")
	})
}

func TestFaultsOfEitherLogAreReported(t *testing.T) {
	for _, name := range []string{"audit", "audit-refusals"} {
		inBubble(t, func(f *fixture) {
			f.Close()
			testfile.Write(t, filepath.Join(f.dir, name), "no folder")
			f.open()
			f.turn(true)
			f.Record(refusal)
			synctest.Wait()
			_, err := f.Search(f.t.Context(), seglog.Query{Limit: 1})
			s := f.Stats()
			equal(t, name+": errors", []bool{err != nil, s.Err != nil, s.WaitErr != nil}, []bool{true, true, true})
			equal(t, name+": records, bytes, waiting", []int{s.Records, int(s.Bytes), s.Waiting}, []int{1, 8192, 1})
		})
		inBubble(t, func(f *fixture) {
			f.turn(true)
			f.Record(refusal)
			f.Close()
			testfile.Write(t, filepath.Join(f.dir, name, "0000000000000001.jsonl"), "damage\n")
			f.open()
			f.turn(true)
			if page, err := f.Search(f.t.Context(), seglog.Query{Limit: 1}); err != nil || !page.Damaged || f.Stats().Damaged != 1 {
				t.Errorf("%s: got %+v, %v, %+v, want one damaged line", name, page, err, f.Stats())
			}
		})
	}
}

func TestMarkerThatCannotBeChangedIsAWarning(t *testing.T) {
	inBubble(t, func(f *fixture) {
		marker := filepath.Join(f.dir, "audit.on")
		testfile.WriteAll(t, filepath.Join(marker, "obstacle"), "")
		f.turn(true)
		equal(t, "warnings", f.logged("cannot note"), 1)
		equal(t, "removal", os.RemoveAll(marker), nil)
		f.turn(false)
		equal(t, "warnings after the marker was missing", f.logged("cannot note"), 1)
	})
}
