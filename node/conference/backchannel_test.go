package conference

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// textViewer is a viewer with only a channel for text.
type textViewer struct {
	*broadcast.Admission
	outgoing chan string

	mu     sync.Mutex
	latest map[string]string // by type
}

func (v *textViewer) Read(message []byte) (int, error) {
	select {
	case text := <-v.outgoing:
		return copy(message, text), nil
	case <-v.Revoked().Done():
		return 0, io.EOF
	}
}

func (v *textViewer) Write(_ context.Context, message []byte) error {
	_, rest, _ := strings.Cut(string(message), `"type":"`)
	kind, _, _ := strings.Cut(rest, `"`)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.latest[kind] = string(message)
	return nil
}

func (v *textViewer) last(kind string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.latest[kind]
}

func (v *textViewer) want(t *testing.T, kind, part string) {
	t.Helper()
	if got := v.last(kind); !strings.Contains(got, part) {
		t.Errorf("the viewer's last %q is %s, want %s in it", kind, got, part)
	}
}

func (v *textViewer) vote(choices, at int) {
	v.outgoing <- fmt.Sprintf(`{"type":"vote","poll":"p","choices":%d,"at":%d}`, choices, at)
}

func (v *textViewer) ask(ref, text string) {
	v.outgoing <- fmt.Sprintf(`{"type":"ask","ref":%q,"name":"Vera","text":%q}`, ref, text)
}

func (v *textViewer) mine() (m struct {
	Questions []struct{ ID, State string }
	Grant     string
},
) {
	_ = json.Unmarshal([]byte(v.last("mine")), &m)
	return m
}

func (r *rig) textViewer(number int, secret string) *textViewer {
	r.t.Helper()
	a, err := r.viewers.Watch(r.t.Context(), testRoom, broadcast.Viewer{Secret: secret})
	if err != nil {
		r.t.Fatal(err)
	}
	v := &textViewer{Admission: a, outgoing: make(chan string, 64), latest: map[string]string{}}
	v.outgoing <- fmt.Sprintf(`{"type":"hello","token":"%032d"}`, number)
	go a.ServeChannel(v)
	return v
}

func (c *client) tellComponent(name, request string) {
	c.send(`<message to="` + name + `.example.org" xmlns="jabber:client"><json-message xmlns="http://jitsi.org/jitmeet">` + request + `</json-message></message>`)
	wait(2 * time.Second)
}

func (c *client) moderateQuestion(command, id string) {
	c.tellComponent("viewers", `{"command":"`+command+`","id":"`+id+`"}`)
}

// pollViewers opens a poll. Its options are members of the request, and may replace the command.
func (c *client) pollViewers(options string) {
	c.tellComponent("polls", `{"command":"new-poll","pollId":"p","question":"Tea?","answers":[{"name":"Yes"},{"name":"No"}],"singleAnswer":true`+options+`}`)
	c.moderateQuestion("open-poll", "p")
}

// viewersNotices returns the JSON that the component has sent.
func (c *client) viewersNotices() (all []string) {
	c.count(func(st *stanza.Element) bool {
		if e := st.Child("*", "json-message"); e != nil && st.Attr("from") == "viewers.example.org" {
			all = append(all, e.Text)
		}
		return false
	})
	return all
}

func (c *client) wantViewersNotice(t *testing.T, part string) {
	t.Helper()
	if all := c.viewersNotices(); len(all) == 0 || !strings.Contains(all[len(all)-1], part) {
		t.Errorf("the notices are %.600q, want %s in the last", all[max(0, len(all)-1):], part)
	}
}

func (r *rig) viewerBatches() int64 {
	r.rooms.mu.Lock()
	defer r.rooms.mu.Unlock()
	return part.Find[*backchannel.Relay](&r.rooms.rooms[testRoom].Room).Batches()
}

