package tickets

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// storedRoom is what the API says of a room.
type storedRoom struct {
	Status    int
	ID, State string
	LastUsed  string `json:"last_used"`
	Keys      struct{ Host, Viewer, Stream string }
	Error     struct{ Code string }
}

// rooms sends a request to the API of stored rooms.
func (c *cluster) rooms(at int, method, path, bearer, body string) (r storedRoom) {
	c.T.Helper()
	var headers []string
	if bearer != "" {
		headers = []string{"Authorization", "Bearer " + bearer}
	}
	response, text := c.Fetch(method, c.Machines[at].URL("/api/v1/stored-rooms"+path), body, headers...)
	if text != "" && json.Unmarshal([]byte(text), &r) != nil {
		c.T.Fatalf("%s %s: %s", method, path, text)
	}
	r.Status = response.StatusCode
	return r
}

// store stores the room of the tests, and waits until all nodes have it.
func (c *cluster) store(at int, bearer, fields string) storedRoom {
	c.T.Helper()
	r := c.rooms(at, http.MethodPost, "", bearer, `{"name":"Reef"`+fields+`}`)
	if r.Status != http.StatusCreated {
		c.T.Fatalf("%+v", r)
	}
	time.Sleep(500 * time.Millisecond)
	return r
}

func (c *cluster) holder(r storedRoom) *client {
	cl := c.client("")
	cl.hostKey = r.Keys.Host
	return cl
}

func (c *cluster) named(id string) *client {
	return c.withToken(`"room":"*","context":{"user":{"id":"` + id + `"}}`)
}

func withUsers(t *testing.T, rules string, test func(t *testing.T, c *cluster)) {
	inCluster(t, 3, test, "--login", fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}, "rooms": %s}`, testfile.Temp(t, "secret", tokenSecret), rules))
}

func TestStoredRoomOutlastsItsMeetings(t *testing.T) {
	withUsers(t, `{"enter": "everybody"}`, func(t *testing.T, c *cluster) {
		room := c.store(0, c.user().jwt, `,"title":"Maths <7b> & Co","co_hosts":["Cy"],"controls":{"restrict_chat":true}`)
		for week, host := range []*client{c.user(), c.named("cy")} {
			c.kill(c.Machines...)
			time.Sleep(7 * 24 * time.Hour)
			c.start()
			teacher, pupil := c.named("bob"), c.client("")
			c.want("not-allowed, not-allowed", teacher.join(week), pupil.join(2))
			c.want("moderator, registration-required, registration-required", host.join(1+week), teacher.join(0), pupil.join(1))
			if host.subject != "Maths <7b> & Co" || !strings.Contains(host.metadata, `"groupChatRestricted":true`) || !strings.Contains(host.metadata, room.ID) {
				t.Errorf("week %d begins with the subject %q and %s", week, host.subject, host.metadata)
			}
			if host.streamKey != room.Keys.Stream || host.viewerKey != room.Keys.Viewer {
				t.Errorf("week %d has the keys %s and %s, want %+v", week, host.streamKey, host.viewerKey, room.Keys)
			}
			host.configure("membersonly", "0")
			c.want("moderator, participant", host, teacher.join(0))
			host.leave()
			c.want("participant", teacher) // nobody stands in
			teacher.leave()
			if used := c.rooms(0, http.MethodGet, "/"+room.ID, c.user().jwt, "").LastUsed; used != time.Now().UTC().Format(time.DateOnly) {
				t.Errorf("last used on %q", used)
			}
		}
	})
}

func TestOperatorsRulesWin(t *testing.T) {
	withUsers(t, `{"enter": "everybody"}`, func(t *testing.T, c *cluster) {
		room := c.store(0, c.user().jwt, `,"access":"login"`)
		link := c.holder(room)
		c.want("not-allowed", link.join(1)) // only users may open rooms
		link.jwt = c.named("bob").jwt
		appointed := c.withToken(`"room":"reef","moderator":true,"context":{"user":{"id":"cy"}}`)
		everywhere := c.withToken(`"room":"*","moderator":true,"context":{"user":{"id":"di"}}`)
		c.want("moderator, moderator, participant, not-allowed", link.join(1), appointed.join(2), everywhere.join(0), c.client("").join(0))
	})
}

func TestRevokedHostLink(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		room := c.store(0, "", "")
		holders := []*client{c.holder(room).join(0), c.holder(room).join(1), c.holder(room).join(2)}
		c.want("moderator, moderator, moderator", holders...)
		c.kill(c.Machines[2])
		holders[2].resume(1) // the key moves with the session
		c.want("moderator, moderator, moderator", holders...)
		c.start()

		fresh := c.rooms(2, http.MethodPost, "/"+room.ID+"/revoke", room.Keys.Host, `{"keys":["host"]}`)
		owner := c.holder(fresh).join(2)
		time.Sleep(time.Second)
		c.want("status 307, status 307, status 307, moderator", append(holders, owner)...)
		for at, former := range holders {
			c.want("registration-required", former.join(at))
			if got := c.rooms(at, http.MethodGet, "/"+room.ID, room.Keys.Host, ""); got.Status != http.StatusUnauthorized {
				t.Errorf("node %d answers the old key with %+v", at, got)
			}
		}
	})
}

func TestKeysAreReplacedInTheMeetingAndInTheRoom(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		room := c.store(0, "", "")
		host := c.holder(room).join(1)
		host.broadcast("replace-stream-key")
		if got := c.rooms(0, http.MethodGet, "/"+room.ID, room.Keys.Host, ""); got.Keys.Stream != host.streamKey || host.streamKey == room.Keys.Stream {
			t.Errorf("the meeting has %s and the room %s; both had %s", host.streamKey, got.Keys.Stream, room.Keys.Stream)
		}
		got := c.rooms(0, http.MethodPost, "/"+room.ID+"/revoke", room.Keys.Host, `{"keys":["viewer"]}`)
		time.Sleep(2 * time.Second)
		c.want("moderator", host)
		if got.Keys.Viewer != host.viewerKey || host.viewerKey == room.Keys.Viewer {
			t.Errorf("the meeting has %s and the room %s; both had %s", host.viewerKey, got.Keys.Viewer, room.Keys.Viewer)
		}
	})
}

func TestReplacedKeyIsConfirmedOnlyFromTheDisk(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		room := c.store(0, "", "")
		hosts := []*client{c.holder(room).join(0), c.holder(room).join(1)}
		replace := func(answers, failures int) {
			for at, host := range hosts {
				host.broadcast("replace-stream-key")
				told := strings.ReplaceAll(host.Transcript(), "'", `"`)
				if strings.Count(told, ` id="b"`) != answers || strings.Count(told, "could not save") != failures {
					t.Errorf("want %d answers and %d failures at node %d: %s", answers, failures, at, told)
				}
			}
		}
		replace(1, 0)
		for _, m := range c.Machines {
			file := filepath.Join(m.Data, table.File)
			if err := errors.Join(os.Remove(file), os.Mkdir(file, 0o700)); err != nil {
				t.Fatal(err)
			}
		}
		replace(2, 1)
	})
}

