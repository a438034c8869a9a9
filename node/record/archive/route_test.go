package archive

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[task](t, `{"op":"read","from":"a","id":"i","tag":"t","holder":"h","kind":".webm","offset":1,
		"digest":"d","patient":true,"own":true,"recall":true}`)
	testrpc.Golden[reply](t, `{"copies":[{"version":1,"id":"i","tag":"t","room":"r","node":"a",
		"started":"2027-01-01T00:00:00Z","milliseconds":1,"bytes":2,"timeline_bytes":3,"parts":["t"],"generation":1,
		"holder":"a","state":"stored","ended":true,"failures":1}],
		"deleted":["d"],"withheld":["w"],"inside":["b"],"writing":true,"revoked":true,"digest":"d","failure":"why",
		"foreign":{"i":"o"},"unreadable":{"i":"why"},"removed":true}`)
}