func TestThousandVotesCostOneMessagePerNode(t *testing.T) {
	tier.Sim(t)
	const nodes = 4
	inCluster(t, 1, nodes, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		host.pollViewers("")
		viewers := make([]*textViewer, 1000)
		for i := range viewers {
			viewers[i] = c.nodes[i%nodes].textViewer(i, "")
		}
		wait(time.Second)
		told := len(host.viewersNotices())

		// A loop that is held up takes nothing from its mailbox, so every message to it would be there.
		var held []*Conference
		release := make(chan struct{})
		for _, n := range c.nodes {
			n.rooms.postToRoom(testRoom, func(*Conference, time.Time) { <-release })
			held = append(held, n.rooms.rooms[testRoom])
		}
		wait(0)
		for i, v := range viewers {
			v.vote(1<<(i%5/4), 1)
		}
		wait(0)
		for i, room := range held {
			if queued := len(room.loop.queue.Take(nil)); queued > 0 {
				t.Errorf("the votes have put %d messages into the mailbox of node %d", queued, i)
			}
		}
		viewers[0].want(t, "voted", `"choices":1`)
		close(release)

		wait(12 * time.Second) // repairs would come in this time
		for i, n := range c.nodes {
			if got := n.viewerBatches(); got != nodes {
				t.Errorf("the loop of node %d has handled %d messages with votes, want one of each of %d nodes", i, got, nodes)
			}
		}
		if got := len(host.viewersNotices()) - told; got != 1 {
			t.Errorf("the host got %d notices", got)
		}
		host.wantViewersNotice(t, `{"counts":[800,200],"pollId":"p","voters":1000}`)
		viewers[999].want(t, "poll", `"viewers":{"counts":[800,200],"voters":1000}`)
	})
}

func TestViewersVotesOutliveNodes(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 4, func(t *testing.T, c *cluster) {
		host, guest := c.at(0), c.at(1)
		host.commandBroadcast("start")
		host.pollViewers("")
		guest.tellComponent("polls", `{"command":"answer-poll","pollId":"p","answers":[false,true]}`)
		mover, leaver, cheat := c.nodes[2].textViewer(1, ""), c.nodes[2].textViewer(2, ""), c.nodes[2].textViewer(3, "")
		wait(time.Second)
		mover.vote(1, 10)
		leaver.vote(1, 10)
		cheat.vote(3, 10)
		wait(0)
		leaver.Release()
		wait(3 * time.Second)
		cheat.want(t, "refused", `"code":"invalid"`)
		mover.want(t, "poll", `"participants":{"counts":[0,1],"voters":1}`)
		guest.wantViewersNotice(t, `"counts":[2,0]`)

		c.kill(c.nodes[2])
		mover = c.nodes[3].textViewer(1, "")
		wait(time.Second)
		mover.vote(1, 10)
		wait(3 * time.Second)
		mover.want(t, "poll", `"viewers":{"counts":[2,0],"voters":2}`)

		// The new node has been given the ballots, and the sequencer dies too.
		wait(10 * time.Second)
		c.kill(c.nodes[0])
		mover.vote(2, 11)
		mover.vote(1, 9)
		wait(15 * time.Second)
		mover.want(t, "voted", `"choices":2`)
		guest.wantViewersNotice(t, `{"counts":[1,1],"pollId":"p","voters":2}`)
		again := c.nodes[3].textViewer(2, "")
		wait(time.Second)
		again.want(t, "voted", `"choices":1`)
	})
}

func TestClosedPollKeepsTheVotesThatWereAccepted(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		host.pollViewers("")
		v := c.nodes[1].textViewer(1, "")
		wait(time.Second)
		v.vote(1, 1)
		host.tellComponent("polls", `{"command":"close-poll","pollId":"p"}`)
		v.vote(2, 2)
		wait(10 * time.Second)
		v.want(t, "refused", `"code":"closed"`)
		host.wantViewersNotice(t, `"counts":[1,0]`)
		host.tellComponent("polls", `{"command":"remove-poll","pollId":"p"}`)
		v.want(t, "index", `"polls":[]`)
	})
}

