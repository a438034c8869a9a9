package chaos

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	checkWindow = 2 * time.Second
	// minPlayed is nine tenths of a window's audio packets; video has half as many.
	minPlayed = int(checkWindow/mediaInterval) * 9 / 10
)

// check compares what every client has with what all of them want.
func (w *world) check() {
	w.logf("== check")
	ghosts := w.ghostCount()
	text := fmt.Sprint("calm at ", time.Now().UnixNano())
	sessions := map[string][]*session{} // by room
	for _, c := range w.clients {
		s := c.current()
		if s == nil {
			w.errorf("%s is in no room", c.name)
			return
		}
		sessions[c.room] = append(sessions[c.room], s)
		s.takeWindow()
		c.say(text)
		c.change(func(i *intent) { i.nackUntil = time.Now().Add(checkWindow / 2) })
	}
	time.Sleep(checkWindow * 3 / 4)
	undecrypted := map[*session]int64{} // from here on: retransmitted audio counts as a replay
	for _, s := range slices.Concat(slices.Collect(maps.Values(sessions))...) {
		undecrypted[s] = s.undecrypted()
	}
	time.Sleep(checkWindow / 4)
	for _, all := range sessions {
		checkModerator(all)
		for _, s := range all {
			others := slices.DeleteFunc(slices.Clone(all), func(other *session) bool { return other == s })
			s.checkRoster(all)
			s.checkChat(all, text)
			if n := s.undecrypted() - undecrypted[s]; n > 0 {
				s.errorf("cannot decrypt %d packets", n)
			}
			s.checkMedia(others, ghosts)
		}
	}
	w.checkRights()
	for _, m := range w.Machines {
		if m.Running() && w.T.Failed() {
			rooms, err := roomsAt(m)
			w.logf("%s has %s (%v)", m.Name, rooms, err)
		}
	}
}

func (s *session) errorf(format string, args ...any) {
	s.c.w.T.Helper()
	s.c.w.errorf("%s %s "+format, append([]any{s.c.name, s.Endpoint()}, args...)...)
}

func (s *session) undecrypted() int64 {
	if transport := s.Transport(); transport != nil {
		return transport.DecryptFailures()
	}
	return 0
}

// checkOneSender checks that the session never had two owners for longer than a round trip.
func (s *session) checkOneSender() {
	if o := s.downlink.LongestOverlap(); o.Length > s.c.w.roundTrip {
		s.errorf("gets packets from both of %v for %v, from %.3f on", o.Nodes, o.Length, o.Began.Sub(s.c.w.began).Seconds())
	}
}

func (s *session) checkRoster(all []*session) {
	listed, presences := s.State().Occupants, s.presences()
	delete(listed, "focus")
	delete(listed, hiddenOccupant)
	for _, other := range all {
		endpoint := other.Endpoint()
		if _, ok := listed[endpoint]; !ok {
			s.errorf("does not list %s %s", other.c.name, endpoint)
		} else if got, want := presences[endpoint], other.c.wants().sourceInfo(endpoint); got != want {
			s.errorf("has the presence %s of %s, want %s", got, other.c.name, want)
		}
		delete(listed, endpoint)
	}
	for endpoint := range listed {
		if !s.c.w.isGhost(endpoint) {
			s.errorf("lists %s, who has left", endpoint)
		}
	}
}

func (s *session) checkChat(all []*session, text string) {
	got := map[participant.Chat]int{}
	for _, chat := range s.State().Chats {
		got[chat]++
	}
	for _, other := range all {
		if n := got[participant.Chat{From: other.Endpoint(), Body: text}]; n != 1 {
			s.errorf("has the message of %s %d times", other.c.name, n)
		}
	}
}

