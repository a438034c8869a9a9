package zone

import (
	"cmp"
	"slices"

	"github.com/atoll-mesh/atoll/geo/place"
)

// minNameServers are listed if that many nodes serve DNS.
const minNameServers = 4

// continents holds a point of each. A node belongs to the nearest.
var continents = []place.Location{
	{Lat: 50, Lon: 10},   // Europe
	{Lat: 40, Lon: -98},  // North America
	{Lat: 25, Lon: 105},  // Asia
	{Lat: -15, Lon: -60}, // South America
	{Lat: -30, Lon: 145}, // Oceania
	{Lat: -5, Lon: 22},   // Africa
}

func continentOf(at place.Location) place.Location {
	return slices.MinFunc(continents, func(a, b place.Location) int {
		return cmp.Compare(place.Distance(at, a), place.Distance(at, b))
	})
}

// NameServers returns those of the nodes that NS lists, in the given order.
func NameServers(nodes []Node) []Node {
	byName := slices.SortedFunc(slices.Values(nodes), func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
	hasContinent, hasRegion := map[place.Location]bool{}, map[string]bool{}
	var ofContinents, ofRegions, others, internal []string
	for _, n := range byName {
		switch {
		case len(n.NameServer) == 0:
		case n.Internal:
			internal = append(internal, n.Name)
		case n.Located && !hasContinent[continentOf(n.Location)]:
			hasContinent[continentOf(n.Location)] = true
			hasRegion[n.Region] = true
			ofContinents = append(ofContinents, n.Name)
		case !hasRegion[n.Region]:
			hasRegion[n.Region] = true
			ofRegions = append(ofRegions, n.Name)
		default:
			others = append(others, n.Name)
		}
	}
	chosen := slices.Concat(ofContinents, ofRegions, others, internal)
	chosen = chosen[:min(len(chosen), max(minNameServers, len(ofContinents)))]
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return !slices.Contains(chosen, n.Name) })
}
