package recordings

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// Trail is the node's audit trail. Record may wait for the disk.
type Trail interface {
	IsOn() bool
	Record(...audit.Entry)
}

func (s Routes) record(c api.Caller, v view, id string, e audit.Entry) {
	e.Actor = c.Actor
	e.Target = audit.Party{Kind: audit.Recording, ID: id}
	e.Room = v.name()
	if s.Trail != nil {
		s.Trail.Record(e)
	}
}

// A list has a pass for each recording, which is no entry. While the trail is on, a pass has a holder instead: a digest by which any node
// finds its user among the few who have a role.
func holderOf(id string, p audit.Party) string {
	sum := sha256.Sum256([]byte(id + " " + p.Label()))
	return hex.EncodeToString(sum[:8])
}

// viaPass is the method of a party whose pass was used, by whomever.
const viaPass = "pass"

func coHost(handle string) audit.Party { return audit.Party{Kind: audit.User, ID: "co-host:" + handle} }

func (s Routes) passHolder(c api.Caller, v view) string {
	if s.Trail == nil || !s.Trail.IsOn() {
		return ""
	}
	holder := audit.Party{Kind: c.Actor.Kind, ID: c.Actor.ID}
	if c.User != nil && v.role == stored.CoHost {
		if at := slices.IndexFunc(v.room.CoHosts, func(h string) bool { return slices.Contains(c.User.Handles(), h) }); at >= 0 {
			holder = coHost(v.room.CoHosts[at])
		}
	}
	return holderOf(v.record.ID, holder)
}

// HolderOf returns for whom a pass was made, if that is still somebody with a role.
func (o *Owners) HolderOf(g sharelink.Grant) (audit.Party, bool) {
	r, _ := o.get(g.ID)
	candidates := []audit.Party{{Kind: audit.Operator}, {Kind: audit.User, ID: r.User}}
	if room := o.roomOf(r); room != nil {
		candidates = append(candidates, audit.Party{Kind: audit.User, ID: room.Owner}, audit.Party{Kind: audit.HostKey, ID: room.ID})
		for _, handle := range room.CoHosts {
			candidates = append(candidates, coHost(handle))
		}
	}
	for _, p := range candidates {
		p.Method = viaPass
		if holderOf(g.ID, p) == g.Holder {
			return p, true
		}
	}
	return audit.Party{}, false
}
