package conference

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
)

// fakeStreamer stands for a node's ffmpeg and publisher.
type fakeStreamer struct {
	mu      sync.Mutex
	streams []*fakeStream
	// always, if set, is reported by every stream from its start.
	always wire.StreamState
}

type fakeStream struct {
	rtmp.Options
	broken, closed atomic.Bool
}

func (s *fakeStreamer) Destination(id string) (string, error) { return id, nil }
func (s *fakeStreamer) Busy() bool                            { return false }

func (s *fakeStreamer) Stream(_ context.Context, _ string, opts rtmp.Options) (render.Stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stream := &fakeStream{Options: opts}
	if s.always != 0 {
		opts.Report(s.always)
		stream.broken.Store(s.always >= wire.StreamRefused)
	}
	s.streams = append(s.streams, stream)
	return stream, nil
}

func (s *fakeStreamer) all() []*fakeStream {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.streams)
}

func (s *fakeStreamer) last() *fakeStream { return s.all()[len(s.all())-1] }

func (s *fakeStream) Write([]bitstream.Frame) error {
	if s.broken.Load() {
		return errors.New("the stream is broken")
	}
	return nil
}

func (s *fakeStream) Close() error {
	s.closed.Store(true)
	return nil
}

// startStream gives every node a streamer, and has a host at the first one start a stream.
func (c *cluster) startStream(always wire.StreamState) (host *client, streamers []*fakeStreamer) {
	for _, n := range c.nodes {
		s := &fakeStreamer{always: always}
		n.mesh.SetRecorder(capture.Requests{Service: &n.recorder, Rooms: n.rooms, Links: n.mesh})
		n.recorder.Streamer = s
		streamers = append(streamers, s)
	}
	host = c.at(0)
	host.send(`<iq to="` + testRoom + `/focus" type="set" id="start" xmlns="jabber:client">` +
		`<jibri xmlns="http://jitsi.org/protocol/jibri" action="start" recording_mode="stream" streamid="key"/></iq>`)
	wait(3 * time.Second)
	return host, streamers
}

// wantStream checks the status, whether it is interrupted, and the cause of its failure.
func (c *client) wantStream(t *testing.T, after time.Duration, want ...string) {
	t.Helper()
	wait(after)
	if got := []string{c.recordingStatus(), c.lastOfRecording("interrupted"), c.lastOfRecording("cause")}; !slices.Equal(got, want) {
		t.Fatalf("the stream is %q, want %q", got, want)
	}
}

func TestLoneNodeWaitsTenMinutesForItsStreamsServer(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		host, streamers := c.startStream(0)
		stream := streamers[0].last()
		if stream.Proven || stream.StartTimeout != 15*time.Second {
			t.Errorf("a new stream has %+v", stream.Options)
		}
		stream.Report(wire.StreamInterrupted)
		host.wantStream(t, 2*time.Second, "on", "true", "")
		host.wantStream(t, time.Minute, "on", "true", "")
		stream.Report(wire.StreamLive)
		host.wantStream(t, 2*time.Second, "on", "", "")
		stream.Report(wire.StreamInterrupted)
		host.wantStream(t, 590*time.Second, "on", "true", "")
		host.wantStream(t, 15*time.Second, "off", "", "unreachable")
		if len(streamers[0].all()) != 1 || !stream.closed.Load() {
			t.Error("the encoder was restarted, or still runs")
		}
	})
}

func TestLoneNodeRestartsItsEncoder(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		host, streamers := c.startStream(0)
		s := streamers[0]
		for range 4 {
			s.last().Report(wire.StreamLive)
			host.wantStream(t, 2*time.Second, "on", "", "")
			s.last().broken.Store(true)
			host.wantStream(t, 7*time.Second, "on", "true", "")
			if !s.last().Proven {
				t.Fatal("there is no new stream that waits for the server to drop the old one")
			}
		}
		s.last().broken.Store(true)
		host.wantStream(t, 5*time.Second, "off", "", "")
	})
}

func TestStreamMovesToANodeThatReachesTheServer(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host, streamers := c.startStream(wire.StreamLive)
		first := streamers[0].last()
		first.Report(wire.StreamInterrupted)
		host.wantStream(t, 21*time.Second, "on", "true", "")
		host.wantStream(t, 7*time.Second, "on", "", "")
		if !first.closed.Load() || !streamers[1].last().Proven {
			t.Error("the first node goes on, or the second takes a refusal for a wrong key")
		}
		c.kill(c.nodes[1])
		host.wantStream(t, 10*time.Second, "on", "", "")
		if streamers[0].last().closed.Load() {
			t.Error("the stream has not returned")
		}
	})
}

func TestHostLearnsWhyAStreamFailed(t *testing.T) {
	for state, cause := range map[wire.StreamState]string{wire.StreamRefused: "refused", wire.StreamUnreachable: "unreachable"} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			host, streamers := c.startStream(state)
			host.wantStream(t, 7*time.Second, "off", "", cause)
			if len(streamers[0].all()) != 1 || len(streamers[1].all()) != 1 || streamers[1].last().StartTimeout >= streamers[0].last().StartTimeout {
				t.Error("each node must try once, and the second for the rest of the time")
			}
		})
	}
}

// flakyStore fails its writes, and then is not ready, while it is broken.
type flakyStore struct {
	memoryStore
	broken atomic.Bool
}

func (s *flakyStore) Ready() error {
	return map[bool]error{true: errors.New("the disk is full")}[s.broken.Load()]
}

func (s *flakyStore) Create(id, room string) (record.Part, error) {
	_, err := s.memoryStore.Create(id, room)
	return s, err
}

func (s *flakyStore) Write(webm, timeline []byte) error {
	return errors.Join(s.Ready(), s.memoryStore.Write(webm, timeline))
}

func TestLoneNodeRecordsAgainAfterAFailedWrite(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		n, store := c.nodes[0], new(flakyStore)
		n.mesh.SetRecorder(capture.Requests{Service: &n.recorder, Rooms: n.rooms, Links: n.mesh})
		n.recorder.Store = store
		host := c.at(0)
		host.askJibri("start")
		wait(5 * time.Second)
		store.broken.Store(true)
		wait(2500 * time.Millisecond)
		store.broken.Store(false)
		wait(5 * time.Second)
		if host.recordingStatus() != "on" || !store.has(1, false) || !store.hears(host) {
			t.Fatalf("no second part is written; the status is %q", host.recordingStatus())
		}
		store.broken.Store(true)
		wait(4500 * time.Millisecond)
		if host.recordingStatus() != "off" {
			t.Error("participants are not told in time of a disk that stays full")
		}
	})
}
