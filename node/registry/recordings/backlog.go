package recordings

import (
	"maps"
	"sync"
)

// backlog holds what callers that must not block have reported, until it is saved.
type backlog[T comparable] struct {
	mu      sync.Mutex
	values  map[string]T
	dropped int // beyond maxPending
}

// add replaces a waiting value by what combine makes of both.
func (b *backlog[T]) add(key string, value T, combine func(older, newer T) T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	older, isWaiting := b.values[key]
	switch {
	case b.values == nil:
		b.values = map[string]T{key: value}
	case isWaiting:
		b.values[key] = combine(older, value)
	case len(b.values) < maxPending:
		b.values[key] = value
	default:
		b.dropped++
	}
}

func (b *backlog[T]) get(key string) (T, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	value, ok := b.values[key]
	return value, ok
}

func (b *backlog[T]) snapshot() map[string]T {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.values)
}

func (b *backlog[T]) lost() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.dropped
}

// flush drops the values that save has taken without an error.
func (b *backlog[T]) flush(save func(map[string]T) error) error {
	saved := b.snapshot()
	if err := save(saved); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.values, func(key string, value T) bool { return saved[key] == value })
	return nil
}
