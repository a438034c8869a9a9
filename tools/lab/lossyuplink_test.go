//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestLossyUplink drops 20 % of one participant's uplink packets. The other page must mark that tile's connection as
// weak, and clear the mark when the loss ends.
func TestLossyUplink(t *testing.T) {
	m := meet(t, []guest{{}, {}})
	lose := func(share float64) {
		if err := m.lab.Change(place(2), "hub", func(i *wan.Impairment) { i.Loss = share }); err != nil {
			t.Fatal(err)
		}
	}
	marked := fmt.Sprintf(`[...document.querySelectorAll(".tile .weak")].map((mark) => mark.closest(".tile").querySelector("bdi").textContent).join() === %q`, name(2))
	lose(0.2)
	started := time.Now()
	if err := m.pages[0].Wait(marked, 20*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Logf("marked after %.1f s", time.Since(started).Seconds())
	if said, err := m.pages[0].Texts(`[data-testid="weak"] p`); err != nil || !slices.Equal(said, []string{name(2) + " has a weak connection"}) {
		t.Errorf("announced text %q: %v", said, err)
	}
	m.awaitDownlinkWarning(1, "Your connection is weak", 5*time.Second)
	lose(0)
	started = time.Now()
	if err := m.pages[0].Wait(`document.querySelector(".tile .weak") === null`, 30*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Logf("cleared after %.1f s", time.Since(started).Seconds())
	m.awaitDownlinkWarning(1, "", 5*time.Second)
}
