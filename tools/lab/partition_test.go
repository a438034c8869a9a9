//go:build lab && long && linux

package lab_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	partitionTime = 75 * time.Second
	// convergenceTimeout bounds the time from healing until all nodes agree.
	convergenceTimeout = 20 * time.Second
	// evictionTimeout bounds the additional time until a participant without the password is removed.
	evictionTimeout = 5 * time.Second
)

// TestPartition splits five nodes three against two, with participants on both sides. One side locks the room while
// somebody joins on the other. After the merge, only that participant is removed.
func TestPartition(t *testing.T) {
	const room, password = "divided", "open sesame"
	one, other := []string{"eu", "us", "ap"}, []string{"sa", "af"}
	topology := lab.Topology{}
	for _, region := range slices.Concat(one, other) {
		for _, before := range topology.Regions {
			topology.Links = append(topology.Links, lab.Link{A: before.Name, B: region, Impairment: wan.Impairment{Delay: 30 * ms}})
		}
		topology.Regions = append(topology.Regions, lab.Region{Name: region})
	}
	m := newMesh(t, topology, slices.Concat(one, other)...)
	listeners := map[string]*listener{} // by region; the first one moderates
	var all []*listener
	for _, region := range slices.Concat(one, other) {
		l, err := m.listen(region, room, "")
		if err != nil {
			t.Fatal(err)
		}
		defer l.leave()
		listeners[region] = l
		all = append(all, l)
	}
	of := func(regions []string) (some []*listener) {
		for _, r := range regions {
			some = append(some, listeners[r])
		}
		return some
	}
	m.awaitRosters(15*time.Second, all, all)
	for _, l := range all {
		l.checkChat(t, "before, from "+l.region, all...)
	}

	started := time.Now()
	if err := m.lab.PartitionSides(one, other); err != nil {
		t.Fatal(err)
	}
	for _, side := range [][]*listener{of(one), of(other)} {
		m.awaitRosters(grace+detectionTime, side, side)
		for _, l := range side {
			l.checkChat(t, "apart, from "+l.region, side...)
		}
	}
	t.Logf("each side has formed its own meeting %.1f s after the cut", time.Since(started).Seconds())
	lock(t, listeners["eu"].Participant, password)
	m.checkRefused("us", room, "")
	m.checkRefused("ap", room, "wrong")
	admitted, err := m.listen("us", room, password)
	if err != nil {
		t.Fatalf("with the password: %v", err)
	}
	defer admitted.leave()
	intruder, err := m.listen("sa", room, "")
	if err != nil {
		t.Fatal(err)
	}
	defer intruder.leave()
	m.awaitRosters(5*time.Second, append(of(other), intruder), append(of(other), intruder))
	intruder.checkChat(t, "is anybody here?", append(of(other), intruder)...)
	time.Sleep(time.Until(started.Add(partitionTime)))

	healed := time.Now()
	if err := m.lab.HealSides(one, other); err != nil {
		t.Fatal(err)
	}
	stay := append(slices.Clone(all), admitted)
	if err := lab.Eventually(t.Context(), convergenceTimeout, func(ctx context.Context) error { return m.checkConverged(ctx, room) }); err != nil {
		t.Errorf("no agreement after healing: %v", err)
	}
	t.Logf("agreement %.1f s after healing", time.Since(healed).Seconds())
	out := fmt.Sprintf("%s is out", intruder.Endpoint())
	for _, l := range append(slices.Clone(stay), intruder) {
		ctx, cancel := context.WithDeadline(t.Context(), healed.Add(convergenceTimeout+evictionTimeout))
		if err := l.Await(ctx, out, func(s participant.State) bool { return s.Occupants[intruder.Endpoint()] == "" }); err != nil {
			t.Errorf("%s: %v", l.region, err)
		}
		cancel()
	}
	t.Logf("the intruder is out %.1f s after the healing", time.Since(healed).Seconds())
	m.awaitRosters(time.Until(healed.Add(convergenceTimeout+evictionTimeout)), stay, stay)
	for _, l := range stay {
		l.checkChat(t, "after, from "+l.region+" "+l.Endpoint(), stay...)
		for _, d := range l.departures(started) {
			if d.endpoint == l.Endpoint() {
				t.Errorf("the listener of %s was told at %v that it left, with status %v", l.region, d.at.Sub(healed), d.statuses)
			}
		}
	}
	for _, region := range []string{"eu", "sa", "af"} {
		m.checkRefused(region, room, "")
	}
	m.hearEachOther(stay)
}

