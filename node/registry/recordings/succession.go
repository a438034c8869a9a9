package recordings

import (
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Transfer gives a successor the recordings that somebody with the key former has left behind, and returns their
// number. Those of a stored room follow that room instead. It may be repeated, and success means that it is on a disk.
func (o *Owners) Transfer(former string, successor rights.Ref) (int, error) {
	o.writing.Lock()
	defer o.writing.Unlock()
	changes := make(map[string]ownership)
	for id, r := range o.index.Find(termUser+former, "") {
		if o.roomOf(r) == nil {
			after := r
			after.User = successor.Key
			after.Edited++
			changes[id] = after.Succeed(r, o.writer)
		}
	}
	return len(changes), o.records.With(table.Operator).PutAll(changes)
}
