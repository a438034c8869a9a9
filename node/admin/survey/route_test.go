package survey

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[envelope[view]](t, `{"answer":{"sequencer":"a","encrypted":true}}`)
	testrpc.Golden[envelope[view]](t, `{"answer":{},"failure":"why"}`)
}