func (s *session) checkMedia(others []*session, ghosts int) {
	got, view, slots := s.takeWindow(), s.c.wants().view, s.State().Maps
	playing := map[string]track{}
	for ssrc, t := range got.tracks {
		if time.Since(t.lastArrival) > checkWindow {
			continue
		}
		told := slots[ssrc].Source
		if s.c.plain {
			told = got.announced[ssrc]
		}
		if told != t.source {
			s.errorf("gets %s on the SSRC of %q", t.source, told)
		}
		playing[t.source] = t
	}

	wanted := map[string]int{} // heights by source
	for _, other := range others {
		sends, endpoint := other.c.wants(), other.Endpoint()
		if t := playing[endpoint+"-a0"]; sends.microphone && t.played < minPlayed {
			s.errorf("gets %d audio packets of %s", t.played, other.c.name)
		}
		if h := view.heightOf(endpoint + "-v0"); sends.camera && h > 0 {
			wanted[endpoint+"-v0"] = h
		}
		if sends.screen && view.heightOf(endpoint+"-v1") > 0 {
			wanted[endpoint+"-v1"] = 720 // its only encoding
		}
	}
	videos := s.checkVideos(playing, wanted, view, ghosts)
	if videos > 0 && got.retransmissions == 0 {
		s.errorf("gets no retransmission")
	}
}

// checkVideos returns how many videos arrive. Which ones fill last-N is the node's choice, but for the one on stage.
func (s *session) checkVideos(playing map[string]track, wanted map[string]int, view view, ghosts int) (videos int) {
	for source, t := range playing {
		if !t.video {
			continue
		}
		videos++
		// Last-N follows the speakers, so a video may begin or end within the window.
		whole := t.played >= minPlayed/2 || view.lastN >= 0 && source != view.onStage
		if t.height != wanted[source] || !t.decodable || !whole {
			s.errorf("plays %d frames of %s in %dp (decodable: %v), wants %dp", t.played, source, t.height, t.decodable, wanted[source])
		}
	}
	want, places := len(wanted), len(wanted)
	if view.lastN >= 0 {
		want, places = min(want, view.lastN), view.lastN-2*ghosts // a ghost keeps the places of its camera and its screen
	}
	if videos > want || videos < min(want, places) {
		s.errorf("gets %d videos, wants %d of %v with %+v", videos, want, wanted, view)
	}
	if _, ok := playing[view.onStage]; !ok && wanted[view.onStage] > 0 && view.lastN != 0 {
		s.errorf("does not get %s, which is on stage", view.onStage)
	}
	return videos
}

func (w *world) hangUpAll() {
	for _, c := range w.clients {
		c.hangUp()
	}
	w.running.Wait()
}

// checkEmpty lets everybody leave. Then no node holds a room.
func (w *world) checkEmpty() {
	if w.T.Failed() {
		return
	}
	w.hangUpAll()
	time.Sleep(5 * time.Second)
	deadline := time.Now()
	if w.hosted != nil { // guests who dropped their sockets wait until the room has been empty for a while
		deadline = deadline.Add(max(time.Until(w.ghostsUntil()), 0) + calmTime)
	}
	for _, m := range w.Machines {
		if !m.Running() {
			continue
		}
		rooms, err := roomsAt(m)
		for ; len(rooms) > 0 && time.Now().Before(deadline); rooms, err = roomsAt(m) {
			time.Sleep(2 * time.Second)
		}
		if err != nil || len(rooms) > 0 {
			w.errorf("%s holds %s after everybody has left (%v)", m.Name, rooms, err)
		}
	}
}

// ask reads a resource of the admin API.
func ask(m *machine, resource string, answer any) error {
	_, body, err := testcluster.Fetch(m.Host, http.MethodGet, m.AdminURL("/api/v1/"+resource), "")
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(body), answer); err != nil {
		return fmt.Errorf("read %s: %w", resource, err)
	}
	return nil
}

func roomsAt(m *machine) ([]json.RawMessage, error) {
	var answer struct{ Rooms []json.RawMessage }
	if err := ask(m, "rooms", &answer); err != nil {
		return nil, err
	}
	for i, room := range answer.Rooms {
		var oneLine bytes.Buffer
		if json.Compact(&oneLine, room) == nil {
			answer.Rooms[i] = oneLine.Bytes()
		}
	}
	return answer.Rooms, nil
}
