package zone

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestNameServersAreFarApartAndStable(t *testing.T) {
	cities := []struct {
		name     string
		lat, lon float64
	}{
		{"ams", 52, 5},
		{"ber", 53, 13},
		{"cdg", 49, 2},
		{"gru", -24, -47},
		{"iad", 39, -77},
		{"jnb", -26, 28},
		{"nrt", 36, 140},
		{"sfo", 38, -122},
		{"sin", 1, 104},
		{"syd", -34, 151},
	}
	var nodes []Node
	for i := range 200 {
		city := cities[i/20]
		n := at(node(city.name+strconv.Itoa(i%20), uint64(i), "192.0.2.1"), city.lat, city.lon)
		n.Region = city.name
		nodes = append(nodes, n)
	}
	want := func(what string, nodes []Node, want string) {
		t.Helper()
		var got []string
		for _, r := range query(New(domain, 7, nodes), domain, TypeNS).Answer {
			got = append(got, strings.TrimSuffix(r.Target, "."+domain))
		}
		slices.Sort(got)
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", what, got, want)
		}
	}
	want("one region", nodes[:20], "ams0 ams1 ams10 ams11")
	want("one continent", nodes[:60], "ams0 ams1 ber0 cdg0")
	want("the world", nodes, "ams0 gru0 iad0 jnb0 nrt0 syd0")
	want("without a node", nodes[1:], "ams1 gru0 iad0 jnb0 nrt0 syd0")
	want("without a region", nodes[20:], "ber0 gru0 iad0 jnb0 nrt0 syd0")
	slices.Reverse(nodes)
	for i := range nodes {
		nodes[i].Started = uint64(i)
	}
	want("after restarts", nodes, "ams0 gru0 iad0 jnb0 nrt0 syd0")
	nodes[199].Internal = true
	want("an internal node", nodes, "ams1 gru0 iad0 jnb0 nrt0 syd0")
}
