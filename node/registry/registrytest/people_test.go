package registrytest

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func TestReusedNameHasANewTenure(t *testing.T) {
	var people People
	first := rights.Ref{Key: "account:ann"}
	people.Leave(time.Unix(1, 0), first.Key)
	people.Remember(&rights.Person{Method: "account", ID: "ann"})
	standing := people.Standing(first.Key)
	if standing.Status != rights.Active || !first.HasLeft(standing) {
		t.Errorf("got %+v", standing)
	}
}
