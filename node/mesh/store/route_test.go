package store

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[frame](t, `{"board":{"seen":{"x":{"at":1,"by":"a"}},"notes":{"x":{"at":1,"by":"a","value":2}}}}`)
}
