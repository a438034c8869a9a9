package bridge

import (
	"testing"
	"time"
)

func TestBucket(t *testing.T) {
	now := time.Unix(0, 0)
	b := newBucket(bucketRate, bucketBurst)
	allowed := func() (n int) {
		for b.take(now, 1) == 0 {
			n++
		}
		return n
	}
	if n := allowed(); n != bucketBurst {
		t.Errorf("%d at once, want %d", n, bucketBurst)
	}
	if wait := b.take(now, bucketRate-1); wait != time.Second {
		t.Errorf("%v for what takes a second", wait)
	}
	now = now.Add(2 * time.Second)
	if n := allowed(); n != bucketRate {
		t.Errorf("%d a second after the debt was paid, want %d", n, bucketRate)
	}
	now = now.Add(time.Hour)
	if n := allowed(); n != bucketBurst {
		t.Errorf("%d after an hour, want %d", n, bucketBurst)
	}
}

// TestSteering: a mouse is read as fast as it moves, on one screen or on all.
func TestSteering(t *testing.T) {
	for _, c := range []struct {
		what, to string
		each     time.Duration
	}{
		{"a mouse on somebody's screen", "05cf9031", time.Second / 240},
		{"a pointer that all see", "", time.Second / 100},
	} {
		now := time.Unix(0, 0)
		b := newBucket(bucketRate, bucketBurst)
		for i := range int(time.Minute / c.each) {
			if wait := b.take(now, price(EndpointMessage{To: c.to})); wait > 0 {
				t.Errorf("%s: not read for %v after %v", c.what, wait, time.Duration(i)*c.each)
				break
			}
			now = now.Add(c.each)
		}
	}
}
