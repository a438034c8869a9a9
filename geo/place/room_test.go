package place

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestOrderOfTwoHosts(t *testing.T) {
	for name, hosts := range map[string][2]Host{
		"a holder, however crowded":        {{Cores: 1, Load: 150, Weight: 900, InRoom: 7}, {Cores: 1}},
		"the holder with more of the room": {{Cores: 1, InRoom: 14}, {Cores: 1, InRoom: 7}},
		"not a holder above 60 %":          {{Cores: 1}, {Cores: 1, Load: 160, InRoom: 7}},
		"nor one that soon will be":        {{Cores: 1}, {Cores: 1, Forecast: 160, InRoom: 7}},
		"unless all are about as busy":     {{Cores: 1, Load: 180, InRoom: 7}, {Cores: 1, Load: 160}},
		"the lower tier":                   {{Cores: 1, Load: 200}, {Cores: 1, Load: 210, InRoom: 7}},
		"fewer clients":                    {{Cores: 1, Weight: 100}, {Cores: 1, Weight: 300}},
		"fewer clients per core":           {{Cores: 8, Weight: 600}, {Cores: 1, Weight: 300}},
		"a clearly lower load":             {{Cores: 1, Load: 10, Weight: 900}, {Cores: 1, Load: 100}},
		"a node that reports":              {{Cores: 1, Weight: 900}, {}},
	} {
		hosts[0].Name = "first"
		hosts[1].Name = "second"
		for room := range uint64(20) {
			got, _ := Order(room, hosts[:])
			if got[0] != "first" {
				t.Fatalf("%s: got %v for room %d", name, got, room)
			}
		}
	}
}

// arrive places participants, given by their rooms, on ten nodes of four cores whose load never shows. The nodes learn
// of each other's arrivals in batches. It returns the participants by node and room.
func arrive(rooms []uint64, batch int) (heads [10]map[uint64]int) {
	const names = "abcdefghij"
	hosts := make([]Host, len(heads))
	for i := range hosts {
		hosts[i] = Host{Name: names[i : i+1], Cores: 4}
		heads[i] = make(map[uint64]int)
	}
	for arrivals := range slices.Chunk(rooms, batch) {
		var chosen []int
		for _, room := range arrivals {
			for i := range hosts {
				hosts[i].InRoom = heads[i][room] * ParticipantWeight
			}
			order, _ := Order(room, hosts)
			chosen = append(chosen, strings.Index(names, order[0]))
		}
		for k, i := range chosen {
			before := heads[i][arrivals[k]] * ParticipantWeight
			heads[i][arrivals[k]]++
			hosts[i].Weight += RoomWeight(before+ParticipantWeight) - RoomWeight(before)
			hosts[i].Forecast = new(Forecast).Update(time.Time{}, total(heads[i])*ParticipantWeight, 0, hosts[i].Cores)
		}
	}
	return heads
}

func total(heads map[uint64]int) (n int) {
	for _, inRoom := range heads {
		n += inRoom
	}
	return n
}

func TestMeetingsAreGatheredAndBalanced(t *testing.T) {
	for _, c := range []struct {
		order string
		batch int
	}{{"meeting by meeting", 1}, {"interleaved", 1}, {"shuffled", 1}, {"shuffled", 10}} {
		t.Run(fmt.Sprint(c.order, " ", c.batch), func(t *testing.T) {
			for seed := range tier.Pick[uint64](25, 300) {
				random := rand.New(rand.NewPCG(seed, 0))
				rooms := make([]uint64, 100)
				for i := range rooms {
					rooms[i] = random.Uint64()
				}
				rooms = slices.Repeat(rooms, 5)
				switch c.order {
				case "meeting by meeting":
					slices.Sort(rooms)
				case "shuffled":
					random.Shuffle(len(rooms), func(i, j int) { rooms[i], rooms[j] = rooms[j], rooms[i] })
				}
				parts, fullest := 0, 0
				for _, heads := range arrive(rooms, c.batch) {
					parts += len(heads)
					fullest = max(fullest, total(heads))
				}
				if parts > 100 || fullest > 75 {
					t.Errorf("seed %d: 100 meetings have %d parts, and one node has %d of 500", seed, parts, fullest)
				}
			}
		})
	}
}

func TestRushSpillsToAsFewNodesAsItNeeds(t *testing.T) {
	var sizes []int
	for _, heads := range arrive(make([]uint64, 500), 5) {
		sizes = append(sizes, total(heads))
	}
	slices.Sort(sizes)
	if !slices.Equal(sizes[6:], []int{0, 10, 245, 245}) { // 240 participants take 60 % of four cores
		t.Errorf("the nodes have %v", sizes)
	}
}

func TestForecastFadesOnlyForThoseWhoHaveJoined(t *testing.T) {
	var f Forecast
	now := time.Unix(1, 0)
	for i, step := range []struct {
		after             time.Duration
		all, joined, want int
	}{
		{0, coreWeight, 0, FullLoad},
		{time.Hour, coreWeight, coreWeight, FullLoad},
		{loadLag, coreWeight, coreWeight, 93},
		{time.Hour, coreWeight, coreWeight, 0},
		{0, 0, 0, 0},
		{0, coreWeight, coreWeight, FullLoad},
	} {
		now = now.Add(step.after)
		got := f.Update(now, step.all, step.joined, 1)
		if got != step.want {
			t.Errorf("step %d: got %d, want %d", i, got, step.want)
		}
	}
}
