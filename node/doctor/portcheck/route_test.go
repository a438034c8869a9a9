package portcheck

import (
	"testing"

	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[reach.Request](t, `{"from":"a","probes":
		[{"kind":"ice","addr":"192.0.2.1:80","ufrag":"u","pwd":"p","name":"n","owner":"pages"}]}`)
	testrpc.Golden[reach.Response](t, `{"results":[{},{"error":"no answer"}]}`)
}