func TestOneNameOnBothSidesOfAPartition(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.cutOff(10 * time.Second)
		first, second := c.store(0, "", ""), c.store(2, "", "")
		loser := c.holder(second)
		loser.knock(2)
		time.Sleep(10 * time.Second)
		c.Network.Heal()
		c.wait(time.Minute, loser)
		for at := range c.Machines {
			a, b := c.rooms(at, http.MethodGet, "/"+first.ID, first.Keys.Host, ""), c.rooms(at, http.MethodGet, "/"+second.ID, second.Keys.Host, "")
			if a.State != "active" || b.State != "displaced" {
				t.Errorf("at node %d the rooms are %s and %s", at, a.State, b.State)
			}
		}
		c.want("moderator, registration-required", loser, c.holder(first).join(0)) // the meeting stays with its room
		loser.leave()
		c.want("not-allowed, moderator", loser.join(2), c.holder(first).join(1))
	})
}

func TestClaimTakesNoRunningMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		for _, body := range []string{`{"name":"reef"}`, `{"name":"reef","ticket":"` + guest.ticket + `"}`} {
			if got := c.rooms(2, http.MethodPost, "", "", body); got.Error.Code != "name_in_use" {
				t.Errorf("%.30s: %+v", body, got)
			}
		}
		c.cutOff(10 * time.Second)
		stranger := c.holder(c.store(2, "", ""))
		c.Network.Heal()
		c.wait(time.Minute, host, guest)
		c.want("moderator, participant, participant", host, guest, stranger.join(2))
	})
}

func TestModeratorKeepsAMeeting(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		room := c.store(1, "", `,"access":"open","ticket":"`+host.ticket+`"`)
		c.want("moderator, participant, moderator", host, guest, c.holder(room).join(1))
		if host.streamKey != room.Keys.Stream {
			t.Errorf("the stream key is %q, want the room's", host.streamKey)
		}
		for _, cl := range c.clients {
			cl.leave()
		}
		c.want("not-allowed, moderator", guest.newTab().join(0), c.holder(room).join(0))
	})
}

func TestExpiryAndDeletionEndNoMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		room := c.store(0, "", `,"access":"open","expires":"`+time.Now().Add(time.Minute).Format(time.RFC3339)+`"`)
		host, guest := c.holder(room).join(0), c.client("").join(0)
		c.wait(2*time.Minute, host, guest)
		second := c.holder(room).join(1)
		c.want("moderator, participant, moderator", host, guest, second)
		for _, cl := range c.clients {
			cl.leave()
		}
		stranger := c.client("").join(1)
		c.want("moderator", stranger)
		stranger.leave()

		room = c.store(0, "", `,"access":"open"`)
		host, guest = c.holder(room).join(0), c.client("").join(1)
		c.rooms(1, http.MethodDelete, "/"+room.ID, room.Keys.Host, "")
		time.Sleep(time.Second)
		c.want("moderator, participant", host, guest)
	})
}

