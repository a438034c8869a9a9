package rights

import "testing"

func TestLookalikeGetsARulesRestrictionsAndNoGrant(t *testing.T) {
	everybody := []string{Everybody}
	closed := Rules{{Rooms: []string{"demo", "t/board-*"}}, {Open: everybody}}
	for name, want := range map[string]bool{
		"de%e2%80%8bmo": false, "demo%20%e2%80%8b": false, "[t%e2%80%8b]board-1": false, "fr%e2%80%8bee": true,
	} {
		if got := closed.Of(nil, name).Enter; got != want {
			t.Errorf("a guest enters %s: %v", name, got)
		}
	}
	if (Rules{{Rooms: []string{"demo"}, Open: everybody}}).Of(nil, "de%e2%80%8bmo").Enter {
		t.Error("a lookalike of an open room is open")
	}
}
