package conference

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// viewerCountInterval is fixed, so that signalling does not depend on how many viewers come and go.
	viewerCountInterval = 5 * time.Second
	// viewerCountLifetime lets one report get lost.
	viewerCountLifetime = 2*viewerCountInterval + time.Second
)

// viewerCount sums the viewers of a broadcast over the room's nodes, and tells the local occupants.
type viewerCount struct {
	*env
	muc     *muc.Room
	replica room.Reader
	effects effectSink
	peers   *peers

	local   int // the viewers at this node
	reports map[identity.Name]viewerReport
	due     time.Time // zero while there is no broadcast
}

type viewerReport struct {
	viewers int
	at      time.Time
}

func (v *viewerCount) stateChanged(now time.Time) {
	switch on := module.CurrentBroadcast(v.replica).On; {
	case !on:
		v.due, v.reports = time.Time{}, nil
		v.muc.SetViewers(0)
	case v.due.IsZero():
		v.due, v.reports = now.Add(viewerCountInterval), make(map[identity.Name]viewerReport)
	}
}

func (v *viewerCount) handleReport(now time.Time, from identity.Name, f wire.Audience) {
	if !v.due.IsZero() {
		v.reports[from] = viewerReport{int(f.Viewers), now}
	}
}

func (v *viewerCount) Next(time.Time) time.Time { return v.due }

func (v *viewerCount) Tick(now time.Time) {
	if !isDue(v.due, now) {
		return
	}
	v.due = now.Add(viewerCountInterval)
	for _, node := range v.peers.holders {
		if v.peers.version(node) >= wire.BroadcastVersion {
			v.peers.send(node, wire.Audience{Room: v.jid, Viewers: uint32(min(v.local, wire.MaxViewers))})
		}
	}
	maps.DeleteFunc(v.reports, func(node identity.Name, r viewerReport) bool {
		return !v.peers.isHolder(node) || now.Sub(r.at) > viewerCountLifetime
	})
	total := v.local
	for _, r := range v.reports {
		total += r.viewers
	}
	v.muc.SetViewers(total)
	v.effects.applyMUC(now, v.muc.AnnounceViewers())
}
