package menu

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
)

// call runs a menu whose prompts last a second, and whose attempts end at one place.
type call struct {
	*Menu
	start, now time.Time
	status     caller.Status
	heard      []Prompt
	searches   []string
	toggles    []Action
	isOver     bool
}

func newCall(place caller.Place) *call {
	now := time.Unix(1_800_000_000, 0)
	return &call{Menu: New(now, false, func(Prompt) int { return 50 }), start: now, now: now, status: caller.Status{Place: place}}
}

func (c *call) apply(a Action) {
	switch a {
	case Search:
		c.searches = append(c.searches, c.PIN())
		c.Follow(c.now, c.status)
	case HangUp:
		c.isOver = true
	case ToggleMute, ToggleHand:
		c.toggles = append(c.toggles, a)
	case Nothing:
	}
}

func (c *call) press(keys string) *call {
	for _, key := range []byte(keys) {
		c.apply(c.Key(c.now, key))
	}
	return c
}

// wait notes the prompts that are played to their end.
func (c *call) wait(d time.Duration) *call {
	for end := c.now.Add(d); c.now.Before(end) && !c.isOver; c.now = c.now.Add(20 * time.Millisecond) {
		if p, frame := c.Play(); frame == 49 {
			c.heard = append(c.heard, p)
		}
		c.apply(c.Tick(c.now))
	}
	return c
}

func TestEnteringAPIN(t *testing.T) {
	for keys, want := range map[string][]string{
		"1234567890#":               {"1234567890"},
		"#1234567890##":             {"1234567890"},
		"1234567890":                {"1234567890"},
		"99*12345A67890#":           {"1234567890"},
		"123456789#":                nil,
		"123456789012345678901234#": nil,
	} {
		if c := newCall(caller.Inside).press(keys).wait(5 * time.Second); !slices.Equal(c.searches, want) {
			t.Errorf("%s searches for %q", keys, c.searches)
		}
	}
}

func TestThreePINsPerCall(t *testing.T) {
	c := newCall(caller.Early)
	for _, keys := range []string{"1111111111#", "12#", "2222222222#", "3333333333#", "4444444444#", "5555555555#"} {
		c.press(keys).wait(2 * time.Second)
	}
	if want := []Prompt{NotFound, Invalid, NotFound, NotBegun, Goodbye}; !slices.Equal(c.heard, want) || !c.isOver {
		t.Errorf("heard %q, want %q and the end", c.heard, want)
	}
	if got := slices.Compact(c.searches); !slices.Equal(got, []string{"1111111111", "2222222222", "3333333333"}) {
		t.Errorf("searched for %q", got)
	}
}

func TestEveryWaitEnds(t *testing.T) {
	for _, test := range []struct {
		place   caller.Place
		keys    string
		lasts   time.Duration
		prompts []Prompt
	}{
		{caller.Early, "", time.Minute, []Prompt{Welcome, Goodbye}},
		{caller.Early, "1234567890#", 5 * time.Minute, []Prompt{NotFound, Goodbye}},
		{caller.Joining, "1234567890#", 5 * time.Minute, []Prompt{Goodbye}},
		{caller.Lobby, "1234567890#", 10 * time.Minute, []Prompt{Lobby, Goodbye}},
	} {
		c := newCall(test.place).press(test.keys).wait(time.Hour)
		if over := c.now.Sub(c.start) - test.lasts; over < 0 || over > 2*time.Second || !slices.Equal(slices.Compact(c.heard), test.prompts) {
			t.Errorf("%+v: heard %q in %v", test, c.heard, c.now.Sub(c.start))
		}
	}
	c := newCall(caller.Early)
	for range 100 {
		c.press("1*").wait(time.Second)
	}
	if !c.isOver {
		t.Error("keys keep a call without a PIN alive")
	}
}

func TestNoKeyCutsANoticeShort(t *testing.T) {
	c := newCall(caller.Inside)
	c.status.Outputs = caller.Recording | caller.Captions
	c.press("1234567890#")
	for i := 0; !c.IsHeard(); i++ {
		c.status.Hand = i%2 == 0
		c.Follow(c.now, c.status)
		c.press("*9#").wait(100 * time.Millisecond)
	}
	if !slices.Equal(c.heard, []Prompt{Recording, Captions}) {
		t.Errorf("the caller is heard after %q", c.heard)
	}
}

func TestAutomaticCaptionsAreAnnouncedAfterTypedOnes(t *testing.T) {
	c := newCall(caller.Inside).press("1234567890#").wait(5 * time.Second)
	for _, outputs := range []caller.Outputs{caller.Captions, caller.Captions | caller.Recognition, 0, caller.Captions | caller.Recognition} {
		c.status.Outputs = outputs
		c.Follow(c.now, c.status)
		c.wait(5 * time.Second)
	}
	if !slices.Equal(c.heard, []Prompt{Joined, Captions, Captions, Captions}) {
		t.Errorf("heard %q", c.heard)
	}
}

func TestCommandsNeedAStarJustBefore(t *testing.T) {
	c := newCall(caller.Inside).press("1234567890#69*").wait(5 * time.Second).press("6*16**6*9")
	if !slices.Equal(c.toggles, []Action{ToggleMute, ToggleHand}) {
		t.Errorf("actions %v", c.toggles)
	}
}
