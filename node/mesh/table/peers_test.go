package table

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const partialPeer = `{"summaries": [{"equal": true}], "partial": true}`

func TestPeersAreSyncedWhenTheyAppearRestartOrReturn(t *testing.T) {
	scripted(t, "alive mismatched dead left self", func(t *testing.T, s *script) {
		m := s.members
		m[1].State, m[2].State, m[3].State = member.LoginMismatch, member.Dead, member.Left
		m[4].Self = true
		s.run()
		s.expect(2*time.Second, "0s a compare", "0s m compare")
		s.locked(func() { m[0].Started, m[1].Addr, m[2].State = 1, netip.MustParseAddrPort("10.0.0.9:1"), member.Alive })
		s.expect(2*time.Second, "1s a compare", "1s m compare", "1s d compare")
		s.locked(func() { m[1].State, m[2].State = member.Left, member.Dead })
		must(t, s.words.Put("k", "v"))
		s.expect(2*time.Second, "0s a push", "0s d push")
		s.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/table/relay", strings.NewReader(`{"peers": ["unknown", "alive"]}`)))
		s.expect(2*time.Second, "0s a compare")
	})
}

func TestOnePeerIsSyncedEvery30Seconds(t *testing.T) {
	scripted(t, "a1 a2", func(_ *testing.T, s *script) {
		s.runSynced()
		s.expect(time.Minute, "30s a compare", "1m0s a compare")
	})
}

func TestFailedSyncBacksOffTo30SecondsAndWarnsOnce(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		s.set("a compare", reply{status: 500})
		s.run()
		s.expect(61*time.Second, "0s a compare", "1s a compare", "3s a compare", "7s a compare", "15s a compare",
			"31s a compare", "31s warning", "1m1s a compare")
		want(t, "synced", s.Synced(), false)
		s.set("a compare", reply{})
		s.expect(30*time.Second, "30s a compare")
		s.set("a push", reply{status: 500})
		must(t, s.words.Put("k", "v"))
		s.expect(5*time.Second, "0s a push", "1s a compare")
	})
}

func TestSyncsAreStaggeredUntilTheTableIsSynced(t *testing.T) {
	scripted(t, "a1 a2 a3", func(_ *testing.T, s *script) {
		s.set("a compare", reply{delay: 3 * time.Second})
		s.run()
		s.expect(499*time.Millisecond, "0s a compare")
		s.signal()
		s.expect(time.Millisecond)
		s.signal()
		s.expect(4500*time.Millisecond, "0s a compare", "500ms a compare")
		s.schedule(s.peers["a1"].syncNow)
		s.expect(0, "0s a compare")
		s.schedule(func() {
			for _, p := range s.peers {
				p.syncNow()
			}
		})
		s.expect(9*time.Second, "0s a compare", "0s a compare", "3s a compare")
	})
}

func TestPartialPeerCountsOnlyAfterAllOthers(t *testing.T) {
	scripted(t, "a b", func(t *testing.T, s *script) {
		s.set("a compare", reply{body: partialPeer})
		s.set("b compare", reply{status: 500})
		s.run()
		time.Sleep(30*time.Minute + 10*time.Second) // many rounds, because the peers come in random order
		want(t, "synced without b", s.Synced(), false)
		s.set("a compare", reply{status: 500})
		s.set("b compare", reply{body: partialPeer, delay: time.Second})
		time.Sleep(time.Minute)
		want(t, "synced", s.Synced(), true)
		must(t, s.SyncWith(t.Context(), s.members[1]))
	})
}

func TestUnconfirmedPushIsRelayedByTwoPeers(t *testing.T) {
	for name, c := range map[string]struct {
		size   int
		push   reply
		events []string
	}{
		"in time":          {0, reply{delay: 999 * time.Millisecond}, nil},
		"late":             {0, reply{delay: 2 * time.Second}, []string{"1s b relay", "1s b relay"}},
		"refused":          {0, reply{delay: time.Second / 2, status: 500}, []string{"500ms b relay", "500ms b relay", "2s a compare"}},
		"late and refused": {0, reply{delay: 2 * time.Second, status: 500}, []string{"1s b relay", "1s b relay", "4s a compare"}},
		"large and late":   {128 << 10, reply{delay: 2 * time.Second}, []string{"1.125s b relay", "1.125s b relay"}},
	} {
		t.Run(name, func(t *testing.T) {
			scripted(t, "a b1 b2 b3", func(t *testing.T, s *script) {
				s.set("a push", c.push)
				s.runSynced()
				must(t, s.words.Put("k", strings.Repeat("x", c.size)))
				s.expect(0, "0s a push", "0s b push", "0s b push", "0s b push")
				s.expect(9*time.Second, c.events...)
			})
		})
	}
}

func TestOnlyHealthyPeersRelayAndOneRequestAtATime(t *testing.T) {
	scripted(t, "a b failing dead", func(t *testing.T, s *script) {
		s.members[3].State = member.Dead
		s.runSynced()
		s.set("a push", reply{delay: time.Hour})
		s.set("f push", reply{delay: time.Second / 2, status: 500})
		s.set("f compare", reply{delay: time.Hour})
		s.set("b relay", reply{delay: 2 * time.Second})
		must(t, s.words.Put("k", "v"))
		s.expect(5*time.Second, "0s a push", "0s b push", "0s f push", "0s d push", "500ms b relay", "2s f compare", "2.5s b relay")
		s.locked(func() { s.members = s.members[:2] })
		s.set("b push", reply{delay: time.Second / 2})
		s.set("b relay", reply{status: 500})
		must(t, s.words.Put("k", "w"))
		s.expect(3*time.Second, "0s b push", "500ms b relay", "2s b compare")
	})
}

