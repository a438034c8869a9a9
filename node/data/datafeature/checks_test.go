package datafeature

import (
	"strings"
	"syscall"
	"testing"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

func TestChecks(t *testing.T) {
	rooms := func(mib int) table.Status {
		return table.Status{Usage: map[string]table.Usage{
			"room": {Bytes: mib << 20, Budget: 100 << 20}, "permanent": {Bytes: 1},
		}}
	}
	for text, c := range map[string]struct {
		status   table.Status
		isBroken bool
		want     doctor.Status
	}{
		"is whole":              {rooms(79), false, doctor.OK},
		"80 % of their 100 MiB": {rooms(80), false, doctor.Warn},
		"kind room use 99 %":    {rooms(99), false, doctor.Fail},
		"is incomplete":         {table.Status{Partial: true}, false, doctor.Fail},
		"in: room 1, room 2":    {table.Status{Damaged: true, Lost: []string{"room 1", "room 2", "room 1"}}, true, doctor.Fail},
		"was damaged":           {table.Status{}, true, doctor.Warn},
		"3 changes are only":    {table.Status{Unsaved: 3, DiskErr: syscall.ENOSPC}, false, doctor.Fail},
	} {
		got := checks(c.status, c.isBroken)
		if len(got) != 1 || got[0].Status != c.want || !strings.Contains(got[0].Text, text) {
			t.Errorf("got %+v, want %v with %q", got, c.want, text)
		}
	}
}

func TestDamagedOrUnsavedStoreFails(t *testing.T) {
	for err, want := range map[error]string{store.ErrDamaged: "accept data-loss", syscall.ENOSPC: "free space"} {
		if got := storeChecks(err); len(got) != 1 || got[0].Status != doctor.Fail || !strings.Contains(got[0].Remedy, want) {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
