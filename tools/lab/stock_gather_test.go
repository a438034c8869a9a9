//go:build lab && long && linux

package lab_test

import (
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestStockClientsGather has lib-jitsi-meet reach two nodes of a region, so that one client is forwarded. Then the
// meeting's only node is killed.
func TestStockClientsGather(t *testing.T) {
	library := stock(t)
	r := newFailoverRig(t, siblingDelay, twoSites...)
	r.startWithZone()
	time.Sleep(3 * time.Second) // the nodes exchange their census
	query := url.Values{"node": {"https://" + zoneName}, "room": {failoverRoom}, "codec": {"VP8"}, "camera": {"180"}}
	for i, site := range r.sites {
		home := r.lab.Client(lab.Home(site))
		r.useRacingResolver(home, r.lab.Node(site).Addr())
		r.launch(home, "chromium")
		v := r.people[i]
		v.home = site
		r.openStockWith(v, library, query)
		r.must(v.page.Eval(gapsScript, nil))
		r.awaitStock(v)
	}
	r.awaitVideo(r.people...)
	r.hidePages()
	holder := r.holder()
	if len(r.servedBy(holder)) != 2 {
		t.Fatal("the meeting is split")
	}

	r.awaitArmed()
	d := r.fail(holder, processKilled)
	time.Sleep(3 * stockBar)
	for v, missed := range r.missed(d.at) {
		if missed.audio > stockBar {
			t.Errorf("%v has no audio for %v", v, missed.audio)
		}
	}
	// The other client's resolver knows only the dead node.
	d.victims = slices.DeleteFunc(d.victims, func(v *visitor) bool { return v.home == holder.Region })
	r.awaitResumed(d)
	r.stock = d.victims[0]
	r.checkNobodyLeft(d.at)
}
