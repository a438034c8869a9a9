package bench

import (
	"fmt"
	"os"
	"slices"
)

// Scenario is who sends what to whom.
type Scenario struct {
	Name      string `json:"name"`
	Senders   int    `json:"senders"`   // who send, and get what the other senders send
	Receivers int    `json:"receivers"` // who only receive
	AudioOnly bool   `json:"audio_only,omitempty"`
	Encodings int    `json:"encodings"`
	Trace     string `json:"packets"`           // where sizes and times of the video's packets are from: "equal", "vp8", "av1"
	Nodes     int    `json:"nodes"`             // of the cluster; with two, who only receives is at the second
	Gallery   bool   `json:"gallery,omitempty"` // everybody looks at the next one in a large window and at all others in small ones
	// Muted is how many of the senders, the last ones, send a muted microphone and no camera. Everybody then looks at the first sender
	// in a large window and at the other cameras in small ones.
	Muted int `json:"muted,omitempty"`
	// Without names a server that is not measured: Janus negotiates anew for each pair of people, which takes fifty of them minutes.
	Without Kind `json:"without,omitempty"`
	// Bar is what the node may spend in what plain pion without interceptors spends, 0 for no limit.
	Bar float64 `json:"bar,omitempty"`
	// LatencyBar is the same for the 99th percentile of latency.
	LatencyBar float64 `json:"latency_bar,omitempty"`
	// RelayBar is what a relayed packet may cost, as a multiple of its cost in [Bench.Release].
	RelayBar float64 `json:"relay_bar,omitempty"`
	// StandbyBar is the share of the nodes' CPU time that standby records may take. With it, nothing else is measured.
	StandbyBar float64 `json:"standby_bar,omitempty"`
	// Recordings is how many rooms like this one are recorded at once. With it, only their cost is measured.
	Recordings int `json:"recordings,omitempty"`
	// Viewers is how many watch a broadcast of the room. With it, only their cost is measured.
	Viewers int `json:"viewers,omitempty"`
	// TotalBar is what the whole scenario may cost, as a multiple of its cost in [Bench.Release].
	TotalBar float64 `json:"total_bar,omitempty"`
}

// Where sizes and times of the video's packets are from.
const (
	Equal = "equal" // 6 packets of 1050 bytes, 30 times a second
	VP8   = "vp8"   // Chromium, simulcast
	AV1   = "av1"   // Chromium, scalable
)

// people returns how many there are in the room.
func (s Scenario) people() int { return s.Senders + s.Receivers }

// listeners returns how many get what one sender sends.
func (s Scenario) listeners() int { return s.people() - 1 }

// isMuted reports whether the client at an index is one of the muted senders.
func (s Scenario) isMuted(at int) bool { return s.Senders-s.Muted <= at && at < s.Senders }

// viewers returns how many get one of several encodings of a sender.
func (s Scenario) viewers(sender, encoding, encodings int) int {
	large := s.listeners()
	switch {
	case s.Gallery:
		large = 1
	case s.Muted > 0 && sender > 0:
		large = 0
	}
	switch encoding {
	case encodings - 1:
		return large
	case 0:
		return s.listeners() - large
	}
	return 0
}

// sized reports whether the receivers ask for different sizes.
func (s Scenario) sized() bool { return s.Gallery || s.Muted > 0 }

// of returns the servers that can play the scenario.
func (s Scenario) of(kinds []Kind) []Kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k Kind) bool { return (s.Nodes > 1 || s.sized()) && !k.node() || k == s.Without })
}

func (s Scenario) plan() (plan, error) {
	if s.AudioOnly {
		return plan{}, nil
	}
	switch s.Trace {
	case Equal:
		return equalPlan(s.Encodings), nil
	}
	return tracePlan(s.Trace, s.Encodings)
}

const (
	halfOfPion  = 1.0 / 2
	thirdOfPion = 1.0 / 3
	audioOfPion = 1 / 1.5

	maxRelayCost = 1.5
	maxClassCost = 0.5
)

