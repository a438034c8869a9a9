package captioner

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[request](t, `{"from":"a","room":"r","key":"k","post":{"seq":1,"language":"de","text":"hi"}}`)
	testrpc.Golden[response](t, `{"holds":true,"sequencer":"b","decided":true,"refusal":"x","seq":1,"holders":["c"]}`)
}
