package bench

import (
	"context"
	"fmt"
	"os"
	"slices"
)

// Scenario is who sends what to whom.
type Scenario struct {
	Name      string `json:"name"`
	Senders   int    `json:"senders"`   // they also receive each other
	Receivers int    `json:"receivers"` // they only receive
	AudioOnly bool   `json:"audio_only,omitempty"`
	Encodings int    `json:"encodings"`
	Trace     string `json:"packets"`           // Equal, VP8 or AV1
	Nodes     int    `json:"nodes"`             // with two, the receivers are at the second
	Gallery   bool   `json:"gallery,omitempty"` // every client shows the next in a large tile, and the others in small ones
	// Muted is how many of the last senders send a muted microphone and no video. The first sender then has everybody's large tile.
	Muted int `json:"muted,omitempty"`
	// Heavy says that two cores do not carry the scenario twice.
	Heavy bool `json:"heavy,omitempty"`
	// Without names a server to leave out. Janus renegotiates for each pair of participants, which takes minutes for fifty.
	Without Kind `json:"without,omitempty"`

	// Meetings replace the one room of Senders and Receivers. Everybody is at the first node, unless they are Split:
	// then every second person of each is at the second.
	Meetings []Meeting `json:"meetings,omitempty"`
	Split    bool      `json:"split,omitempty"`

	// The node's CPU per packet and p99 latency as multiples of plain pion's. A limit of 0 is not checked.
	CPULimit, CPUGoal, LatencyLimit float64 `json:"-"`

	localSender bool // the senders join at the receivers' node

	// Each of these replaces the measurement of forwarding.
	Standby    bool `json:"standby,omitempty"`    // measure the cost of standby records
	Recordings int  `json:"recordings,omitempty"` // record this many such rooms at once
	Viewers    int  `json:"viewers,omitempty"`    // broadcast the room to this many
	measure    func(context.Context, Bench, *Verdict) error
}

// The sources of the video packets' sizes and times.
const (
	Equal = "equal" // 6 packets of 1050 bytes, 30 times a second
	VP8   = "vp8"   // Chromium, simulcast
	AV1   = "av1"   // Chromium, scalable
)

// people returns the number of clients.
func (s Scenario) people() int {
	n := s.Senders + s.Receivers
	for _, m := range s.Meetings {
		n += m.Size
	}
	return n
}

// listeners returns how many receive one sender.
func (s Scenario) listeners() int { return s.people() - 1 }

// isMuted reports whether the client at an index is one of the muted senders.
func (s Scenario) isMuted(at int) bool { return s.Senders-s.Muted <= at && at < s.Senders }

// viewers returns how many receive one of several encodings of a sender.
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

// againstPion adds the goal of a third of plain pion's CPU. The limit keeps small regressions from adding up over releases.
func (s Scenario) againstPion(limit float64) Scenario {
	s.CPULimit, s.CPUGoal = limit, 1.0/3
	return s
}

const (
	maxOfPion    = 0.65
	maxOfPionAV1 = 0.8 // it has a quarter of the packets, so batches are smaller
)

// quick returns the scenarios of the short run.
func quick() []Scenario {
	return []Scenario{oneToMany(50, Equal).againstPion(maxOfPion), allToAll(10, Equal).againstPion(maxOfPion)}
}

// long returns the forwarding scenarios of the full run. It compares with pion on browser traffic.
func long() []Scenario {
	hundred := oneToMany(100, Equal)
	hundred.LatencyLimit = 0.5
	return []Scenario{
		oneToMany(20, Equal), oneToMany(50, Equal), hundred, allToAll(10, Equal),
		oneToMany(50, VP8).againstPion(maxOfPion), allToAll(10, VP8).againstPion(maxOfPion),
		{Name: "1-to-50-vp8-3-layers", Senders: 1, Receivers: 50, Encodings: 3, Trace: VP8, Nodes: 1},
		oneToMany(50, AV1).againstPion(maxOfPionAV1),
		{Name: "10-gallery-vp8", Senders: 10, Encodings: 3, Trace: VP8, Nodes: 1, Gallery: true},
		{Name: "audio-50-all-to-all", Senders: 50, AudioOnly: true, Nodes: 1, Without: Janus, Heavy: true, CPULimit: 1, CPUGoal: 2.0 / 3},
		{Name: "class-100-97-muted", Senders: 100, Muted: 97, Encodings: 3, Trace: VP8, Nodes: 1, Heavy: true},
		{Name: "1-to-50-relayed", Senders: 1, Receivers: 50, Encodings: 1, Trace: Equal, Nodes: 2},
		{Name: "1-to-1-relayed-vp8", Senders: 1, Receivers: 1, Encodings: 1, Trace: VP8, Nodes: 2},
		{Name: "6-to-1-relayed-vp8", Senders: 6, Receivers: 1, Encodings: 1, Trace: VP8, Nodes: 2},
	}
}

// Choose returns the named scenarios and client types of the short or the full run. Without names it returns the default ones.
func Choose(short bool, names []string) (scenarios []Scenario, loads []ClientType, err error) {
	all, clientTypes := append(long(), linkedSenderScenario(), standbyScenario(), recordingScenario(), broadcastScenario(400)), ClientTypes
	all = slices.Concat(meetingScenarios(), all, shardScenarios(), overloadScenarios())
	if short {
		all, clientTypes = quick(), nil
	}
	if len(names) == 0 {
		return all, clientTypes, nil
	}
	all = append(all, summaryScenarios()...)   // only by name, because their profiles take minutes
	all = append(all, broadcastScenario(1000)) // only by name, because it saturates two cores
	for _, name := range names {
		if name == "headline" {
			others := func(s Scenario) bool { return !inHeadline(s) }
			scenarios = append(scenarios, slices.DeleteFunc(slices.Clone(all), others)...)
			continue
		}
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

// Kinds returns the named servers, or the defaults of the short or the full run.
func Kinds(short bool, names []string) (kinds []Kind, err error) {
	all := []Kind{Node, Plain, Janus, Interceptors}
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
		kinds = all[:3]
	}
	return kinds, nil
}
