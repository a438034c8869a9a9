//go:build lab && long && linux

package clusterrules_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/roomtest"
)

var (
	roomKeys = []string{hostLink, streamKey, viewersLink}
	allLinks = []string{hostLink, streamKey, viewersLink, recordingLink, laterLink}
)

// startReleased starts two nodes of the last release, with accounts in the group that may moderate.
func startReleased(t *testing.T, accounts ...string) []*node {
	nodes := newLocalNodes(t, "eu", "us")
	for _, name := range accounts {
		nodes[0].addAccount(name, "staff")
	}
	nodes[0].configureHolders("  rooms: {enter: users, moderate: staff}\n")
	install(nodes, released, released)
	return nodes
}

// install restarts the nodes that do not run their program.
func install(nodes []*node, programs ...string) {
	nodes[0].t.Helper()
	nodes[0].t.Log("nodes:", programs)
	for i, n := range nodes {
		if n.program != programs[i] {
			n.replace(programs[i])
		}
	}
	awaitCluster(nodes...)
}

// laterStages follow the upgrade of the first node.
var laterStages = [][]string{{current, current}, {released, released}, {released, current}, {current, current}}

// retitle has a node write a room, in which the last release drops the fields that it does not know.
func (n *node) retitle(r roomtest.Room) {
	n.operator().Must("", "PATCH "+r.Route(), `{"title": "`+newRoom("title")+`"}`, nil)
}

// expect checks all links in a meeting at each node.
func (h *holder) expect(nodes []*node, ended []string) {
	t := nodes[0].t
	t.Helper()
	for _, n := range nodes {
		meeting := h.meet(n)
		for _, right := range allLinks {
			if !slices.Contains(ended, right) {
				h.await(right, true, nodes)
			} else if err := h.check(right, false, nodes); err != nil {
				t.Error(err)
			}
		}
		meeting.EndMeeting()
	}
}

func TestReleasedRightsStay(t *testing.T) {
	nodes := startReleased(t, ann)
	first := nodes[0]
	holders := []*holder{
		first.newHolder("account", byPassword(ann, password)),
		first.newHolder("token", byToken("app", "id", tom)),
		first.newHolder("token-without-id", byToken("app", "name", "Nora Example")),
	}
	doubtful := first.public().Store(holders[0].token, "doubtful", "7")
	for _, programs := range append([][]string{{released, released}, {current, released}}, laterStages...) {
		install(nodes, programs...)
		for _, h := range holders {
			nodes[1].retitle(h.room)
			h.expect(nodes, nil)
			h.await(oldSession, true, nodes)
			h.await(ownership, true, nodes)
		}
		for _, n := range nodes {
			n.requireAmbiguous(holders[0].token, doubtful)
		}
	}
}

// requireAmbiguous checks a co-host "7", who is a user of both applications. The last release admits both.
func (n *node) requireAmbiguous(owner string, r roomtest.Room) {
	for _, issuer := range []string{"app", "other"} {
		role := n.public().Show(byToken(issuer, "id", "7")(n), r).Role
		if (role != "") != (n.program == released) {
			n.t.Errorf("at %s, the user 7 of %s has the role %q", n.program, issuer, role)
		}
	}
	warning := n.public().Show(owner, r).Warning
	if n.program == current && !strings.Contains(warning, "token:other:7") {
		n.t.Errorf("the owner is told %q", warning)
	}
}

// ending is a way in which an upgraded node ends links, all but one of which the last release has made.
type ending struct {
	name  string // of the room and its owner
	logIn login
	ended []string
	end   func(*node, *holder)
	// step is what operate/upgrade.md demands, where the last release cannot know of the end.
	step func(*node, *holder)
}

var endings = []ending{
	{name: "removed", ended: allLinks, end: func(n *node, h *holder) {
		n.atoll("user", "remove", "removed", "--file", n.path("accounts"))
		h.await(oldSession, false, []*node{n})
	}},
	{name: "succeeded", logIn: byToken("app", "id", tom), ended: allLinks, end: func(n *node, _ *holder) {
		n.atoll("user", "remove", "token:app:tom", "--successor", sue, "--admin", n.admin)
	}},
	{name: "replaced", ended: allLinks, end: replaceOwner},
	{name: "revoked", ended: allLinks, end: revokeLinks},
	{name: "reseeded", ended: roomKeys, end: func(n *node, h *holder) {
		n.atoll("rooms", "revoke", h.room.ID, "all")
	}},
	{name: "demoted", ended: allLinks, step: revokeLinks, end: func(n *node, h *holder) {
		n.addAccount("demoted", "pupils")
		h.await(oldSession, false, []*node{n})
	}},
}

func replaceOwner(n *node, h *holder) {
	n.atoll("rooms", "change", h.room.ID, "--owner", "account:sue")
}

func revokeLinks(n *node, h *holder) {
	n.atoll("rooms", "revoke", h.room.ID, "host", "viewer", "stream")
	n.public().Must(apiKey, "POST owned-recordings/"+h.recording+"/links", `{"revoke_others": true}`, nil)
}

func TestEndedLinksStayEnded(t *testing.T) {
	t.Run("the release sees the end", func(t *testing.T) { endLinks(t, false) })
	t.Run("the release writes before it learns of the end", func(t *testing.T) { endLinks(t, true) })
}

func endLinks(t *testing.T, isApart bool) {
	nodes := startReleased(t, "removed", "replaced", "revoked", "reseeded", "demoted")
	upgraded, old := nodes[0], nodes[1]
	holders := map[string]*holder{}
	for _, e := range endings {
		if e.logIn == nil {
			e.logIn = byPassword(e.name, password)
		}
		holders[e.name] = upgraded.newHolder(e.name, e.logIn)
	}
	each := func(do func(ending, *holder)) {
		for _, e := range endings {
			do(e, holders[e.name])
		}
		time.Sleep(withdrawalTime)
	}
	retitle := func(_ ending, h *holder) { old.retitle(h.room) }
	expect := func(e ending, h *holder) { h.expect(nodes, e.ended) }

	install(nodes, current, released)
	each(func(_ ending, h *holder) {
		h.laterLink = upgraded.public().Share(h.token, h.recording)
		h.expect(nodes, nil)
	})
	if isApart {
		old.signal(syscall.SIGTERM)
	}
	each(func(e ending, h *holder) { e.end(upgraded, h) })
	if isApart {
		upgraded.signal(syscall.SIGTERM)
		old.start()
		each(retitle)
		upgraded.start()
		awaitCluster(nodes...)
		// The release's later edit has undone the change of owner. The upgrade page says to repeat it.
		holders["replaced"].await(laterLink, true, nodes[:1])
		replaceOwner(upgraded, holders["replaced"])
		time.Sleep(withdrawalTime)
	}
	each(retitle)
	each(func(e ending, h *holder) {
		if e.step != nil {
			h.requireEnded(nodes[:1], hostLink, recordingLink)
			h.await(hostLink, true, nodes[1:])
			h.await(recordingLink, true, nodes[1:])
			e.step(upgraded, h)
		}
	})
	each(expect)
	upgraded.addAccount("removed", "staff")
	old.awaitAccount("removed", true)
	holders["removed"].await(newLogin, true, nodes)
	for _, programs := range laterStages {
		install(nodes, programs...)
		each(retitle)
		each(expect)
		for _, name := range []string{"removed", "succeeded", "replaced"} {
			holders[name].requireEnded(nodes, ownership)
		}
	}
}
