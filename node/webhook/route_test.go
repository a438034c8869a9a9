package webhook

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[frame](t, `{"lifecycle":{"leases":[{"room":"r","meeting":"m","ended":true}],
		"subjects":["s"],"awaited":["w"]}}`)
}
