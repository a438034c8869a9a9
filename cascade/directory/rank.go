package directory

import (
	"cmp"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// serverCount is the number of directory servers per room.
const serverCount = 3

type ranked struct {
	score uint64
	node  identity.Name
}

func compareRanked(a, b ranked) int {
	return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.node, b.node))
}

// Rank orders nodes by rendezvous hashing of the key. Adding or removing a node does not reorder the others. The order is the same on every
// node and in every version.
func Rank(key string, nodes []identity.Name) []identity.Name {
	k := hash(key)
	order := make([]ranked, len(nodes))
	for i, n := range nodes {
		order[i] = ranked{score(k, n), n}
	}
	slices.SortFunc(order, compareRanked)
	out := make([]identity.Name, len(nodes))
	for i, r := range order {
		out[i] = r.node
	}
	return out
}

// Servers returns a room's servers among the live nodes: the first three, or all if there are fewer.
func Servers(room string, live []identity.Name) []identity.Name {
	k := hash(room)
	best := make([]ranked, 0, serverCount+1)
	for _, n := range live {
		best = append(best, ranked{score(k, n), n})
		for i := len(best) - 1; i > 0 && compareRanked(best[i], best[i-1]) < 0; i-- {
			best[i], best[i-1] = best[i-1], best[i]
		}
		best = best[:min(len(best), serverCount)]
	}
	out := make([]identity.Name, len(best))
	for i, r := range best {
		out[i] = r.node
	}
	return out
}

func score(key uint64, node identity.Name) uint64 { return mix(key ^ mix(hash(string(node)))) }

// hash is FNV-1a.
func hash(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return h
}

// mix is the finaliser of splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
