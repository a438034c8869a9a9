package chaos

import (
	"fmt"
	"slices"
	"time"
)

const (
	meanActionGap          = 100 * time.Millisecond
	minClients, maxClients = 3, 8
)

// action is something that a person or their network does. It draws the same random numbers whatever state the cluster is in.
type action struct {
	name   string
	weight int
	do     func(w *world, c *client)
}

// sourceActions begin or end what others receive.
var sourceActions = []action{
	{"hangs up", 2, (*world).leave},
	{"toggles the microphone", 4, func(_ *world, c *client) { c.change(func(i *intent) { i.microphone = !i.microphone }) }},
	{"toggles the camera", 4, func(_ *world, c *client) { c.change(func(i *intent) { i.camera = !i.camera }) }},
	{"toggles the screen", 4, func(_ *world, c *client) { c.change(func(i *intent) { i.screen = !i.screen }) }},
}

var actions = slices.Concat(sourceActions, []action{
	{"invites somebody", 3, func(w *world, _ *client) { w.join() }},
	{"changes constraints", 12, (*world).look},
	{"pins one video after the other", 4, (*world).browse},
	{"sends NACKs", 8, func(_ *world, c *client) { c.change(func(i *intent) { i.nackUntil = time.Now().Add(5 * time.Second) }) }},
	{"chats", 2, func(_ *world, c *client) { c.say(fmt.Sprint("at ", time.Now().UnixNano())) }},
	{"reloads", 1, func(_ *world, c *client) { c.change(func(i *intent) { i.reload = true }) }},
	{"resumes", 2, (*world).resumeAnywhere},
})

func (w *world) act() {
	c, choice := w.clients[w.random.IntN(len(w.clients))], w.actions
	if w.next != nil {
		c, choice, w.next = w.next, sourceActions, nil
	}
	total := 0
	for _, a := range choice {
		total += a.weight
	}
	draw := w.random.IntN(total)
	for _, a := range choice {
		draw -= a.weight
		if draw < 0 {
			a.do(w, c)
			i := c.wants()
			c.logf("%s: microphone %v, camera %v, screen %v, %+v", a.name, i.microphone, i.camera, i.screen, i.view)
			return
		}
	}
}

// join starts a client. One in five goes to a second room, which not every node holds, and one in five lacks SSRC rewriting.
func (w *world) join() {
	if len(w.clients) == maxClients {
		return
	}
	c := w.newClient(w.Machines[w.random.IntN(nodeCount)])
	c.plain = w.random.IntN(5) == 0
	c.intent.microphone, c.intent.camera = w.random.IntN(4) > 0, w.random.IntN(4) > 0
	if w.random.IntN(5) == 0 && w.joined > 1 {
		c.room = "small"
	}
	w.running.Go(c.run)
}

func (w *world) newClient(home *machine) *client {
	w.joined++
	c := &client{
		w: w, name: fmt.Sprint("c", w.joined), room: "large", host: w.Network.Host(fmt.Sprintf("127.0.2.%d", w.joined)),
		firefox: w.joined%3 == 0, home: socket(home), intent: intent{view: view{lastN: -1, height: 180}},
	}
	w.clients = append(w.clients, c)
	return c
}

func (w *world) leave(c *client) {
	if len(w.clients) > minClients && c != w.founding.witness {
		w.clients = slices.DeleteFunc(w.clients, func(other *client) bool { return other == c })
		c.hangUp()
	}
}

// view is what a receiver asks for.
type view struct {
	lastN   int
	height  int
	onStage string // a source that is wanted first and in 720p, "" for none
}

func (w *world) look(c *client) {
	v := view{lastN: w.random.IntN(4) - 1, height: []int{0, 180, 180, 360, 720}[w.random.IntN(5)]}
	if other, kind := w.clients[w.random.IntN(len(w.clients))], w.random.IntN(3); kind < 2 {
		v.onStage = fmt.Sprintf("%s-v%d", other.endpoint(), kind)
	}
	c.change(func(i *intent) { i.view = v })
}

// browse shows one video at a time, as a phone does. The owner of the last one acts next: faults hide where two changes cross.
func (w *world) browse(c *client) {
	for range 2 {
		w.next = w.clients[w.random.IntN(len(w.clients))]
		source := w.next.endpoint() + map[bool]string{false: "-v0", true: "-v1"}[w.next.wants().screen]
		c.change(func(i *intent) { i.view = view{lastN: 1, onStage: source} })
		time.Sleep(500 * time.Millisecond)
	}
}

func (v view) message() map[string]any {
	stage, constraints := []string{}, map[string]any{}
	if len(v.onStage) > len("-v0") { // else that participant was not in a room
		stage, constraints[v.onStage] = append(stage, v.onStage), map[string]any{"maxHeight": 720}
	}
	return map[string]any{
		"colibriClass": "ReceiverVideoConstraints", "lastN": v.lastN, "onStageSources": stage,
		"defaultConstraints": map[string]any{"maxHeight": v.height}, "constraints": constraints,
	}
}

func (v view) heightOf(source string) int {
	if source == v.onStage {
		return 720
	}
	return v.height
}
