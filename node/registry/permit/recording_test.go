package permit

import (
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestWhoOwnsAndDeletesARecording(t *testing.T) {
	ann := Caller{User: &rights.Person{Method: "account", ID: "ann"}}
	for name, c := range map[string]struct {
		caller            Caller
		room              string
		tenure            rights.Tenure
		required, deletes bool
		role              stored.Role
	}{
		"owner":              {caller: ann, room: "reef", role: stored.Owner, deletes: true},
		"required":           {caller: ann, room: "reef", role: stored.Owner, required: true},
		"required, operator": {caller: Caller{Operator: true}, role: stored.Owner, required: true, deletes: true},
		"name reused":        {caller: ann, room: "reef", tenure: 1},
		"kept out":           {caller: ann, room: "board"},
		"guest":              {},
	} {
		login := &registrytest.People{Rules: rights.Rules{{Rooms: []string{"board"}, Enter: []string{"board"}}}}
		login.Set(ann.User.Key(), rights.Standing{Status: rights.Active, Tenure: c.tenure, Person: ann.User})
		recording := &Recording{Owner: rights.Ref{Key: ann.User.Key()}, Required: c.required}
		v := Decide(login, c.caller, Subject{Name: c.room, Recording: recording})
		if v.Role != c.role || v.MayDelete != c.deletes {
			t.Errorf("%s: %+v", name, v)
		}
	}
}
