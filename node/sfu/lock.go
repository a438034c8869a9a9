package sfu

import "sync"

// withLock runs f with mu held and releases it even if f panics.
func withLock(mu *sync.Mutex, f func()) {
	mu.Lock()
	defer mu.Unlock()
	f()
}
