package gate

import "testing"

func TestOnlyOneEnters(t *testing.T) {
	var g gate
	if !bool(g.isEmpty()) || g.state() != "empty" || !g.enter(false) || g.enter(false) || g.state() != "full" {
		t.Fail()
	}
}

func TestBroken(t *testing.T) { t.Error(new(gate).restore(1, nil)) }
