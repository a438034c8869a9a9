package recordings

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive"
)

// Lister lists the recordings of the cluster: node/record/archive.
type Lister interface {
	List(context.Context) (archive.Listing, error)
}

// CompleteUnbound adds what an earlier release does not note of a recording, until ctx ends: the new owner of its room,
// and that it is required. It also has the owners' standing checked.
func (o *Owners) CompleteUnbound(ctx context.Context, files Lister) {
	for pause := time.Minute; ctx.Err() == nil; pause = inventoryInterval { // at first, peers may be unknown
		for !o.rooms.IsComplete() {
			if !sleep(ctx, time.Second, nil) {
				return
			}
		}
		if err := o.completeUnbound(ctx, files); err != nil && ctx.Err() == nil {
			o.log.Warn("cannot complete the records of an earlier release's recordings", "error", err)
		}
		sleep(ctx, pause, nil)
	}
}

func (o *Owners) completeUnbound(ctx context.Context, files Lister) error {
	changes, unmarked := make(map[string]ownership), make(map[string]bool)
	for id, r := range o.records.All() {
		if r.Tenure != nil {
			continue
		}
		room := o.roomOf(r)
		if room == nil && r.User != "" {
			o.policy.Login.Track(r.User)
		}
		if room != nil && room.Owner != "" && room.Owner != r.User && room.Edited > r.Edited {
			changes[id] = r.Inherit(*room)
		}
		if !o.isMarkedRequired(id) {
			unmarked[id] = true
		}
	}
	if err := o.records.PutAll(changes); err != nil || len(unmarked) == 0 || !o.policy.MustRecord("") {
		return err
	}
	all, err := files.List(ctx)
	required := make(map[string]label)
	for _, e := range all.Recordings {
		if unmarked[e.ID] && o.policy.MustRecord(localPart(e.JID)) {
			required[e.ID] = label{IsRequired: true}
		}
	}
	return errors.Join(err, o.saveRequired(required))
}
