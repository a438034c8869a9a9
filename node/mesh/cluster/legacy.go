package cluster

import (
	"context"
	"encoding/json"
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// legacyPaths maps the key that marks a task of a release without RPC to its route. Such a release sends every request as
// the task of a [member.Query].
var legacyPaths = map[string]string{
	"board": PathNotes, "ledger": PathAccounts, "mirror": PathAccounts, "lifecycle": PathLeases, "recordings": PathRecordings,
	"list_rooms": PathRooms, "intervene": PathRooms, "sdp_session": PathSessions, "probes": PathProbes,
}

// ServeLegacy answers only the requests of older releases.
func (r Route) ServeLegacy(h Handler) { r.legacy.Store(r.path, h) }

// HandleTask answers the task of an older release.
func (v *View) HandleTask(ctx context.Context, from netip.Addr, task []byte) []byte {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(task, &fields) // what has no fields has no handler
	for key := range fields {
		stored, _ := v.legacy.Load(legacyPaths[key])
		if h, ok := stored.(Handler); ok {
			return h(ctx, from, task)
		}
	}
	return nil
}

func (v *View) askLegacy(ctx context.Context, peer member.Member, task []byte) ([]byte, error) {
	answer, err := member.SendQuery(ctx, v.cfg.Network, v.cfg.Keyring.Primary(), peer.Addr, member.Query{From: v.cfg.Name, Task: task})
	if err == nil && answer.From != peer.Name { // another node has taken its address
		return nil, errNotMember
	}
	return answer.Result, err
}
