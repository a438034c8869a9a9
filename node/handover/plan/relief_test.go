package plan

import (
	"maps"
	"strconv"
	"testing"
)

func TestRelief(t *testing.T) {
	for name, c := range map[string]struct {
		rooms []int
		want  map[string]int
	}{
		"nobody":                    {nil, map[string]int{}},
		"small rooms move whole":    {[]int{4, 6, 5, 6, 4, 4, 4, 4}, map[string]int{"1": 6, "3": 6}},
		"one small room":            {[]int{10}, map[string]int{"0": 10}},
		"rather two fifths, whole":  {[]int{40, 30, 30}, map[string]int{"0": 40}},
		"rather the smaller ones":   {[]int{150, 25, 25}, map[string]int{"1": 25, "2": 25}},
		"a fifth of a large one":    {[]int{10, 190}, map[string]int{"1": 40}},
		"enough to be worth a link": {[]int{30}, map[string]int{"0": 16}},
	} {
		var all []Participant[int]
		for i, size := range c.rooms {
			for range size {
				all = append(all, Participant[int]{ID: len(all), Room: strconv.Itoa(i)})
			}
		}
		got := make(map[string]int)
		for _, id := range Relief(all) {
			got[all[id].Room]++
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v move, want %v", name, got, c.want)
		}
	}
}
