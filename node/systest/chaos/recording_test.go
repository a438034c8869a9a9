package chaos

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	nsJibri        = "http://jitsi.org/protocol/jibri"
	hiddenOccupant = "recorder-file"
	// maxLostPerOutage is how much shorter than the meeting a recording may get by one failure: the time in which no
	// participant has media at a recording node.
	maxLostPerOutage = 5 * time.Second
)

// TestRecordingChaos is the storm in a room that a rule records.
func TestRecordingChaos(t *testing.T) {
	tier.Sim(t)
	// Mixing audio takes real CPU time.
	playSeeds(t, seeds(2, 100), func(t *testing.T, seed uint64) excuses {
		return inWorld(t, seed, func(w *world) { playRecording(w, seed) }, "--record", "large")
	})
}

func playRecording(w *world, seed uint64) {
	began := time.Now()
	for range minClients + 1 {
		home := w.Machines[w.random.IntN(nodeCount)]
		if seed%2 == 0 { // the second recording node has no participant
			home = w.Machines[0]
		}
		c := w.newClient(home)
		c.intent.microphone, c.intent.camera = true, true
		w.running.Go(c.run)
	}
	w.actions = slices.DeleteFunc(slices.Clone(actions), func(a action) bool { return a.name == "invites somebody" || seed%2 == 0 && a.name == "resumes" })
	time.Sleep(3 * time.Second)
	w.noteFounders(seed%4 >= 2)

	faults := planFaults(rand.New(rand.NewPCG(seed, 1)))
	w.running.Go(func() { w.inflict(faults) })
	for end := time.Now().Add(stormTime); time.Now().Before(end); {
		w.act()
		time.Sleep(time.Duration(w.random.ExpFloat64() * float64(4*meanActionGap)))
	}
	<-w.faultsOver
	time.Sleep(calmTime)
	w.check()

	id := ""
	for _, c := range w.clients {
		if s := c.current(); s != nil {
			id = s.checkRecorded(id)
		}
	}
	lasted := time.Since(began)
	w.hangUpAll()
	time.Sleep(time.Until(w.ghostsUntil())) // a recording node stays in the room while somebody may still resume
	w.checkEmpty()
	for _, m := range w.Machines {
		if !m.Running() { // it may hold a part
			w.boot(m)
		}
	}
	time.Sleep(time.Minute)

	lost := 2 * time.Second // until the rule applies
	for _, f := range faults {
		lost += maxLostPerOutage
		if f.restart {
			lost += f.lasts + maxDrainTime
		}
	}
	w.checkStored(id, lasted, lost)
}

// recordingView is what a session was told of the recording.
type recordingView struct {
	id, status string
	hidden     bool // the hidden occupant is present
}

// update applies a presence, and reports whether it was about the recording.
func (v *recordingView) update(nick string, presence *stanza.Element) bool {
	if nick == hiddenOccupant {
		v.hidden = presence.Attr("type") == ""
		return true
	}
	status := presence.Child(nsJibri, "jibri-recording-status")
	if status != nil {
		v.id, v.status = status.Attr("session_id"), status.Attr("status")
	}
	return status != nil
}

func (s *session) recordingView() recordingView {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.recording
}

// checkRecorded returns the ID of the recording, which must be the given one unless that is empty.
func (s *session) checkRecorded(id string) string {
	v := s.recordingView()
	if v.status != "on" || !v.hidden || id != "" && v.id != id {
		s.errorf("knows %+v, want the recording %q on", v, id)
	}
	return v.id
}

type storedRecording struct {
	ID, State string
	Seconds   float64
}

func (w *world) recordings() []storedRecording {
	var answer struct{ Recordings []storedRecording }
	i := slices.IndexFunc(w.Machines, func(m *machine) bool { return m.Running() })
	if err := ask(w.Machines[i], "recordings", &answer); err != nil {
		w.errorf("list the recordings: %v", err)
	}
	return answer.Recordings
}

// videoFiles returns the WebM files in all stores and spools.
func (w *world) videoFiles() (paths []string) {
	for _, m := range w.Machines {
		err := filepath.WalkDir(m.Data, func(path string, _ os.DirEntry, err error) error {
			if strings.HasSuffix(path, ".webm") {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			w.errorf("read the data of %s: %v", m.Name, err)
		}
	}
	return paths
}

// checkStored wants one file and no spare. Only a restart of all nodes can make it a new meeting with a second file.
func (w *world) checkStored(id string, lasted, lost time.Duration) {
	all, files := w.recordings(), w.videoFiles()
	var length time.Duration
	for _, r := range all {
		length += time.Duration(r.Seconds * float64(time.Second))
		if r.State != "ready" {
			w.errorf("%s is %s", r.ID, r.State)
		}
	}
	w.logf("the meeting of %v has the recordings %v", lasted, all)
	switch {
	case !slices.ContainsFunc(all, func(r storedRecording) bool { return r.ID == id }), len(files) != len(all):
		w.errorf("the recording %s is stored as %v in %v", id, all, files)
	case len(all) > 1 && !w.restartedSince(w.began):
		w.errorf("one meeting has the recordings %v", all)
	case length < lasted-lost:
		w.errorf("%v of %v are recorded", length, lasted)
	}
}
