package wire

import (
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestListsOfNodesAreCutForVersion18(t *testing.T) {
	var names []identity.Name
	shards := make(room.Vector)
	for i := range 512 {
		names = append(names, identity.Name(fmt.Sprintf("aaaaaaaa%c%c", 'a'+i/26, 'a'+i%26)))
		shards[names[i]] = room.ShardVersion{Incarnation: 1, Seq: uint64(i / 511)}
	}
	commit := room.Commit{Dot: room.Dot{Term: room.Term{Node: names[0]}, Seq: 1}, Shards: shards}
	for version, want := range map[uint16][2]int{18: {200, 257}, 19: {512, 512}} {
		pass := func(f Frame) Frame {
			got, err := Parse(Append(nil, f, version), version)
			if err != nil {
				t.Fatal(err)
			}
			return got
		}
		holders := pass(Holders{Room: "r", Nodes: names}).(Holders).Nodes
		vector := pass(Replica{"r", commit}).(Replica).Message.(room.Commit).Shards
		if got := [2]int{len(holders), len(vector)}; got != want || vector[names[511]].Seq != 1 {
			t.Errorf("version %d: %d holders and shards, want %d with the shard that has operations", version, got, want)
		}
	}
}