// lossyMesh drops viewers' input while isDown is set.
type lossyMesh struct {
	Mesh
	isDown *atomic.Bool
}

func (m lossyMesh) Send(to identity.Name, f wire.Frame) bool {
	_, isInput := f.(wire.ViewerInput)
	return isInput && m.isDown.Load() || m.Mesh.Send(to, f)
}

func TestMissedBallotsCountWhenThePollCloses(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var isDown atomic.Bool
		c.nodes[1].rooms.cfg.Mesh = lossyMesh{c.nodes[1].rooms.cfg.Mesh, &isDown}
		host := c.at(0)
		host.commandBroadcast("start")
		host.pollViewers("")
		v := c.nodes[1].textViewer(1, "")
		wait(time.Second)
		isDown.Store(true)
		v.vote(1, 1)
		wait(time.Second)
		isDown.Store(false)
		host.wantViewersNotice(t, `"counts":[0,0]`)
		host.tellComponent("polls", `{"command":"close-poll","pollId":"p"}`)
		host.wantViewersNotice(t, `"counts":[1,0]`)
	})
}

func TestOnlyModeratorsOpenPollsToViewers(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		host, guest := c.at(0), c.at(0)
		host.commandBroadcast("start")
		v := c.nodes[0].textViewer(1, "")
		guest.pollViewers("")
		v.want(t, "index", `"polls":[]`)
		host.moderateQuestion("open-poll", "p")
		v.want(t, "index", `"polls":["p"]`)
	})
}

func TestHiddenResultsAreHiddenFromViewersAndOfViewers(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		host.pollViewers(`,"command":"new-private-poll","hidden":true`)
		v := c.nodes[1].textViewer(1, "")
		host.tellComponent("polls", `{"command":"answer-private-poll","pollId":"p","answers":[true,false]}`)
		v.vote(2, 1)
		wait(3 * time.Second)
		v.want(t, "poll", `"answers":["Yes","No"]`)
		v.want(t, "poll", `"viewers":{"voters":1}`)
		if late := c.at(1); strings.Contains(v.last("poll"), "counts") || host.wasTold("counts") || late.wasTold("counts") {
			t.Error("the counts of a hidden poll were sent")
		}
		host.tellComponent("polls", `{"command":"close-poll","pollId":"p"}`)
		v.want(t, "poll", `"participants":{"counts":[1,0],"voters":1}`)
		host.wantViewersNotice(t, `"counts":[0,1]`)
	})
}

func TestQuestionsAreModerated(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		host, guest := c.at(0), c.at(1)
		host.commandBroadcast("start")
		asker, other := c.nodes[2].textViewer(1, ""), c.nodes[1].textViewer(2, "")
		asker.ask("a", "Why <b>tea</b>?")
		wait(2 * time.Second)
		host.wantViewersNotice(t, `"text":"Why <b>tea</b>?"`)

		c.kill(c.nodes[2])
		asker = c.nodes[1].textViewer(1, "")
		asker.ask("a", "Why <b>tea</b>?")
		wait(2 * time.Second)
		mine := asker.mine().Questions
		if len(mine) != 1 || mine[0].State != "pending" {
			t.Fatalf("after its node's death the asker has %+v", mine)
		}
		id := mine[0].ID
		guest.moderateQuestion("publish", id)
		host.moderateQuestion("answered", id)
		if late := c.at(1); guest.wasTold("tea") || late.wasTold("tea") || other.last("question") != "" || len(other.mine().Questions) > 0 {
			t.Error("somebody who does not moderate got an unpublished question")
		}

		host.moderateQuestion("publish", id)
		other.want(t, "question", "tea")
		guest.wantViewersNotice(t, "tea")
		c.at(1).wantViewersNotice(t, "tea")
		host.moderateQuestion("dismiss", id)
		other.want(t, "index", `"questions":[]`)
		guest.wantViewersNotice(t, `"removed":["`+id)
		asker.want(t, "mine", `"state":"dismissed"`)

		asker.ask("long", strings.Repeat("ü", questions.MaxLength+1))
		wait(time.Second)
		asker.want(t, "refused", `"code":"too-long"`)
		host.moderateQuestion("questions-off", "")
		asker.ask("b", "And now?")
		wait(time.Second)
		asker.want(t, "index", `"asking":false`)
		asker.want(t, "refused", `"code":"off"`)
		for range 30 {
			asker.outgoing <- `{"type":"from-a-later-release"}`
		}
		wait(time.Second)
		asker.want(t, "refused", `"code":"too-fast"`)
		asker.Release()
		wait(time.Second)
	})
}

