package room

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestSimultaneousOpeningYieldsOnce(t *testing.T) {
	names, now := []identity.Name{"aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc"}, time.Unix(1e9, 0)
	for stays, senders := range [][]int{{1, 0}, {1}} { // in the second case the oldest is silent
		var rooms []*Replica
		for _, name := range names {
			now = now.Add(10 * time.Millisecond)
			r := NewReplica(Config{Schema: testSchema, Self: name, Room: "room", Incarnation: 1})
			r.SetReachable(now, names)
			r.Create(now, string(name))
			r.SetPeers(now, names)
			rooms = append(rooms, r)
		}
		var all []Effect
		for _, i := range senders {
			s := rooms[i].Snapshot()
			s.Parts = 1
			effects, err := rooms[2].Receive(now, names[i], s)
			if all = append(all, effects...); err != nil {
				t.Fatal(err)
			}
		}
		if len(senders) == 1 {
			all = append(all, rooms[2].Tick(now.Add(openingWindow))...)
		}
		all = slices.DeleteFunc(all, func(e Effect) bool { _, changed := e.(MeetingChanged); return !changed })
		if got := FieldMeeting.Get(rooms[2]); len(all) != 1 || got != string(names[stays]) {
			t.Errorf("%d changes lead to the meeting of %s, want one to that of %s", len(all), got, names[stays])
		}
	}
}
