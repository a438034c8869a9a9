package link

import (
	"bytes"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// drained takes everything out of an outbox, as classes and first bytes.
func drained(o *outbox, now time.Time) string {
	var all []byte
	for {
		data, class := o.get(now, Classes)
		if data == nil {
			return string(all)
		}
		all = append(all, "asvd"[class], (*data)[0])
		release(data)
	}
}

func filled(t *testing.T, now time.Time, what string) (*outbox, *peerStats) {
	t.Helper()
	stats := new(peerStats)
	o := newOutbox(stats)
	for i := 0; i < len(what); i += 2 {
		if !o.put(now, Class(bytes.IndexByte([]byte("asvd"), what[i])), []byte(what[i+1:i+2])) {
			t.Fatalf("%q was dropped", what[i:i+2])
		}
	}
	return o, stats
}

func TestOutboxOrder(t *testing.T) {
	now := time.Unix(1000, 0)
	o, _ := filled(t, now, "v1d2s3a4v5a6d7")
	if got := drained(o, now); got != "a4a6v1d2s3v5d7" {
		t.Errorf("order %s", got)
	}
	if o.bytes != 0 {
		t.Errorf("%d bytes in an empty outbox", o.bytes)
	}
}

func TestOutboxCopies(t *testing.T) {
	now := time.Unix(1000, 0)
	o := newOutbox(new(peerStats))
	b := []byte("x")
	o.put(now, Audio, b)
	b[0] = 'y'
	if got := drained(o, now); got != "ax" {
		t.Errorf("got %s", got)
	}
}

func TestOutboxShedsByAge(t *testing.T) {
	now := time.Unix(1000, 0)
	late := now.Add(plainLimits.delay + time.Millisecond)
	for name, c := range map[string]struct{ old, fresh, want string }{
		"nothing old":                     {"", "v1d2s3a4", "a4v1d2s3"},
		"discardable goes":                {"d1", "v2s3a4", "a4v2s3"},
		"the whole class is dropped":      {"d1", "d2v3", "v3"},
		"lower classes are dropped first": {"v1", "d2s3a4", "a4s3"},
		"speaker's video":                 {"s1", "v2d3a4", "a4"},
		"audio waits longer":              {"a1", "a2v3d4s5", "a1a2"},
	} {
		t.Run(name, func(t *testing.T) {
			o, stats := filled(t, now, c.old)
			for i := 0; i < len(c.fresh); i += 2 { // before the old ones are too old
				o.put(now.Add(plainLimits.delay), Class(bytes.IndexByte([]byte("asvd"), c.fresh[i])), []byte(c.fresh[i+1:i+2]))
			}
			if got := drained(o, late); got != c.want {
				t.Errorf("left %s, want %s", got, c.want)
			}
			dropped := uint64(0)
			for i := range Classes {
				dropped += stats.mediaDrop[i].count().Packets
			}
			if want := uint64(len(c.old)+len(c.fresh)-len(c.want)) / 2; dropped != want || o.bytes != 0 {
				t.Errorf("%d counted as dropped, want %d; %d bytes", dropped, want, o.bytes)
			}
		})
	}
}

func TestOutboxRefusesWhatItDropped(t *testing.T) {
	now := time.Unix(1000, 0)
	o, stats := filled(t, now, "v1a2")
	now = now.Add(plainLimits.delay + 1)
	drained(o, now)
	if o.put(now, Video, []byte("3")) || !o.put(now, Speaker, []byte("4")) || !o.put(now, Audio, []byte("5")) {
		t.Error("the wrong class is refused")
	}
	drained(o, now)
	now = now.Add(dropHoldTime)
	if !o.put(now, Video, []byte("6")) {
		t.Error("the class is still refused after dropHoldTime")
	}
	if diff := cmp.Diff(Count{2, 2}, stats.mediaDrop[Video].count()); diff != "" {
		t.Error(diff)
	}
}

func TestAudioIsDroppedLast(t *testing.T) {
	now := time.Unix(1000, 0)
	o, _ := filled(t, now, "a1a2")
	o.put(now.Add(plainLimits.delay), Audio, []byte("3"))
	if got := drained(o, now.Add(plainLimits.audioDelay+1)); got != "a3" {
		t.Errorf("left %s", got)
	}
}

func TestOutboxIsBounded(t *testing.T) {
	now := time.Unix(1000, 0)
	o := newOutbox(new(peerStats))
	packet := make([]byte, 1200)
	fits := plainLimits.bytes / len(packet)
	for range fits {
		o.put(now, Audio, packet)
	}
	if !o.put(now, Audio, packet) || o.bytes > plainLimits.bytes || o.queues[Audio].len() != fits {
		t.Errorf("%d bytes, %d packets; want the oldest audio dropped", o.bytes, o.queues[Audio].len())
	}
	for range 10 {
		o.put(now, Video, packet)
	}
	if n := o.queues[Video].len(); n > 1 || o.bytes > plainLimits.bytes {
		t.Errorf("%d packets of video, %d bytes", n, o.bytes)
	}
	if o.put(now, Audio, make([]byte, wire.MaxDatagram+1)) || o.put(now, Audio, nil) {
		t.Error("accepted an empty or oversized datagram")
	}
	for range 10_000 {
		o.put(now, Discardable, packet)
		now = now.Add(time.Millisecond)
	}
	if o.bytes > plainLimits.bytes || cap(o.queues[Discardable].items) > 4*fits {
		t.Errorf("%d bytes, capacity %d", o.bytes, cap(o.queues[Discardable].items))
	}
}

func TestOutboxAllocatesNothing(t *testing.T) {
	now := time.Unix(1000, 0)
	o := newOutbox(new(peerStats))
	packet := make([]byte, 1200)
	once := func() {
		now = now.Add(time.Millisecond)
		o.put(now, Video, packet)
		o.put(now, Audio, packet)
		for range 2 {
			data, _ := o.get(now, Classes)
			release(data)
		}
	}
	allocs := testing.AllocsPerRun(1000, once)
	for i := 0; i < 4 && allocs > 0; i++ { // a sync.Pool loses items to the garbage collector and the race detector
		allocs = min(allocs, testing.AllocsPerRun(1000, once))
	}
	if allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}
