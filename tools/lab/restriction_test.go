//go:build lab && linux

package lab_test

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// mixedCluster is a node of release 7d28bdc, which knows no room size, and one of today that limits rooms to three.
type mixedCluster struct {
	*testing.T
	ctx      context.Context
	released *load.Node
}

// client is a participant that notes whether it was removed from a full room.
type client struct {
	*participant.Participant
	removed *atomic.Bool
}

func (c mixedCluster) join(at *load.Node, room, password string) (client, error) {
	removed := new(atomic.Bool)
	p, err := participant.Join(c.ctx, participant.Config{
		URL: at.URL, Domain: at.Domain, Room: room, Password: password, SignallingOnly: true,
		OnStanza: func(raw []byte, st *stanza.Element) {
			if st.Attr("type") == "unavailable" && bytes.Contains(raw, []byte(`"110"`)) && bytes.Contains(raw, []byte("the room is full")) {
				removed.Store(true)
			}
		},
	})
	if err == nil {
		c.Cleanup(p.Leave)
	}
	return client{p, removed}, err
}

func (c mixedCluster) mustJoin(at *load.Node, room, password string) client {
	c.Helper()
	p, err := c.join(at, room, password)
	if err != nil {
		c.Fatal(err)
	}
	return p
}

func (c mixedCluster) await(p client, what string, ok func(participant.State) bool) {
	c.Helper()
	if err := p.Await(c.ctx, what, ok); err != nil {
		c.Fatal(err)
	}
}

// sync has every client hear a message of the first one, so that what its node wrote before has arrived.
func (c mixedCluster) sync(text string, clients ...client) {
	c.Helper()
	for _, p := range clients {
		c.await(p, "the sender's presence", func(s participant.State) bool { return s.Occupants[clients[0].Endpoint()] != "" })
		c.await(clients[0], "the receiver's presence", func(s participant.State) bool { return s.Occupants[p.Endpoint()] != "" })
	}
	clients[0].Chat(text)
	for _, p := range clients {
		c.await(p, text, func(s participant.State) bool { return len(s.Chats) > 0 && s.Chats[len(s.Chats)-1].Body == text })
	}
}

func (c mixedCluster) wantRemoved(room string) {
	c.Helper()
	extra := c.mustJoin(c.released, room, "")
	c.await(extra, "the removal from a full room", func(participant.State) bool { return extra.removed.Load() })
}

// TestRestrictionWithAnOlderRelease checks that a restriction which a node is too old for holds at that node too.
func TestRestrictionWithAnOlderRelease(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cluster, err := load.StartCluster(ctx, "../../bin/atoll-7d28bdc", 1)
	if err != nil {
		t.Fatal(err)
	}
	released := cluster.Nodes[0]
	t.Cleanup(func() {
		// That release is slow to stop after a session has resumed elsewhere.
		_ = syscall.Kill(released.PID, syscall.SIGKILL)
		_ = cluster.Stop()
	})
	today, err := cluster.Add(ctx, program(t), "--max-room-size", "3")
	if err != nil {
		t.Fatal(err)
	}

	for i, name := range []string{"old-founder", "new-founder"} {
		t.Run(name, func(t *testing.T) {
			c := mixedCluster{t, ctx, released}
			owner, second := c.mustJoin(cluster.Nodes[i], name, ""), c.mustJoin(cluster.Nodes[1-i], name, "")
			c.sync("two", owner, second)
			c.sync("back", second, owner)
			third := c.mustJoin(released, name, "")
			c.sync("three", third, second, owner)

			if _, err := c.join(today, name, ""); err == nil || !strings.Contains(err.Error(), "service-unavailable") {
				t.Errorf("a fourth join at the new node: %v", err)
			}
			c.wantRemoved(name)
			c.sync("still three", owner, second, third)

			lock(t, owner.Participant, "secret")
			third.Leave()
			for _, p := range []client{owner, second} {
				c.await(p, "the third to leave", func(s participant.State) bool { return s.Occupants[third.Endpoint()] == "" })
			}
			for _, at := range cluster.Nodes {
				if _, err := c.join(at, name, ""); err == nil || !strings.Contains(err.Error(), "not-authorized") {
					t.Errorf("a join without the password: %v", err)
				}
			}
			c.sync("three again", c.mustJoin(released, name, "secret"), owner, second)
		})
	}

	t.Run("a larger meeting goes on", func(t *testing.T) {
		c := mixedCluster{t, ctx, released}
		var all []client
		for range 6 {
			all = append(all, c.mustJoin(released, "large", ""))
		}
		for _, p := range all[4:] {
			p.Stream().Cut()
			if err := p.Stream().Resume(ctx, today.URL); err != nil {
				t.Fatal(err)
			}
			c.sync("moved "+p.Endpoint(), append([]client{p}, all...)...)
		}
		c.wantRemoved("large")
		c.sync("all six", all...)
	})

	t.Run("doctor", func(t *testing.T) {
		out, _ := exec.CommandContext(ctx, program(t), "doctor", "--admin", strings.TrimPrefix(today.Admin, "http://")).CombinedOutput()
		if !strings.Contains(string(out), "runs a release without --max-room-size") {
			t.Errorf("doctor says:\n%s", out)
		}
	})
}

// lock gives a room a password.
func lock(t *testing.T, moderator *participant.Participant, password string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	answer, err := moderator.Stream().Request(ctx, moderator.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><x type="submit" xmlns="jabber:x:data">`+
		`<field var="FORM_TYPE"><value>http://jabber.org/protocol/muc#roomconfig</value></field>`+
		`<field var="muc#roomconfig_roomsecret"><value>`+password+`</value></field></x></query>`)
	if err == nil && answer.Attr("type") != "result" {
		err = errors.New(string(answer.Raw))
	}
	if err != nil {
		t.Fatalf("lock the room: %v", err)
	}
}
