package recordings

import (
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/api"
)

// Trail is the node's audit trail. Record may wait for the disk.
type Trail interface {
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

// viaPass is the method of a party whose pass was used, by whomever.
const viaPass = "pass"

// HolderOf returns for whom a pass in a list was made, which is no entry of the trail.
func (o *Owners) HolderOf(g sharelink.Grant) (audit.Party, bool) {
	m, _ := o.makerOf(g.Holder)
	switch {
	case g.Holder == operatorsPass:
		return audit.Party{Kind: audit.Operator, Method: viaPass}, true
	case g.HostKey != 0:
		r, _ := o.get(g.ID)
		return audit.Party{Kind: audit.HostKey, ID: r.Room, Method: viaPass}, true
	}
	return audit.Party{Kind: audit.User, ID: m.Key, Method: viaPass}, m.Session != "" && m.Needs != rankUser
}
