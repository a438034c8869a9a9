package history

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[request[string]](t, `{"rooms":["h"],"from":"2027-01-01T00:00:00Z","to":"2027-01-02T00:00:00Z",
		"before":{"micros":1,"seq":2},"limit":3,"filter":"f"}`)
	testrpc.Golden[reply[string]](t, `{"status":"ok","records":[{"micros":1,"seq":2,"record":"r"}],"more":true,
		"oldest":"2027-01-01T00:00:00Z","withheld":true}`)
}
