package route

import (
	"maps"
	"slices"
	"time"
)

// allLinks asks for every link that the table stores, this node's first.
func (t *Table) allLinks(now time.Time) []Edge {
	var links []Edge
	for _, to := range slices.Sorted(maps.Keys(t.own)) {
		links = append(links, Edge{From: t.self, To: to})
	}
	for _, from := range slices.Sorted(maps.Keys(t.remote)) {
		for _, to := range slices.Sorted(maps.Keys(t.rowsOf(from))) {
			links = append(links, Edge{From: from, To: to})
		}
	}
	return t.Links(now, links)
}
