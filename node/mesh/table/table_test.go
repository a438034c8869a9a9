package table

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/data"
)

func TestCrashLosesNoAcknowledgedChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newMemoryDisk(nil)
		possible := map[string][]string{"a": {""}, "b": {""}, "c": {""}} // the last acknowledged value, and all later ones
		for life := range 6 {
			table, err := openOn(Config{Log: quiet}, d)
			must(t, err)
			words := Define(table, Spec[string]{Name: "word"})
			for key, values := range possible {
				if got, _ := words.Get(key); !slices.Contains(values, got) || table.Partial() {
					t.Fatalf("%s = %q, want one of %q; taken for corrupt: %v", key, got, values, table.Partial())
				}
			}
			steps := rapid.IntRange(0, 30).Draw(t, "steps until the crash")
			d.fault = func() error {
				if steps--; steps < 0 {
					return syscall.EIO
				}
				return rapid.SampledFrom([]error{nil, nil, nil, nil, nil, nil, nil, syscall.ENOSPC, syscall.EIO, nil}).Draw(t, "fault")
			}
			for i := 0; steps >= 0; i++ {
				key, value := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "key"), fmt.Sprint(life, i)
				if rapid.IntRange(0, 3).Draw(t, "delete") == 3 {
					value, err = "", words.Delete(key)
				} else {
					err = words.Put(key, value)
				}
				if err == nil {
					possible[key] = nil
				}
				possible[key] = append(possible[key], value)
				if steps >= 0 && rapid.IntRange(0, 5).Draw(t, "compact") == 5 {
					table.maintain(true)
				}
			}
			if !rapid.Bool().Draw(t, "only the process dies") {
				d = d.afterPowerCut(t)
			}
		}
	})
}

func TestDamageIsNeverSilent(t *testing.T) {
	d := newMemoryDisk(nil)
	table, err := openOn(Config{Log: quiet}, d)
	must(t, err)
	want := map[string]string{"a": "1", "b": "2", "c": "3"}
	for key, value := range want {
		must(t, Define(table, Spec[string]{Name: "word"}).Put(key, value))
	}
	for i := range d.contents {
		flipped := bytes.Clone(d.contents)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, d.contents[:i]} {
			table, err := openOn(Config{Log: quiet}, newMemoryDisk(damaged))
			must(t, err)
			if got := maps.Collect(Define(table, Spec[string]{Name: "word"}).All()); !table.Partial() && !maps.Equal(got, want) {
				t.Errorf("damage at byte %d of %d gives %v", i, len(damaged), got)
			}
		}
	}
}

func TestFullDisk(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, _ := c.add(nil), c.add(nil)
		freed := time.Now().Add(time.Minute)
		a.disk.fault = func() error {
			if time.Now().Before(freed) {
				return syscall.ENOSPC
			}
			return nil
		}
		if err := a.run().words.Put("k", "v"); !errors.Is(err, ErrNotDurable) {
			t.Fatalf("put: %v", err)
		}
		c.await(time.Second, "k", "v")
		time.Sleep(time.Minute + maintainTicks*tick)
		synctest.Wait()
		c.add(a.disk.durable)
		c.await(0, "k", "v")
	})
}

func TestRunningNodeCompacts(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		n := c.add(nil).run()
		for size, wait := range map[int]time.Duration{1: time.Hour, 2 * minGarbage: maintainTicks * tick} {
			must(t, n.words.Put("alice", strings.Repeat("x", size)))
			must(t, n.words.Delete("alice"))
			time.Sleep(wait)
			synctest.Wait()
			if bytes.Contains(n.disk.contents, []byte("alice")) {
				t.Errorf("a deleted record of %d bytes is in the file after %v", size, wait)
			}
		}
	})
}

// storedTable pins the file's format: bob is a record and alice a tombstone. Never regenerate it.
const storedTable = "61746f6c6c207461626c6520310a000000083527ae5500000000000000700000001cb8d7af977b2390ecc55496ea233755310905ff07000000dc6acfac0100000000" +
	"00000026c5f69c73b989b00864efe914c0fea0c6b1ba80ff000000dc6acfac0000040003776f7264626f62223222"

func TestFileInTheDataFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder, err := data.Open(t.TempDir())
		must(t, err)
		defer func() { must(t, folder.Close()) }()
		reopen := func() (*Table, *Kind[string]) {
			table, err := Open(Config{Folder: folder, Log: quiet})
			must(t, err)
			return table, Define(table, Spec[string]{Name: "word"})
		}
		table, words := reopen()
		var changed []string
		words.WatchKeys(func(keys []string) { changed = append(changed, keys...) })
		must(t, errors.Join(words.Put("alice", "1"), words.Put("bob", "2"), words.Delete("alice")))
		var snapshot bytes.Buffer
		must(t, table.Snapshot(&snapshot))
		must(t, folder.Write("."+File+"-123", []byte("alice")))

		table, words = reopen() // as after a crash
		table.Close()
		if !slices.Equal(words.Keys(), []string{"bob"}) || !slices.Equal(changed, []string{"alice", "bob", "alice"}) || words.Put("late", "3") == nil {
			t.Errorf("keys %q, changes %q", words.Keys(), changed)
		}
		contents, err := folder.Read(File)
		must(t, err)
		if hex.EncodeToString(contents) != storedTable || !bytes.Equal(contents, snapshot.Bytes()) || bytes.Contains(contents, []byte("alice")) {
			t.Errorf("the file is %x and the snapshot %x", contents, snapshot.Bytes())
		}
		if _, err := folder.Read("." + File + "-123"); err == nil {
			t.Error("the leftover of a compaction is still there")
		}

		must(t, folder.Write(File, contents[:50]))
		reopen()
		table, _ = reopen()
		if aside, _ := folder.Read(BrokenFile); !table.Partial() || !bytes.Equal(aside, contents[:50]) {
			t.Errorf("partial %v, set aside %q", table.Partial(), aside)
		}
	})
}
