package preview

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[request](t, `{"from":"a","glance":
		{"room":"r","person":"p","may_host":true,"host_key":"h","seat":"s","check":"c"}}`)
	testrpc.Golden[response](t, `{"answer":{"count":2,"names":["Ann"]},"holders":["b"]}`)
}
