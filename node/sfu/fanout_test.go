package sfu

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// manualShard runs its tasks when it is told to.
type manualShard struct {
	holds int
	tasks []func(bool)
	video []bool
}

func (s *manualShard) Hold()    { s.holds++ }
func (s *manualShard) Release() { s.holds-- }

func (s *manualShard) Post(task func(bool), video bool) {
	s.tasks, s.video = append(s.tasks, task), append(s.video, video)
}

func (s *manualShard) run(dropVideo bool) {
	for i, task := range s.tasks {
		task(dropVideo && s.video[i])
	}
	s.tasks, s.video = s.tasks[:0], s.video[:0]
}

// shardedEgress belongs to a shard, and notices packets that are sent while that is neither held nor running.
type shardedEgress struct {
	*recordingEgress
	shard  *manualShard
	unheld int
}

func (e *shardedEgress) Shard() Shard { return e.shard }

func (e *shardedEgress) SendRTP(packets ...[]byte) error {
	if e.shard.holds == 0 && len(e.shard.tasks) == 0 {
		e.unheld++
	}
	return e.recordingEgress.SendRTP(packets...)
}

// lecture is one sender whose viewers alternate between two shards.
type lecture struct {
	*rig
	sender  *client
	shards  [2]manualShard
	viewers []*shardedEgress
}

func newLecture(t *testing.T, viewers int) *lecture {
	t.Helper()
	l := &lecture{rig: newRig(t)}
	l.sender = l.join(1, 1)
	for i := range viewers {
		c := l.newClient(byte(2 + i))
		e := &shardedEgress{recordingEgress: c.egress, shard: &l.shards[i%2]}
		c.Participant = l.room.Join(l.now, c.id, e)
		c.Connected(l.now)
		c.setConstraints(-1, 720)
		l.viewers = append(l.viewers, e)
	}
	l.wait(time.Second)
	return l
}

// expect checks how many packets each viewer of the two shards has got since the last call, and that they are whole and in order.
func (l *lecture) expect(what string, want ...int) {
	l.t.Helper()
	for i, e := range l.viewers {
		got := e.takeRTP(l.t)
		if len(got) != want[i%2] || e.unheld > 0 || e.shard.holds != 0 {
			l.t.Fatalf("%s: viewer %d has got %d packets, want %d; %d sends without a hold", what, i, len(got), want[i%2], e.unheld)
		}
		for k, m := range got {
			if m.codec == VP8 && (m.sender != 1 || m.SequenceNumber != got[0].SequenceNumber+uint16(k)) {
				l.t.Fatalf("%s: viewer %d has got packet %d of sender %d in place %d", what, i, m.SequenceNumber, m.sender, k)
			}
		}
	}
}

func TestSmallRoomIsFannedOutAtOnce(t *testing.T) {
	l := newLecture(t, minPostedTargets-1)
	l.sender.sendFrames(true, 0)
	l.expect("a frame", 3, 3)
}

func TestLargeRoomIsFannedOutByItsShards(t *testing.T) {
	l := newLecture(t, minPostedTargets)
	for _, b := range l.sender.frame(0, true) {
		l.sender.Participant.RTP(b, l.now)
		clear(b) // the edge reuses its buffer
	}
	l.expect("before the shards run", 0, 0)
	l.shards[1].run(false)
	l.expect("after one", 0, 3)
	l.shards[0].run(false)
	l.expect("after the other", 3, 0)

	l.sender.sendFrames(false, 0)
	l.sender.sendAudio(127)
	l.shards[0].run(true)
	l.shards[1].run(true)
	l.expect("in an overload", 1, 1)
	if n := l.sender.batch.posted.Load(); n != 0 {
		t.Errorf("%d frames were not released", n)
	}
}

func TestShrinkingRoomKeepsItsOrder(t *testing.T) {
	l := newLecture(t, minPostedTargets)
	l.sender.sendFrames(true, 0)
	l.apply(l.room.Leave(l.now, endpoint(1+minPostedTargets)))
	l.viewers = l.viewers[:minPostedTargets-1]
	l.sender.sendFrames(false, 0)
	l.shards[0].run(false)
	l.shards[1].run(false)
	l.expect("behind a posted frame", 6, 6)
	l.sender.sendFrames(false, 0)
	l.expect("afterwards", 3, 3)
}

func TestRemoteFramesArePostedWhole(t *testing.T) {
	l := newLecture(t, 4)
	remote := l.room.JoinRemote(l.now, l.sender.id, noUpstream{})
	l.apply(l.room.SetSources(l.now, l.sender.id, l.sender.sources(1)))
	for i, b := range l.sender.frame(0, true) {
		if more := remote.BatchRTP("origin", l.sender.camera(), 0, b, l.now); more != (i < 2) {
			t.Errorf("packet %d: more is %v", i, more)
		}
	}
	if len(l.shards[0].tasks) != 1 {
		t.Errorf("%d tasks for one frame", len(l.shards[0].tasks))
	}
	remote.BatchRTP("origin", l.sender.camera(), 0, l.sender.frame(0, false)[0], l.now)
	remote.Flush()
	l.shards[0].run(false)
	l.shards[1].run(false)
	l.expect("a frame and the start of the next", 4, 4)
}

func TestPanicInAShardIsContained(t *testing.T) {
	l := newLecture(t, minPostedTargets)
	var caught any
	l.room.settings.contain = func() { caught = recover() }
	l.viewers[0].recordingEgress = nil
	l.sender.sendAudio(127)
	if l.shards[0].run(false); caught == nil {
		t.Error("nothing was recovered")
	}
}

type noUpstream struct{}

func (noUpstream) Feedback(room.SourceName, int, []byte) {}
