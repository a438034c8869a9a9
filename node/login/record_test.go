package login

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func verdict(right *bool) string {
	if right == nil {
		return "role"
	}
	return fmt.Sprint(*right)
}

func TestRecordRight(t *testing.T) {
	d := newDeployment(t)
	d.load(`login:
  tokens: {issuer: app, secret-file: /etc/atoll/token-secret}
  rooms:
    - {name: class, record: tutors}
    - {name: board, record: []}
    - {name: plaza, enter: everybody, record: everybody}
    - {name: shut, enter: staff, record: users}
    - {name: blank}
    - {enter: everybody}
`)
	features := func(f any) object { return object{"context": object{"features": f}} }
	all := features(object{"recording": true, "livestreaming": "true"})
	for _, c := range []struct {
		claims     object // nil: a guest
		room, want string
	}{
		{nil, "any", "role role"},
		{nil, "plaza", "true true"},
		{object{}, "any", "role role"},
		{object{}, "blank", "role role"},
		{object{"moderator": true}, "class", "false false"},
		{object{"moderator": false, "groups": "Tutors"}, "class", "true true"},
		{object{}, "shut", "role role"},
		{all, "any", "true true"},
		{all, "board", "false false"},
		{features(object{"recording": true}), "any", "true false"},
		{features(object{"recording": "false", "livestreaming": true}), "plaza", "false true"},
		{features(object{"recording": []any{true}}), "any", "false false"},
		{features([]any{}), "any", "false false"},
		{features(nil), "any", "role role"},
	} {
		person := ""
		if c.claims != nil {
			claims, err := json.Marshal(c.claims)
			if err != nil {
				t.Fatal(err)
			}
			if person, err = d.Identify(t.Context(), mint(t, string(claims[1:len(claims)-1]))); err != nil {
				t.Fatalf("%v: %v", c.claims, err)
			}
		}
		r := d.Rights(person, c.room)
		if got := verdict(r.Record) + " " + verdict(r.Stream); got != c.want {
			t.Errorf("%v in %s may record and stream: %s, want %s", c.claims, c.room, got, c.want)
		}
	}
}

func TestIncompleteRuleOnlyRestrictsRecording(t *testing.T) {
	rules := rights.Rules{{Record: []string{"a", "b"}, Incomplete: true}, {Rooms: []string{"x"}, Record: []string{"b", "c"}}}
	for _, c := range []struct{ group, room, want string }{{"a", "x", "false"}, {"b", "x", "true"}, {"c", "x", "false"}, {"a", "y", "role"}, {"c", "y", "false"}} {
		if got := verdict(rules.Of(&rights.Person{Groups: []string{c.group}}, c.room).Record); got != c.want {
			t.Errorf("%s in %s: %s, want %s", c.group, c.room, got, c.want)
		}
	}
}
