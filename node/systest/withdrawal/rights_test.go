package withdrawal

import (
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/siptest"
)

// right is a column of the table.
type right struct {
	name string
	try  func(*world) uses
}

// uses says which uses of a right have worked. They must agree.
type uses map[string]bool

var personal = [...]right{
	{"playback", func(w *world) uses { return uses{"video": w.there.Plays(w.pass)} }},
	{"owner", func(w *world) uses {
		ann := w.annAgain()
		u := w.inMeetings(func(r *room) bool { return w.there.Hosts(ann, r.Name, "") })
		u["API"] = w.there.Show(ann, w.later.Room).Role != ""
		return u
	}},
	{"co-host", func(w *world) uses {
		ann := w.annAgain()
		return uses{"meeting": w.there.Hosts(ann, w.bobs.Name, ""), "API": w.there.Show(ann, w.bobs.Room).Role != ""}
	}},
	{"recordings", func(w *world) uses { return uses{"API": w.hasRecording(w.annAgain())} }},
	{"session or token", func(w *world) uses {
		return uses{"API": w.there.Accepts(w.ann), "meeting": w.there.Hosts(w.ann, "free", "")}
	}},
	{"open connection", func(w *world) uses {
		c := w.idle[0]
		w.idle = w.idle[1:]
		defer c.Leave()
		return uses{"join": c.Join("free", "").Moderates()}
	}},
	{"hosting now", func(w *world) uses { return uses{"moderates": w.seat.Moderates()} }},
	{"API key", func(w *world) uses { return uses{"API": w.there.Show(apiKey, w.bobs.Room).Role != ""} }},
}

var links = [...]right{
	{"host link", func(w *world) uses {
		u := w.inMeetings(func(r *room) bool { return w.there.Hosts(w.cy, r.Name, r.Keys.Host) })
		u["API"] = w.there.Show(w.later.Keys.Host, w.later.Room).Role != ""
		u["recording"] = w.hasRecording(w.running.Keys.Host)
		return u
	}},
	{"stream key", inMeetings(func(r *room) bool { return r.there.Streams(r.Room) })},
	{"viewers' link", inMeetings(func(r *room) bool { return r.there.Watches(r.cy, r.Room) })},
	{"keys seen as co-host", func(w *world) uses {
		return uses{"WHIP": w.there.Streams(w.bobs.Room), "WHEP": w.there.Watches(w.cy, w.bobs.Room)}
	}},
	{"recording link", func(w *world) uses { return uses{"video": w.there.Plays(w.link)} }},
	{"captioner's URL", func(w *world) uses { return uses{"post": w.there.Captions(w.running.Room, w.captioner())} }},
	{"link for guests", inMeetings(func(r *room) bool { return r.there.Knocks(r.guestLink) })},
	{"PIN", inMeetings((*room).callerKnocks)},
}

func inMeetings(try func(*room) bool) func(*world) uses {
	return func(w *world) uses { return w.inMeetings(try) }
}

func (w *world) inMeetings(try func(*room) bool) uses {
	var running, later bool
	var both sync.WaitGroup
	both.Go(func() { running = try(w.running) })
	both.Go(func() { later = try(w.later) })
	both.Wait()
	return uses{"running meeting": running, "later meeting": later}
}

func (w *world) hasRecording(bearer string) bool {
	r := w.there.Recording(bearer, w.recording)
	return r.Token != "" && w.there.Plays(r.Token)
}

func (r *room) callerKnocks() bool {
	seen := len(r.host.Transcript())
	call := r.trunk.Dial(siptest.Invite{})
	call.Press(r.DialIn.PIN + "#")
	time.Sleep(time.Second)
	call.HangUp()
	time.Sleep(time.Second / 10)
	return strings.Contains(r.host.Transcript()[seen:], "@caller.localhost")
}