func TestMoreThan4096QueuedChangesNeedASync(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		s.set("a push", reply{delay: time.Hour})
		s.runSynced()
		must(t, s.words.Put("k", "v"))
		s.expect(0, "0s a push")
		s.schedule(func() {
			s.announce(replica.IDOf("word", "0"))
			for i := range 4096 {
				s.announce(replica.IDOf("word", fmt.Sprint(i)))
			}
		})
		s.expect(0)
		must(t, s.words.Put("k", "w"))
		s.expect(0, "0s a compare")
	})
}

func TestRequestTimeoutGrowsWithTheUpload(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		s.set("a push", reply{delay: time.Hour})
		for size, timeout := range map[int]time.Duration{16<<10 - 1: 10 * time.Second, 48 << 10: 13 * time.Second} {
			start := time.Now()
			want(t, "error", s.post(t.Context(), s.members[0], pushPath, make([]byte, size), nil), context.DeadlineExceeded)
			want(t, "timeout", time.Since(start), timeout)
		}
	})
}

func TestSlowResponseOutlastsTheRequestTimeout(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, b := c.add(nil), c.add(nil)
		must(t, a.words.Put("k", strings.Repeat("x", 200_000)))
		c.network.Connect(a.host, b.host, simnet.Link{Rate: 1e5})
		must(t, b.SyncWith(t.Context(), a.member))
	})
}

// record returns a record of the kind "word" that is older than all of the table under test.
func record(t *testing.T, key, value string) *replica.Record {
	c, err := replica.New("peer").Write(time.UnixMilli(1), Ordinary, "word", key, []byte(value))
	must(t, err)
	return c.New
}

func TestSyncFailsUnlessEveryStepIsComplete(t *testing.T) {
	one, two, theirs := record(t, "1", `"v"`), record(t, "2", `"v"`), replica.New("peer")
	_, err1 := theirs.Merge(time.Time{}, one)
	_, err2 := theirs.Merge(time.Time{}, two)
	listing, err := json.Marshal(compareResponse{Summaries: []replica.Summary{theirs.Summarize(replica.Probe{})}})
	must(t, errors.Join(err1, err2, err))
	first, both := string(appendRecords(nil, one)), string(appendRecords(nil, one, two))
	for cause, c := range map[string]struct {
		route   string
		reply   reply
		records int
	}{
		"0 summaries for 1":  {"a compare", reply{body: "{}"}, 1},
		"malformed summary":  {"a compare", reply{body: `{"summaries": [{"entries": "AA=="}]}`}, 1},
		`status 503: "busy"`: {"a fetch", reply{status: 503, body: "busy\n"}, 1},
		"got 1 of 2":         {"a fetch", reply{body: first}, 2},
		"unexpected EOF":     {"a fetch", reply{body: both[:len(first)+8]}, 2},
		"record: unexpected": {"a fetch", reply{body: both[:len(both)-1]}, 2},
		"wrong length":       {"a fetch", reply{body: first + "\x00\x00\x00\x00\x00\x00\x00\x00"}, 2},
		"record: wrong":      {"a fetch", reply{body: first + "\x01\x00\x00\x00\x00\x00\x00\x00"}, 2},
		"push: status 400":   {"a push", reply{status: 400}, 3},
	} {
		scripted(t, "a", func(t *testing.T, s *script) {
			must(t, s.words.Put("own", "v"))
			s.set("a compare", reply{body: string(listing)})
			s.set("a fetch", reply{body: both})
			s.set(c.route, c.reply)
			if err := s.SyncWith(t.Context(), s.members[0]); !strings.Contains(fmt.Sprint(err), cause) {
				t.Errorf("got %v, want %s", err, cause)
			}
			want(t, cause+": records", s.words.Len(), c.records)
			want(t, cause+": synced or partial", s.Synced() || s.Partial(), false)
		})
	}
}

func TestRecordsTravelInBatchesOfOneMiB(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		var batches [][]string
		s.words.WatchKeys(func(keys []string) { batches = append(batches, keys) })
		records := []*replica.Record{
			record(t, "1", strings.Repeat("1", 1<<20-100)), record(t, "2", strings.Repeat("1", 100)), record(t, "3", "1"), record(t, "4", "1"),
		}
		_, err := s.receive(bytes.NewReader(appendRecords(nil, records...)))
		must(t, err)
		want(t, "received", fmt.Sprint(batches), "[[1 2] [3 4]]")
		must(t, s.push(t.Context(), s.members[0], []replica.ID{records[0].ID, records[1].ID, {}}))
		s.expect(0, "0s a push")
		must(t, s.push(t.Context(), s.members[0], []replica.ID{records[0].ID, records[1].ID, records[2].ID}))
		s.expect(0, "0s a push", "0s a push")
		want(t, "summaries of 513 probes", len(s.serveCompare(nil, compareRequest{make([]replica.Probe, 513)}).Summaries), 512)
	})
}

func TestOneRelayRequestNamesAllOverduePeers(t *testing.T) {
	via := &peer{Member: member.Member{State: member.Alive}}
	all := peers{"via": via}
	for _, name := range []identity.Name{"a", "b"} {
		all[name] = &peer{Member: member.Member{Name: name}, overdue: true, pushing: true}
	}
	all.assignRelays()
	want(t, "names", fmt.Sprint(via.relayTo), "map[a:true b:true]")
}