func TestFloodOfQuestionsIsBoundedAndEachIsAnswered(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		viewers := make([]*textViewer, 300)
		for i := range viewers {
			viewers[i] = c.nodes[i%3].textViewer(i, "")
		}
		wait(time.Second)
		for _, v := range viewers {
			v.ask("a", "Why?")
		}
		wait(6 * backchannel.Interval)
		taken := len(slices.DeleteFunc(slices.Clone(viewers), func(v *textViewer) bool { return len(v.mine().Questions) == 0 }))
		refused := len(slices.DeleteFunc(slices.Clone(viewers), func(v *textViewer) bool { return !strings.Contains(v.last("refused"), `"full"`) }))
		if notices := len(host.viewersNotices()); taken != questions.MaxStored || taken+refused != len(viewers) || notices > 3 {
			t.Errorf("%d were taken and %d refused, and the host got %d notices", taken, refused, notices)
		}
		host.moderateQuestion("dismiss-pending", "")
		viewers[0].ask("b", "Again?")
		wait(2 * time.Second)
		host.wantViewersNotice(t, "Again?")
	})
}

func (c *client) joinByGrant(grant string) bool {
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc">` +
		`<invitation xmlns="` + webcast.Namespace + `">` + grant + `</invitation></x></presence>`)
	wait(2 * time.Second)
	return c.sees(c)
}

func TestInvitedViewerJoinsOncePastLobbyAndPassword(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		host.send(`<iq to="` + testRoom + `" type="set" id="lock" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">` +
			`<field var="muc#roomconfig_roomsecret"><value>sesame</value></field><field var="muc#roomconfig_membersonly"><value>1</value></field></x></query></iq>`)
		wait(time.Second)
		key := host.broadcastView().ViewerKey
		asker, other := c.nodes[1].textViewer(1, key), c.nodes[1].textViewer(2, key)
		asker.ask("a", "May I?")
		wait(2 * time.Second)
		id := asker.mine().Questions[0].ID
		invite := func() string {
			t.Helper()
			host.moderateQuestion("invite", id)
			grant := asker.mine().Grant
			if grant == "" || other.mine().Grant != "" || host.wasTold(grant) {
				t.Fatalf("the grant %q is not the asker's alone", grant)
			}
			return grant
		}
		for name, end := range map[string]func(){
			"declined":  func() { asker.outgoing <- `{"type":"decline"}`; wait(2 * time.Second) },
			"withdrawn": func() { host.moderateQuestion("withdraw-invitation", id) },
		} {
			grant := invite()
			if end(); c.nodes[1].client().joinByGrant(grant) || asker.mine().Grant != "" {
				t.Errorf("a grant that was %s is valid", name)
			}
		}
		for node := range 2 {
			grant, guest := invite(), c.nodes[node].client()
			if c.nodes[node].client().joinByGrant("guess") || !guest.joinByGrant(grant) || !host.sees(guest) {
				t.Errorf("at node %d, a guess admits or the grant does not", node)
			}
			host.wantViewersNotice(t, `"joined"`)
			if c.nodes[1-node].client().joinByGrant(grant) || host.unavailable(guest) > 0 {
				t.Errorf("after a join at node %d, the grant admits again or its holder is gone", node)
			}
		}
		grant := invite()
		if host.commandBroadcast("replace-viewer-key"); c.nodes[0].client().joinByGrant(grant) {
			t.Error("a grant outlasts the viewer key")
		}
	})
}
