package member

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestRejoinWithoutSeeds(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.cluster(3)
		time.Sleep(10 * time.Second)
		for _, n := range nodes {
			n.stop()
		}
		time.Sleep(24 * time.Hour)
		nodes[2].host = w.net.Host("10.77.0.1")
		for _, n := range nodes {
			n.start(nil)
		}
		w.within(20*time.Second, "one cluster again", converged(nodes...))
	})
}

func TestKnownMembersAreBounded(t *testing.T) {
	f := &folder{files: map[string][]byte{}}
	log := slog.New(slog.DiscardHandler)
	m := loadKnownMembers(f, log)
	start := time.Unix(1_800_000_000, 0)
	many := make([]Member, 100)
	for i := range many {
		many[i] = Member{Name: identity.NewKey().Name(), Addr: addrPort(fmt.Sprintf("10.0.0.%d:1", i+1))}
		m.observe(start.Add(time.Duration(i)*time.Minute), many[i:i+1])
	}
	m.save(start, f, log)
	got := loadKnownMembers(f, log).addrs()
	var want []string
	for _, one := range many[100-maxKnownMembers:] {
		want = append(want, one.Addr.String())
	}
	slices.Reverse(want)
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v\nwant %v", got, want)
	}
	// An address is forgotten when another member or the node itself has it, or when it has not been seen for long.
	m.observe(start.Add(2*time.Hour), []Member{{Name: many[0].Name, Addr: many[99].Addr}, {Name: many[1].Name, Addr: many[98].Addr, Self: true}})
	if got := m.addrs(); len(got) != maxKnownMembers-1 || got[0] != many[99].Addr || slices.Contains(got, many[98].Addr) {
		t.Errorf("%v", got)
	}
	m.observe(start.Add(2*time.Hour+knownMemberTTL), nil)
	if got := m.addrs(); len(got) != 1 {
		t.Errorf("%v", got)
	}
	// Members that left or died are not recorded.
	m.observe(start.Add(knownMemberTTL), []Member{{Name: many[5].Name, Addr: many[5].Addr, State: Dead}, {Name: many[6].Name, Addr: many[6].Addr, State: Left}})
	if got := m.addrs(); len(got) != 1 {
		t.Errorf("%v", got)
	}
}

func TestKnownMembersAreSavedOnChange(t *testing.T) {
	f, log := &folder{files: map[string][]byte{}}, slog.New(slog.DiscardHandler)
	m := loadKnownMembers(f, log)
	now := time.Unix(1_800_000_000, 0)
	who := []Member{{Name: "abcdefghij", Addr: addrPort("10.0.0.1:1")}}
	for i, want := range []bool{true, false, false, false, true, true, false} {
		at := now.Add(time.Duration(i) * rewriteInterval / 3)
		if i == 5 {
			who[0].Addr = addrPort("10.0.0.2:1")
		}
		m.observe(at, who)
		delete(f.files, File)
		m.save(at, f, log)
		if _, written := f.files[File]; written != want {
			t.Errorf("step %d: written %v", i, written)
		}
	}
}

// A node restarts after a year in one cluster.
func TestKnownMembersStayFresh(t *testing.T) {
	f, log := &folder{files: map[string][]byte{}}, slog.New(slog.DiscardHandler)
	m, now := loadKnownMembers(f, log), time.Unix(1_800_000_000, 0)
	for range 365 * 24 {
		now = now.Add(time.Hour + time.Minute)
		m.observe(now, []Member{{Name: "abcdefghij", Addr: addrPort("10.0.0.1:1")}})
		m.save(now, f, log)
	}
	m = loadKnownMembers(f, log)
	m.observe(now.Add(24*time.Hour), nil)
	if got := m.addrs(); len(got) != 1 {
		t.Errorf("%v", got)
	}
}

func TestCorruptKnownMembersFile(t *testing.T) {
	good := "abcdefghij 10.0.0.1:7946 1800000000\n"
	for _, bad := range []string{
		"\x00\xff", "abcdefghij", "abcdefghi1 10.0.0.1:1 1", "abcdefghij 10.0.0.1 1", "abcdefghij 0.0.0.0:1 1", "abcdefghij 10.0.0.1:1 x",
		"abcdefghij 10.0.0.1:1 -1", "abcdefghij 10.0.0.1:1 99999999999999",
		strings.Repeat(good, maxKnownMembers),
	} {
		out := &logBuffer{}
		m := loadKnownMembers(&folder{files: map[string][]byte{File: []byte("# heading\n\n" + good + bad)}}, slog.New(slog.NewTextHandler(out, nil)))
		if got := m.addrs(); len(got) != 1 || got[0] != addrPort("10.0.0.1:7946") {
			t.Errorf("%q: %v", bad, got)
		}
		if len(out.with("level=WARN", "cannot read")) != 1 {
			t.Errorf("%q: %s", bad, out)
		}
	}
}

func FuzzKnownMembers(f *testing.F) {
	f.Add([]byte(fileHeader + "abcdefghij 10.0.0.1:7946 1800000000\nabcdefghik [2001:db8::1]:1 0\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		all, _ := parseKnownMembers(b)
		if len(all) > maxKnownMembers {
			t.Fatalf("%d", len(all))
		}
		for _, s := range all {
			if !usable(s.addr) {
				t.Fatalf("%v", s)
			}
		}
	})
}

type doubtedClock struct{ Clock }

func (doubtedClock) IsOlder(time.Time, time.Duration) bool { return false }

func TestWrongClockForgetsNoMember(t *testing.T) {
	m := loadKnownMembers(nil, nil)
	m.clock = doubtedClock{}
	m.observe(time.Now(), []Member{{Name: "abcdefghij", Addr: addrPort("10.0.0.1:1")}})
	m.observe(time.Now().Add(2*knownMemberTTL), nil)
	if len(m.addrs()) != 1 {
		t.Error("the member is forgotten")
	}
}

func TestKnownMembersOfALargeCluster(t *testing.T) {
	f, log := &folder{files: map[string][]byte{}}, slog.New(slog.DiscardHandler)
	m, now := loadKnownMembers(f, log), time.Unix(1_800_000_000, 0)
	all := make([]Member, 200)
	for i := range all {
		all[i] = Member{Name: identity.NewKey().Name(), Addr: addrPort(fmt.Sprintf("10.0.0.%d:1", i+1))}
	}
	slices.SortFunc(all, byName)
	for _, alive := range [][]Member{all, all[1:]} {
		for range 2 {
			clear(f.files)
			now = now.Add(roundInterval)
			m.observe(now, alive)
			m.save(now, f, log)
		}
		if len(f.files) > 0 {
			t.Error("the file was written without a change")
		}
	}
	if !slices.Contains(m.addrs(), all[0].Addr) {
		t.Error("the live members have displaced the one that must be looked for")
	}
}
