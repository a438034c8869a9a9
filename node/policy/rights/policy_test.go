package rights

import (
	"testing"

	"pgregory.net/rapid"
)

func TestPolicyGrantsWhatBothListsGrant(t *testing.T) {
	some := func(words ...string) *rapid.Generator[[]string] {
		return rapid.SliceOfN(rapid.SampledFrom(words), 0, 2)
	}
	who := some(Everybody, Users, Nobody, "staff", "pupils")
	rules := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Rule {
		return Rule{
			Rooms: some("a", "a*", "b").Draw(t, "rooms"), Incomplete: rapid.Bool().Draw(t, "incomplete"),
			Open: who.Draw(t, "open"), Enter: who.Draw(t, "enter"), Moderate: who.Draw(t, "moderate"), Record: who.Draw(t, "record"),
		}
	}), 0, 3)
	// A promoted person was made a moderator during the meeting.
	abilities := func(r Rights, promoted bool) []bool {
		may := func(right *bool) bool {
			return r.Enter && (right != nil && *right || right == nil && (r.Host || promoted))
		}
		return []bool{r.Open, r.Enter, r.Host, !r.Follower, may(r.Record), may(r.Stream)}
	}
	people := []*Person{nil, {}, {Groups: []string{"staff"}}, {Groups: []string{"pupils"}, Records: new(true)}, {Moderates: new(true), Streams: new(false)}}
	check := func(t *rapid.T) {
		p := Policy{Cluster: rules.Draw(t, "cluster"), Own: new(Rules(rules.Draw(t, "own")))}
		promoted := rapid.Bool().Draw(t, "promoted")
		for _, person := range people {
			for _, room := range []string{"a", "ab", "b"} {
				a, b := abilities(p.Cluster.Of(person, room), promoted), abilities(p.Own.Of(person, room), promoted)
				for i, got := range abilities(p.Of(person, room), promoted) {
					if got != (a[i] && b[i]) {
						t.Fatalf("ability %d of %+v in %s is %v; the lists say %v and %v", i, person, room, got, a[i], b[i])
					}
				}
				if person == nil {
					continue
				}
				if reason, _ := p.Explain(person, room); (reason == "") != (a[0] && b[0]) || (reason != RoomEnter) != (a[1] && b[1]) {
					t.Fatalf("%+v in %s: the reason is %q", person, room, reason)
				}
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		for range 20 { // few pairs of lists let a person in and also differ about recording
			check(t)
		}
	})
}

func TestEitherListKeepsTelephonesOut(t *testing.T) {
	for _, first := range []string{Everybody, Users} {
		for _, second := range []string{Everybody, Users} {
			with, without := Rules{{Enter: []string{first}, NoTelephone: true}}, Rules{{Enter: []string{second}}}
			for _, p := range []Policy{{with, &without}, {without, &with}} {
				if !p.Of(nil, "board").NoTelephone {
					t.Errorf("%v and %v let callers in", p.Cluster, *p.Own)
				}
			}
		}
	}
}