func TestOnlyStoredRoomsReachTheDisk(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		isOnDisk := func() bool {
			c.terminate(c.Machines...)
			defer c.start()
			contents, _ := os.ReadFile(filepath.Join(c.Machines[1].Data, table.File)) // it may not exist
			return strings.Contains(string(contents), "reef")
		}
		c.client("").join(1).leave()
		if isOnDisk() {
			t.Error("a meeting has left its name")
		}
		room := c.store(0, "", "")
		if !isOnDisk() {
			t.Error("the stored room is missing")
		}
		c.rooms(0, http.MethodDelete, "/"+room.ID, room.Keys.Host, "")
		time.Sleep(time.Second)
		if isOnDisk() {
			t.Error("the deleted room has left its name")
		}
	})
}

func TestYieldingMeetingGetsNothingOfTheOtherRoom(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.cutOff(10 * time.Second)
		first, second := c.store(0, "", ""), c.store(2, "", "")
		winner, loser := c.holder(first), c.holder(second)
		for at, cl := range []*client{winner, loser} {
			cl.knock(2 * at)
			time.Sleep(6 * time.Second)
		}
		c.want("moderator", loser)
		c.Network.Heal()
		c.wait(time.Minute, winner, loser)
		c.want("moderator, status 307", winner, loser)
		if told := loser.Transcript(); strings.Contains(told, first.Keys.Stream) || strings.Contains(told, first.Keys.Viewer) {
			t.Error("the other room's host was told this room's keys")
		}
	})
}

func TestTicketReopensNoMeetingFromBeforeTheRoom(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.leave()
		host.hostKey = c.store(0, "", "").Keys.Host
		c.want("moderator, registration-required", host.join(0), c.client("").join(1))
	})
}

func TestRenamedRoomKeepsItsMeeting(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.broadcast("create-keys")
		key := host.streamKey
		room := c.store(0, "", `,"ticket":"`+host.ticket+`"`)
		coHost := c.holder(room).join(1)
		c.rooms(0, http.MethodPatch, "/"+room.ID, room.Keys.Host, `{"name":""}`)
		time.Sleep(2 * time.Second)
		c.want("moderator, moderator", host, coHost)
		if host.streamKey != key {
			t.Error("the meeting has lost its stream key")
		}
		c.restart()
		c.want("moderator, moderator", coHost.join(0), host.join(1))
	})
}

func TestRevocationEndsTheRoleOfTheFounder(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		other, founder := c.client(""), c.client("").join(0)
		other.join(1)
		room := c.store(0, "", `,"access":"open","ticket":"`+founder.ticket+`"`)
		owner := c.holder(room).join(1)
		founder.present(room.Keys.Host)
		owner.present(room.Keys.Host[:len(room.Keys.Host)-1]) // a damaged link changes nothing
		c.want("moderator, moderator", founder, owner)

		fresh := c.rooms(1, http.MethodPost, "/"+room.ID+"/revoke", room.Keys.Host, `{"keys":["host"]}`)
		next := c.holder(fresh).join(1)
		time.Sleep(time.Second)
		c.want("status 307, status 307, moderator, participant", founder, owner, next, founder.newTab().join(0))

		// The old link is no reason to remove somebody who has never hosted by it.
		guest := c.holder(room).join(0)
		next.set(guest, "affiliation", "owner")
		c.kill(c.Machines[0])
		guest.resume(1)
		c.want("moderator", guest)
	})
}

func TestModeratorByTokenHoldsNoKeyByTheHostLink(t *testing.T) {
	withUsers(t, `{"enter": "everybody"}`, func(t *testing.T, c *cluster) {
		room := c.store(0, c.user().jwt, "")
		ann := c.user().join(0)
		c.withToken(`"room":"reef","moderator":true,"context":{"user":{"id":"cy"}}`).join(1)
		ann.Send(`<iq id="c" type="set" to="captions.localhost" xmlns="jabber:client">` +
			`<captions xmlns="urn:atoll:captions" action="create-key"/></iq>`)
		time.Sleep(time.Second)
		c.want("moderator", ann)
		key := ann.captionerKey
		c.rooms(0, http.MethodPost, "/"+room.ID+"/revoke", ann.jwt, `{"keys":["host"]}`)
		time.Sleep(3 * time.Second)
		c.want("moderator", ann)
		if key == "" || ann.captionerKey != key {
			t.Errorf("the captioner's key is %q, and was %q", ann.captionerKey, key)
		}
	})
}
