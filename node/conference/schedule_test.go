package conference

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

func (r *rig) onLoop(e event) {
	_ = r.rooms.post(testRoom, false, e)
	wait(0)
}

func noDeadline() time.Time { return time.Time{} }

// countTicks returns how often the room wakes during f, and how often it calls a part that has nothing due.
func (r *rig) countTicks(f func()) (wakeUps, calls int32) {
	var woken, called atomic.Int32
	r.onLoop(func(c *Conference, now time.Time) {
		last := now
		c.all = append(c.all, part.Timer(noDeadline, func(time.Time) { called.Add(1) }))
		c.routine = append(c.routine, part.Timer(func() time.Time {
			if time.Now().After(last) {
				last = time.Now()
				woken.Add(1)
			}
			return time.Time{}
		}, nil))
	})
	called.Store(0)
	f()
	return woken.Load(), called.Load()
}

// quieten turns the cameras off, and waits until the room is quiet.
func quieten(clients ...*client) {
	for _, at := range clients {
		at.rig.onLoop(func(c *Conference, now time.Time) {
			for _, of := range clients {
				c.ApplySFU(now, c.SFU.SetVideoType(now, room.SourceName(of.id+"-v0"), room.Camera, true))
			}
		})
	}
	wait(20 * time.Second)
}

func (r *rig) quietPair() (a, b *client) {
	a = r.client()
	b = r.client()
	a.join()
	b.join()
	quieten(a, b)
	return a, b
}

func TestQuietRoomWakesRarely(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.quietPair()
		var records atomic.Int32
		wakeUps, calls := r.countTicks(func() {
			for range 20 {
				r.rooms.Snapshot(false, nil, func(*session.Participant, session.Protector) { records.Add(1) })
				wait(time.Second)
			}
		})
		if wakeUps > 11 || calls != 10 || records.Load() != 8 {
			t.Errorf("%d wake-ups, %d calls and %d records in 20 s, want 11, 10 and 8", wakeUps, calls, records.Load())
		}
	})
}

func TestMediaCallsOnlyItsParts(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.quietPair()
		talk(time.Second, a, b)
		wakeUps, calls := r.countTicks(func() { talk(10*time.Second, a, b) })
		if wakeUps != 100 || calls > 6 {
			t.Errorf("%d wake-ups and %d calls in 10 s, want 100 and at most 6", wakeUps, calls)
		}
	})
}

func TestSpeechEndsTheQuietAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.quietPair()
		speaker := &browser{client: a}
		speaker.connect()
		listener := r.transport(b).to.(*receiver)
		for range 3 { // at several phases of the room's timers
			speaker.level = 1
			for range 360 {
				speaker.sendAudio()
				listener.Tick(time.Now())
				wait(20 * time.Millisecond)
			}
			if !listener.Resting().Load() {
				t.Fatal("a silent microphone keeps its listener from resting")
			}
			speaker.level = 100
			speaker.sendAudio()
			wait(0)
			if listener.Resting().Load() {
				t.Fatal("the room sleeps through a loud packet")
			}
		}
	})
}

func TestEarlierPartFollowsTheEffectOfALaterOne(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.quietPair()
		for _, isRoutine := range []bool{false, true} {
			var hasSeen atomic.Bool
			due := time.Now().Add(330 * time.Millisecond)
			r.onLoop(func(c *Conference, _ time.Time) {
				follower := part.Timer(noDeadline, func(time.Time) { hasSeen.Store(due.IsZero()) })
				cause := part.Timer(func() time.Time { return due }, func(now time.Time) {
					if part.IsDue(due, now) {
						due = time.Time{}
						c.ApplySFU(now, []sfu.Effect{sfu.DetectedSpeaker{}})
					}
				})
				c.all = append(c.all, follower, cause)
				if isRoutine {
					c.routine = append(c.routine, cause)
				}
			})
			wait(330*time.Millisecond + part.TickInterval)
			if !hasSeen.Load() {
				t.Errorf("routine %t: the earlier part was not called", isRoutine)
			}
		}
	})
}

// frameLog notes when a room sends frames.
type frameLog struct {
	Mesh
	mu   sync.Mutex
	sent []string
	late int // not in step with other rooms
}

func (l *frameLog) Send(to identity.Name, f wire.Frame) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sent = append(l.sent, fmt.Sprintf("%T", f))
	if time.Duration(time.Now().UnixNano())%(time.Second/2) != 0 {
		l.late++
	}
	return l.Mesh.Send(to, f)
}

func TestQuietSplitRoomSendsOnlyDigests(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		node := c.nodes[0]
		log := &frameLog{Mesh: node.mesh}
		node.rooms.cfg.Mesh = log
		a, b := c.at(0), c.at(1)
		wait(time.Second)
		quieten(a, b)
		log.mu.Lock()
		log.sent = nil
		log.late = 0
		log.mu.Unlock()
		wakeUps, calls := node.countTicks(func() { wait(10 * time.Second) })
		log.mu.Lock()
		defer log.mu.Unlock()
		if len(log.sent) != 5 || log.late > 0 || wakeUps > 45 || calls > 15 {
			t.Errorf("in 10 s: %v, %d out of step, %d wake-ups, %d calls", log.sent, log.late, wakeUps, calls)
		}
	})
}

func TestManyRoomsTickInGroups(t *testing.T) {
	for rooms, want := range map[uint]int{10: 1, 20: 2, 1000: 10} {
		groups := make(map[time.Duration]uint)
		for n := range rooms {
			groups[tickPhase(n+1, n)]++
		}
		if len(groups) != want || groups[0] > 20+rooms/9 {
			t.Errorf("%d rooms tick at %v, want %d groups", rooms, groups, want)
		}
	}
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.quietPair()
		talk(time.Second, a, b)
		r.onLoop(func(c *Conference, now time.Time) {
			c.forwarding.phase = 30 * time.Millisecond
			tick := part.NextTick(now).Add(c.forwarding.phase)
			if c.forwarding.Next(tick.Add(-1)).Sub(tick) != 0 || c.forwarding.Next(tick).Sub(tick) != part.TickInterval {
				t.Error("the room does not keep its phase")
			}
		})
	})
}
