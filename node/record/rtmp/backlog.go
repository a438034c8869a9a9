package rtmp

import (
	"cmp"
	"errors"
	"slices"
	"sync"
)

const (
	maxGroups     = 6
	maxGroupBytes = 8 << 20 // ten times what 2 s take
)

var (
	errEnded      = errors.New("the stream has ended")
	errNoKeyframe = errors.New("the encoder sends no keyframes")
)

// backlog holds the unsent FLV tags, and those that a new connection must begin with.
type backlog struct {
	changed chan struct{} // has a value after a change
	ended   chan struct{} // closed by end

	mu        sync.Mutex
	configs   []tag   // the latest of each type
	groups    [][]tag // each from a keyframe to the next
	sent      int     // tags of the first group
	lastBytes int     // of the last group
	err       error
}

func newBacklog() *backlog {
	return &backlog{changed: make(chan struct{}, 1), ended: make(chan struct{})}
}

func (b *backlog) push(t tag) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if t.isConfig() {
		b.configs = append(slices.DeleteFunc(b.configs, func(old tag) bool { return old.kind == t.kind }), t)
	}
	if t.isKeyframe() {
		if len(b.groups) == maxGroups {
			b.groups = nil
			b.sent = 0
		}
		b.groups = append(b.groups, nil)
		b.lastBytes = 0
	}
	if len(b.groups) == 0 {
		return nil
	}
	b.lastBytes += tagHeaderSize + len(t.body)
	if b.lastBytes > maxGroupBytes {
		return errNoKeyframe
	}
	last := &b.groups[len(b.groups)-1]
	*last = append(*last, t)
	b.signal()
	return nil
}

// end says that no more is pushed, and why if that is a fault.
func (b *backlog) end(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err == nil {
		b.err = cmp.Or(err, errEnded)
		close(b.ended)
		b.signal()
	}
}

func (b *backlog) signal() {
	select {
	case b.changed <- struct{}{}:
	default:
	}
}

// isReady reports whether a connection could begin. Its error says that none ever can.
func (b *backlog) isReady() (bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.groups) > 0 {
		return true, nil
	}
	return false, b.err
}

func (b *backlog) head() []tag {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.configs)
}

// skipToLatest makes the latest keyframe the next tag, even if it was sent before. The backlog must be ready.
func (b *backlog) skipToLatest() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.groups = slices.Delete(b.groups, 0, len(b.groups)-1)
	b.sent = 0
}

// pop returns the next tag, if there is one. Its error says that none will follow. The backlog must be ready.
func (b *backlog) pop() (t tag, ok bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.sent == len(b.groups[0]) {
		if len(b.groups) == 1 {
			return tag{}, false, b.err
		}
		b.groups = slices.Delete(b.groups, 0, 1)
		b.sent = 0
	}
	b.sent++
	return b.groups[0][b.sent-1], true, nil
}
