package gate

import (
	"log/slog"
	"sync"
)

type gate struct {
	mu              sync.Mutex
	inside, refused int
}

func (g *gate) enter(banned bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.inside >= 1 || banned {
		slog.Debug("refused", "full", g.inside >= 1)
		g.refused++
		return false
	}
	g.inside++
	return true
}

func (g *gate) restore(n int, err error) error {
	if err != nil {
		return err
	}
	g.inside = n
	return nil
}

func (g *gate) state() string {
	switch {
	case g.inside > 0:
		return "full"
	}
	return "empty"
}

type verdict bool

func (g *gate) isEmpty() verdict { return g.inside == 0 }
