package node

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// The paths are part of the protocol between nodes. Each package pins the rest of its JSON.
func TestNodeServesEveryRoute(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		f.found("")
		view := f.machines[0].cluster
		for path, c := range map[string]struct{ request, responsePrefix string }{
			"/v1/captioner":          {`{"room":"r"}`, `{}`},
			"/v1/glances":            {`{"glance":{"room":"r"}}`, `{}`},
			"/v1/name-claims":        {`{}`, `null`},
			"/v1/notes":              {`{"board":{}}`, `{"board":{"seen":`},
			"/v1/probes":             {`{"probes":[]}`, `{"results":[]}`},
			"/v1/recordings":         {`{"op":"find"}`, `{"failure":"invalid ID"}`},
			"/v1/rooms":              {`{"list_rooms":{"limit":1}}`, `{"room_page":{}}`},
			"/v1/sdp-sessions":       {`{"sdp_session":{}}`, `{"Status":404,`},
			"/v1/survey/node":        {`{}`, `{"answer":{`},
			"/v1/survey/room":        {`"r"`, `{"answer":{}`},
			"/v1/survey/settings":    {`{}`, `{"answer":{`},
			"/v1/telephone-accounts": {`"trunk"`, `false`},
			"/v1/telephone-pins":     {`{"pin":"1"}`, `{}`},
			"/v1/webhook-leases":     {`{"lifecycle":{}}`, `null`},
		} {
			got, err := rpc.Call[json.RawMessage](t.Context(), view, view.Peers()[0], path, json.RawMessage(c.request))
			if err != nil || !strings.HasPrefix(string(got), c.responsePrefix) {
				t.Errorf("%s: got %.100s, %v; want %s", path, got, err, c.responsePrefix)
			}
		}
	})
}
