package lectures

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// maxLost allows for the first and the last packets of a tone, and for the cuts of a join.
const maxLost = 200 * time.Millisecond

// fault separates the lecturer's node, which is the first, from the others.
type fault struct {
	nodes, rooms int
	lasts        time.Duration
	begin        func(w *cluster)
	questions    bool // somebody speaks on the other side
}

func partition(w *cluster) {
	for _, other := range w.Machines[1:] {
		w.Network.Partition([]simnet.Site{w.Machines[0].Host}, []simnet.Site{other.Host})
	}
}

func cutOneWay(w *cluster) { w.Network.Cut(w.Machines[0].Host, w.Machines[1].Host) }

// cutMedia lets heartbeats pass, which are smaller than audio.
func cutMedia(w *cluster) {
	w.Network.SetLink(w.Machines[0].Host, w.Machines[1].Host, simnet.Link{Delay: delay, MTU: 150})
}

// play holds lectures with a listener at each node. The nodes take turns as the sequencer.
func (f fault) play(t *testing.T) {
	inCluster(t, f.nodes, func(t *testing.T, w *cluster) {
		var hosts, lecturers, askers []*person
		for i := range f.rooms {
			room := fmt.Sprint("hall", i)
			hosts = append(hosts, w.join((i+1)%f.nodes, room))
			for at := range f.nodes {
				if p := w.join(at, room); at == 0 {
					lecturers = append(lecturers, p)
				} else if at == 1 && f.questions {
					askers = append(askers, p)
				}
			}
		}
		say := func(people []*person, tone int32) {
			for _, p := range people {
				p.tone.Store(tone)
			}
		}
		say(lecturers, aside) // a sound check
		time.Sleep(3 * time.Second)
		for _, host := range hosts {
			host.ask("start")
		}
		time.Sleep(time.Second)
		began := time.Now()
		say(lecturers, lecture)
		time.Sleep(4 * time.Second)
		f.begin(w)
		say(askers, question)
		time.Sleep(f.lasts)
		say(askers, silent)
		w.Network.Heal()
		w.Network.SetLink(w.Machines[0].Host, w.Machines[1].Host, simnet.Link{Delay: delay})
		time.Sleep(10 * time.Second)
		say(lecturers, silent)
		spoken := time.Since(began)
		time.Sleep(time.Second)
		w.leave()
		time.Sleep(2 * time.Minute)

		list, whole, doubled := w.list(1), 0, 0
		for _, r := range list {
			files := w.listen(1, r)
			if files[0][lecture] >= spoken-maxLost {
				whole++
			} else {
				t.Errorf("%s: of a lecture of %v, the files have %v", r.Room, spoken, files)
			}
			if f.questions && !slices.ContainsFunc(files, func(a audio) bool { return a[question] >= f.lasts-time.Second }) {
				t.Errorf("%s: of questions of %v, the files have %v", r.Room, f.lasts, files)
			}
			if len(files) > 1 {
				doubled++
			}
			if len(files) > 2 || len(files) > 1 && !f.questions {
				t.Errorf("%s: more files are kept than needed: %v", r.Room, files)
			}
		}
		if t.Logf("%d of %d rooms have the whole lecture, %d have a second copy", whole, f.rooms, doubled); len(list) != f.rooms {
			t.Errorf("%d rooms have the recordings %v", f.rooms, list)
		}
	})
}

func TestPartitionLosesNoLecture(t *testing.T) {
	tier.Sim(t)
	f := fault{nodes: 2, rooms: 2, lasts: 20 * time.Second, begin: partition}
	if tier.Long() {
		f.rooms = 50
	}
	f.play(t)
}

func TestOtherCutsLoseNothing(t *testing.T) {
	tier.Sim(t)
	for name, f := range map[string]fault{
		"speakers on both sides": {nodes: 2, lasts: 8 * time.Second, begin: partition, questions: true},
		"a short cut":            {nodes: 2, lasts: 1500 * time.Millisecond, begin: partition},
		"one way":                {nodes: 2, lasts: 8 * time.Second, begin: cutOneWay},
		"only heartbeats":        {nodes: 2, lasts: 20 * time.Second, begin: cutMedia},
		"three nodes":            {nodes: 3, lasts: 20 * time.Second, begin: partition},
		"three nodes, questions": {nodes: 3, lasts: 20 * time.Second, begin: partition, questions: true},
	} {
		if f.rooms = 1; tier.Long() {
			f.rooms = f.nodes
		} else if f.lasts >= 20*time.Second {
			continue
		}
		t.Run(name, f.play)
	}
}
