package operator

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[task](t, `{"list_rooms":{"from":"a","after":"r","limit":5}}`)
	testrpc.Golden[task](t, `{"intervene":{"room":"r","participant":"0000000a","reason":"x","by":{"kind":"operator"}}}`)
	testrpc.Golden[reply](t, `{"room_page":{"shares":[{"room":"r","encrypted":true,"moderators":["1"],"others":["2"]}],
		"more":true,"partial":true,"withheld":1}}`)
	testrpc.Golden[reply](t, `{"verdict":{"outcome":"applied","removed":2,"sequencer":"b"},"failure":"why"}`)
}