func oneToMany(n int, trace string) Scenario {
	return Scenario{Name: named(fmt.Sprintf("1-to-%d", n), trace), Senders: 1, Receivers: n, Encodings: 1, Trace: trace, Nodes: 1}
}

func allToAll(n int, trace string) Scenario {
	return Scenario{Name: named(fmt.Sprintf("%d-all-to-all", n), trace), Senders: n, Encodings: 1, Trace: trace, Nodes: 1}
}

func named(name, trace string) string {
	if trace == Equal {
		return name
	}
	return name + "-" + trace
}

func (s Scenario) barred(cpu, latency float64) Scenario {
	s.Bar, s.LatencyBar = cpu, latency
	return s
}

// quick are the scenarios of the short run.
func quick() []Scenario {
	return []Scenario{oneToMany(50, Equal).barred(thirdOfPion, 0), allToAll(10, Equal).barred(thirdOfPion, 0)}
}

// long are those of the long run. Bars are on what browsers send, where browsers' packets are to be had.
func long() []Scenario {
	return []Scenario{
		oneToMany(20, Equal), oneToMany(50, Equal), oneToMany(100, Equal).barred(0, halfOfPion), allToAll(10, Equal),
		oneToMany(50, VP8).barred(thirdOfPion, 0), allToAll(10, VP8).barred(thirdOfPion, 0),
		{Name: "1-to-50-vp8-3-layers", Senders: 1, Receivers: 50, Encodings: 3, Trace: VP8, Nodes: 1},
		oneToMany(50, AV1).barred(thirdOfPion, 0),
		{Name: "10-gallery-vp8", Senders: 10, Encodings: 3, Trace: VP8, Nodes: 1, Gallery: true},
		{Name: "audio-50-all-to-all", Senders: 50, AudioOnly: true, Nodes: 1, Without: Janus, Bar: audioOfPion},
		{Name: "class-100-97-muted", Senders: 100, Muted: 97, Encodings: 3, Trace: VP8, Nodes: 1, TotalBar: maxClassCost},
		{Name: "1-to-50-relayed", Senders: 1, Receivers: 50, Encodings: 1, Trace: Equal, Nodes: 2, RelayBar: maxRelayCost},
		{Name: "1-to-1-relayed-vp8", Senders: 1, Receivers: 1, Encodings: 1, Trace: VP8, Nodes: 2, RelayBar: maxRelayCost},
		{Name: "6-to-1-relayed-vp8", Senders: 6, Receivers: 1, Encodings: 1, Trace: VP8, Nodes: 2, RelayBar: maxRelayCost},
	}
}

// Choose returns the scenarios and loads of those names, of the short run or of the long one. Without names it returns all.
func Choose(short bool, names []string) (scenarios []Scenario, loads []ClientType, err error) {
	all, weighed := append(long(), standbyScenario(), recordingScenario(), broadcastScenario()), ClientTypes
	if short {
		all, weighed = quick(), nil
	}
	if len(names) == 0 {
		return all, weighed, nil
	}
	for _, name := range names {
		if i := slices.IndexFunc(all, func(s Scenario) bool { return s.Name == name }); i >= 0 {
			scenarios = append(scenarios, all[i])
		} else if i := slices.IndexFunc(ClientTypes, func(l ClientType) bool { return l.scenario() == name }); i >= 0 {
			loads = append(loads, ClientTypes[i])
		} else {
			return nil, nil, fmt.Errorf("there is no scenario %q", name)
		}
	}
	return scenarios, loads, nil
}

// Kinds returns the servers of those names, by default those of the short run or of the long one.
func Kinds(short bool, names []string) (kinds []Kind, err error) {
	all := []Kind{Node, Plain, Interceptors, Janus}
	if len(names) == 0 && short {
		return all[:2], nil
	}
	for _, name := range names {
		if !slices.Contains(all, Kind(name)) {
			if _, err := os.Stat(name); err != nil || !Kind(name).node() {
				return nil, fmt.Errorf("there is no server %q", name)
			}
		}
		kinds = append(kinds, Kind(name))
	}
	if kinds == nil {
		kinds = all
	}
	return kinds, nil
}
