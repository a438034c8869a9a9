package rtc

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[task](t, `{"sdp_session":{"session":"a.1","method":"PATCH","if_match":"*","ufrag":"u"}}`)
	testrpc.Golden[Error](t, `{"Status":404,"Reason":"why"}`)
}
