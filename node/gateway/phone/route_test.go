package phone

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[question](t, `{"pin":"123","asker":"a"}`)
	testrpc.Golden[finding](t, `{"rooms":["r"],"bound":true}`)
}
