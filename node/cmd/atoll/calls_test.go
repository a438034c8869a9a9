package main

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/summary"
)

const hostileName = "eve\x1b[2J\n\t\u202e\u009b\u2028"

// fakeCalls returns the address of the real routes, above two calls that began at 10:02 local time.
func fakeCalls(t *testing.T) string {
	t.Helper()
	start := time.Date(2026, 3, 4, 10, 2, 0, 0, time.Local)
	kept := []summary.Summary{{
		ID: "1a2b3c4d5e6f000000000000", Room: "[team]b%c3%bccher@conference.example.org", User: "ann", Start: start, End: start.Add(time.Hour),
		Nodes:   []summary.Stay{{Node: "n1", From: start, Cause: summary.Joined}},
		Uplink:  summary.Direction{Packets: 100, Loss: summary.Measure{Mean: 0.16, Worst: summary.Extreme{Value: 0.4, At: start.Add(time.Minute)}}},
		Client:  summary.Client{FrozenSeconds: 12},
		Verdict: summary.Verdict{Cause: "uplink", Text: "The uplink lost packets."},
	}, {
		ID: "ffffffffffff000000000000", Room: "x%1b%5b2j%0a@conference.example.org", User: hostileName, Start: start, End: start.Add(time.Second),
	}}
	search := admin.CallSearch{Rooms: roomname.Finder{Domain: "example.org"}, Search: func(_ context.Context, q history.Query, f calls.Filter) ([]summary.Summary, history.Coverage) {
		found := slices.DeleteFunc(slices.Clone(kept), func(s summary.Summary) bool {
			return !f.Matcher()(calls.Record(s).Keys) || q.Rooms != nil && !slices.Contains(q.Rooms, s.Room) || s.End.Before(q.From) || !q.To.IsZero() && s.Start.After(q.To)
		})
		coverage := history.Coverage{Nodes: []history.NodeAnswer{
			{Name: "n1", Status: history.OK, Oldest: start, Withheld: true},
			{Name: "n2", Status: "dead"},
			{Name: "n3", Status: history.Unsupported},
			{Name: "n4", Status: history.Off},
			{Name: "n5", Status: history.Off},
		}}
		if len(found) > q.Limit {
			found, coverage.Next = found[:q.Limit], "1.2.n1"
		}
		return found, coverage
	}}
	mux := http.NewServeMux()
	mux.Handle("/api/v1/calls", search)
	mux.Handle("/api/v1/calls/{id}", search)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestCallsCommand(t *testing.T) {
	at := fakeCalls(t)
	const details = "verdict The uplink lost packets.|room team/bücher|node n1 from 10:02:00 (joined)|uplink loss 16.0 %, worst 40.0 % at 10:03:00|frozen video for 12s"
	for _, c := range []struct {
		args string // between |
		code int
		want string // parts of the output, between |, with single spaces
	}{
		{"--at|2026-03-04 10:00", 0, "1a2b-3c4d-5e6f 2026-03-04 10:02 1h0m0s team/bücher ann - 16.0 % - uplink|x?[2j? eve?[2J?????"},
		{"--room|https://example.org/Team/B%C3%BCcher#config.x=1|--at|2026-03-04 10:30", 0, details},
		{"--id|1A2B 3C4D", 0, details},
		{"--user|ANN", 0, details},
		{"--user|eve", 0, "user eve?[2J?????"},
		{"--user|eve|--json", 0, `"user": "eve\u001b[2J\n\t\u202e\u009b\u2028"`},
		{"--limit|1", 0, "VERDICT 1a2b|add --before 1.2.n1"},
		{"--at|2026-03-04 09:00", 0, "no call found from 2026-03-04 08:55:00|the oldest of the kept calls is from 2026-03-04 10:02:00|" +
			"no answer from n2 (dead)|still starting|calls-retention is off, at n4, n5|withheld; ask at n1"},
		{"--at|teatime", exitUsage, `--at: "teatime" is not a time`},
		{"--id|xyz", exitUsage, "--id: want the ID that the page shows"},
		{"--limit|0", exitUsage, "--limit: want"},
		{"--room=", exitFailure, "room: want"},
		{"--user=", exitFailure, "user: want"},
	} {
		code, out, errs := atoll(t, append(strings.Split("calls|"+c.args, "|"), "--admin", at)...)
		for part := range strings.SplitSeq(c.want, "|") {
			if code != c.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), part) {
				t.Errorf("%s: code %d, %q, %q; want %d, %q", c.args, code, out, errs, c.code, part)
			}
		}
		if strings.ContainsAny(out+errs, "\x1b\u202e\u009b\u2028") {
			t.Errorf("%s controls the terminal: %q", c.args, out+errs)
		}
	}
	var found admin.Calls
	_, out, _ := atoll(t, "calls", "--id", "ffff", "--json", "--admin", at)
	if err := json.Unmarshal([]byte(out), &found); err != nil || len(found.Calls) != 1 || found.Calls[0].User != hostileName {
		t.Errorf("the JSON does not keep the name: %v, %s", err, out)
	}
}
