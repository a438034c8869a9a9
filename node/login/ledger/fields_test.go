package ledger

import (
	"maps"
	"testing"
)

func TestChangesOfDifferentFieldsAllHold(t *testing.T) {
	for _, clocks := range [][]int64{{1, 200, 300}, {300, 200, 1}, {200, 200, 200}} {
		var nodes []*node
		for i, text := range []string{"ann staff new new", "ann - old old", "ann staff old old Ann Lee"} {
			n := &node{ledger: Ledger{}}
			n.apply(Edit{Lines: []Line{{"ann", "ann staff old old"}}, First: true}, 100)
			n.apply(Edit{Lines: []Line{{"ann", text}}}, clocks[i])
			nodes = append(nodes, n)
		}
		for i := range 12 { // merged lines must go round too
			nodes[i%3].ledger.Merge(nodes[(i+1)%3].ledger)
		}
		for _, n := range nodes {
			if n.String() != "ann - new new Ann Lee" || !maps.Equal(n.ledger, nodes[0].ledger) {
				t.Errorf("clocks %v: got %q in %v", clocks, n, n.ledger)
			}
		}
	}
}

func TestFirstFileAddsNoNameThatWasRemoved(t *testing.T) {
	cluster, newcomer := newNode("a:1 b:1", 1), &node{ledger: Ledger{}}
	cluster.edit("a:1 -b:1", 2)
	first := Edit{Lines: parse("b:2 c:1"), First: true}
	newcomer.apply(newcomer.ledger.CatchUp(first, maps.All(cluster.ledger.ByName())), 3)
	cluster.mergeFrom(newcomer)
	if got := cluster.String(); got != "a:1 c:1" {
		t.Errorf("got %q", got)
	}
}
