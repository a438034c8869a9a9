package conference

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// mapCounter is a bridge channel that keeps the audio maps.
type mapCounter struct {
	silentChannel
	mu   sync.Mutex
	maps []string
}

func (m *mapCounter) WriteText(text []byte, _ time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if strings.Contains(string(text), "AudioSourcesMap") {
		m.maps = append(m.maps, string(text))
	}
	return nil
}

// take returns how many maps have named an owner since the last call.
func (m *mapCounter) take(owner *client) int {
	wait(time.Second)
	m.mu.Lock()
	defer m.mu.Unlock()
	n := len(slices.DeleteFunc(m.maps, func(text string) bool { return !strings.Contains(text, string(owner.id)) }))
	m.maps = nil
	return n
}

func (r *rig) countMaps(c *client) *mapCounter {
	m := &mapCounter{}
	m.Context, m.cancel = context.WithCancel(r.t.Context())
	go bridge.NewServer(bridge.Config{}).ServeDataChannel("", "", m, &channelHandler{r.rooms.lookupID(r.rooms.id(testRoom)).mailbox, c.id})
	synctest.Wait()
	return m
}

// ack acknowledges all stanzas, and withholds the acknowledgement of the next.
func (c *client) ack() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.afterAck != nil {
		c.afterAck()
	}
	c.withholdsAck, c.unacked, c.afterAck = true, nil, nil
}

func TestMapThatMayOvertakeAPresenceIsRepeated(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		ann, bob, newcomer := r.client(), r.client(), r.client()
		ann.join()
		bob.join()
		wait(time.Second)
		ann.ack()
		bob.send(`<message to="` + testRoom + `" type="groupchat" xmlns="jabber:client"><body>hello</body></message>`)
		synctest.Wait()
		maps := r.countMaps(ann)
		if n := maps.take(bob); n != 1 {
			t.Fatalf("a new channel gets %d maps, want 1", n)
		}
		if ann.ack(); maps.take(bob) != 0 {
			t.Error("a map is repeated although the client had its owner's presence")
		}

		newcomer.join()
		if n := maps.take(newcomer); n != 1 {
			t.Errorf("%d maps name the newcomer before the acknowledgement, want 1", n)
		}
		ann.ack()
		if n := maps.take(newcomer); n != 1 {
			t.Errorf("%d maps name the newcomer after the acknowledgement, want 1", n)
		}
	})
}

func TestNewAudioSlotIsRecordedAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		var records sync.Map
		r.rooms.cfg.Standby = func() session.RecordFunc {
			return func(p *session.Participant, _ session.Protector) { records.Store(p.Endpoint, p) }
		}
		ann, bob, newcomer := r.client(), r.client(), r.client()
		ann.join()
		bob.join()
		newcomer.ignoresOffers.Store(true)
		newcomer.join()
		wait(time.Second)
		newcomer.acceptLastOffer()
		synctest.Wait()
		record, _ := records.Load(ann.id)
		slots := record.(*session.Participant).Forwarding.Slots
		if !slices.ContainsFunc(slots, func(s session.Slot) bool { return s.Source == room.SourceName(newcomer.id+"-a0") }) {
			t.Errorf("the last record has the slots %+v, want one for the newcomer's audio", slots)
		}
	})
}
