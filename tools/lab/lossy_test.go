//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestLossyUplink: a fifth of what one of two sends is lost on the way to the node. The other reads at whose tile the line is weak, and no
// longer when it is not.
func TestLossyUplink(t *testing.T) {
	m := meet(t, []guest{{}, {}})
	lose := func(share float64) {
		if err := m.lab.Change(place(2), "hub", func(i *wan.Impairment) { i.Loss = share }); err != nil {
			t.Fatal(err)
		}
	}
	marked := fmt.Sprintf(`[...document.querySelectorAll(".tile .weak")].map((mark) => mark.closest(".tile").querySelector("bdi").textContent).join() === %q`, name(2))
	lose(0.2)
	begun := time.Now()
	if err := m.pages[0].Wait(marked, 20*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Logf("marked after %.1f s", time.Since(begun).Seconds())
	if said, err := m.pages[0].Texts(`[data-testid="weak"] p`); err != nil || !slices.Equal(said, []string{name(2) + " has a weak connection"}) {
		t.Errorf("%q is read out: %v", said, err)
	}
	m.says(1, "Your connection is weak", 5*time.Second)
	lose(0)
	begun = time.Now()
	if err := m.pages[0].Wait(`document.querySelector(".tile .weak") === null`, 30*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Logf("no longer after %.1f s", time.Since(begun).Seconds())
	m.says(1, "", 5*time.Second)
}
