package conference

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
)

// said returns when each caption in the store begins, in seconds of its part.
func (s *memoryStore) said(t *testing.T) map[string]float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	events, _ := timeline.Parse(strings.NewReader(s.timeline))
	all := map[string]float64{}
	for _, e := range events {
		if _, isRepeated := all[e.Speech.Text]; e.Kind == timeline.Said {
			if all[e.Speech.Text] = e.At.Seconds(); isRepeated {
				t.Errorf("%q is stored twice", e.Speech.Text)
			}
		}
	}
	return all
}

func TestLateCaptionsAreRecordedAtTheirSpeech(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		stores := c.giveStores(0, 1) // the second node has no participant
		host := c.at(0)
		onLoop := func(f event) { c.nodes[0].rooms.postToRoom(testRoom, f) }
		onLoop(func(c *Conference, now time.Time) {
			c.ApplyMUC(now, c.MUC.Write(now, captions.Field.Set(captions.Switch{On: true, Since: now.UnixMilli()})))
		})
		wait(10 * time.Second)
		// say publishes a caption of the speech from some seconds ago until some seconds ago.
		say := func(id, text string, from, to time.Duration, interim bool) {
			onLoop(func(c *Conference, now time.Time) {
				part.Find[*caption.Feed](&c.Room).Publish(now, caption.Caption{
					ID: id, Speaker: host.id, Text: text, Start: now.Add(-from * time.Second), End: now.Add(-to * time.Second), Interim: interim,
				})
			})
		}
		host.askJibri("start") // each request takes 3 s
		say("a", "before the start", 6, 4, false)
		say("b", "into the start", 5, 1, false)
		wait(10 * time.Second)
		say("c", "lat", 11, 10, true)
		say("c", "late", 11, 8, false)
		say("d", "withdrawn", 7, 6, true)
		say("d", "", 7, 6, false)
		say("e", "into", 1, 0, true)
		host.askJibri("pause")
		say("e", "into the pause", 4, 1, false)
		say("f", "in the pause", 2, 1, false)
		host.askJibri("resume")
		say("g", "last before the pause", 9, 7, false)
		say("h", "late in the pause", 5, 4, false)
		host.askJibri("stop")
		wait(5 * time.Second)
		say("i", "last words", 10, 9, false)
		say("j", "after the end", 6, 5, false)
		wait(10 * time.Second)

		want := map[string]float64{"late": 2, "last before the pause": 10, "into": 12, "last words": 1}
		for _, s := range stores {
			if diff := cmp.Diff(want, s.said(t), cmpopts.EquateApprox(0, 0.5)); diff != "" {
				t.Error(diff)
			}
			if !s.has(0, false, true, true) {
				t.Errorf("%d parts are open, and the others were closed as %v", s.open, s.closed)
			}
		}
	})
}

func TestTypistOfAnEncryptedMeeting(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host, typist := c.nodes[0].client().joinWithCheck(ourCheck), c.nodes[1].client().joinWithCheck(ourCheck)
		host.send(`<iq to="captions.example.org" type="set" id="appoint" xmlns="jabber:client">` +
			`<captions xmlns="` + captions.Namespace + `" action="appoint" id="` + string(typist.id) + `"/></iq>`)
		captions := make(chan caption.Caption, 1)
		c.nodes[0].rooms.postToRoom(testRoom, func(c *Conference, _ time.Time) {
			part.Find[*caption.Feed](&c.Room).Subscribe(func(_ time.Time, c caption.Caption) { captions <- c })
		})
		wait(time.Second)
		sealed := strings.Repeat("a-_9", 1024)
		c.nodes[1].rooms.postToRoom(testRoom, func(c *Conference, now time.Time) {
			if refusal := part.Find[*typed.Typists](&c.Room).Handle(now, typist.id, json.RawMessage(`{"type":"typed-caption","id":"1","sealed":true,"text":"`+sealed+`"}`)); refusal != nil {
				t.Errorf("refused: %s", refusal)
			}
		})
		wait(time.Second)
		if len(captions) == 0 {
			t.Fatal("no caption has reached the other node")
		}
		if got := <-captions; got.Text != sealed || !got.Sealed || got.Speaker != typist.id {
			t.Errorf("got %+v", got)
		}
	})
}