// checkRefused checks that a region's node rejects a password. It retries, because over a 30 ms link the node may not know
// of the lock yet; it then admits the client and removes it later.
func (m *mesh) checkRefused(region, room, password string) {
	m.Helper()
	l, err := m.listen(region, room, password)
	for started := time.Now(); err == nil; l, err = m.listen(region, room, password) {
		l.leave()
		if time.Since(started) > 2*time.Second {
			m.Errorf("%s admits a client with the password %q", region, password)
			return
		}
		time.Sleep(100 * ms)
	}
	if !strings.Contains(err.Error(), "not-authorized") {
		m.Errorf("in %s with the password %q: %v, want not-authorized", region, password, err)
	}
}

// awaitRosters waits until the roster of each of some is exactly the others, itself and the focus.
func (m *mesh) awaitRosters(timeout time.Duration, some, others []*listener) {
	m.Helper()
	var want []string
	for _, o := range others {
		want = append(want, o.Endpoint())
	}
	slices.Sort(want)
	ctx, cancel := context.WithTimeout(m.Context(), timeout)
	defer cancel()
	for _, l := range some {
		roster := func() []string {
			return slices.DeleteFunc(l.roster(), func(nick string) bool { return nick == "focus" })
		}
		if err := l.Await(ctx, "the roster", func(participant.State) bool { return slices.Equal(roster(), want) }); err != nil {
			m.Errorf("%s: %v\n%s", l.region, err, cmp.Diff(want, roster()))
		}
	}
}

// checkConverged returns an error unless the nodes agree on membership, on the room's participants and their nodes, and on its sequencer.
func (m *mesh) checkConverged(ctx context.Context, room string) error {
	if err := m.cluster.CheckMembership(ctx); err != nil {
		return err
	}
	rooms, err := m.rooms(ctx, room)
	if err != nil {
		return err
	}
	type state struct {
		Sequencer string
		Nodes     []string
		People    []string
	}
	var first state
	for k, n := range m.cluster.Members {
		r := rooms[n.Name]
		s := state{Sequencer: r.Sequencer, Nodes: slices.Sorted(slices.Values(r.Nodes))}
		for _, p := range r.Participants {
			s.People = append(s.People, p.ID+" at "+p.Node)
		}
		slices.Sort(s.People)
		if k == 0 {
			first = s
		}
		if diff := cmp.Diff(first, s); diff != "" {
			return fmt.Errorf("%s and %s: %s", m.cluster.Members[0].Region, n.Region, diff)
		}
	}
	if len(first.Nodes) != len(m.cluster.Members) || first.Sequencer == "" {
		return fmt.Errorf("all agree on %+v", first)
	}
	return nil
}

// hearEachOther waits until each listener receives the audio of exactly the others, without duplicates.
func (m *mesh) hearEachOther(people []*listener) {
	m.Helper()
	if err := lab.Eventually(m.Context(), 15*time.Second, func(context.Context) error {
		for _, l := range people {
			l.roll.Take()
		}
		time.Sleep(time.Second)
		var errs []error
		for _, l := range people {
			heard := map[string]bool{}
			for h := range l.roll.Take() {
				heard[h.Source] = true
			}
			want := map[string]bool{}
			for _, other := range people {
				if other != l {
					want[other.Endpoint()+"-a0"] = true
				}
			}
			if diff := cmp.Diff(want, heard); diff != "" {
				errs = append(errs, fmt.Errorf("the listener of %s: %s", l.region, diff))
			}
		}
		return errors.Join(errs...)
	}); err != nil {
		m.Error(err)
	}
	for _, l := range people {
		if n := l.roll.Duplicates(); n != 0 {
			m.Errorf("the listener of %s got %d packets twice", l.region, n)
		}
	}
}

// lock gives a room a password.
func lock(t *testing.T, moderator *participant.Participant, password string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	answer, err := moderator.Stream().Request(ctx, moderator.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><x type="submit" xmlns="jabber:x:data">`+
		`<field var="FORM_TYPE"><value>http://jabber.org/protocol/muc#roomconfig</value></field>`+
		`<field var="muc#roomconfig_roomsecret"><value>`+password+`</value></field></x></query>`)
	if err == nil && answer.Attr("type") != "result" {
		err = errors.New(string(answer.Raw))
	}
	if err != nil {
		t.Fatalf("lock the room: %v", err)
	}
}
