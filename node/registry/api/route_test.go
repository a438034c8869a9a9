package api

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRouteJSON(t *testing.T) {
	testrpc.Golden[claimRequest](t, `{"name":"r","ticket":"t"}`)
	testrpc.Golden[claimResponse](t, `{"granted":true,"in_use":true,"meeting":"m"}`)
}
