package archive

import (
	"reflect"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/spool"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
)

// Settings are what [Archive.Set] can change.
type Settings struct {
	Store        Location
	MaxAge       time.Duration // 0 for no limit
	MaxBytes     int64         // of the store; 0 for no limit
	LinkLifetime time.Duration // 0 for a week
	Site         string        // with which links begin: https://domain
	Adopt        []string      // the origins of other clusters' recordings that count as this one's

	MaxLinkLifetime time.Duration // 0 for LinkLifetime
}

// state is immutable.
type state struct {
	Settings

	store *storage.Store // the last one that any settings have named
}

// store is nil until the node has a store, and never again afterwards.
func (a *Archive) store() *storage.Store { return a.state.Load().store }

func (a *Archive) canExport() bool { return a.cfg.Export != nil && a.store() != nil }

// Enabled reports whether the settings name a store.
func (a *Archive) Enabled() bool { return a.state.Load().Store != Location{} }

// Uses reports whether the settings in effect name a location.
func (a *Archive) Uses(location Location) bool {
	return reflect.DeepEqual(location, a.state.Load().Store)
}

// Set replaces the settings, unless it fails. It contacts nobody, and calls must not overlap.
//
// What is in the spool goes to the new store, and nothing leaves the old one. Settings without a store refuse new recordings and lift the limits,
// but the previous store stays open, so that running recordings reach it.
func (a *Archive) Set(settings Settings) (err error) {
	before := a.state.Load()
	next := &state{settings, before.store}
	switch location := settings.Store; {
	case a.Uses(location):
	case location.S3 != nil:
		next.store, err = storage.OpenS3(*location.S3, a.cfg.Network.DialContext)
	case location.Folder != "":
		next.store, err = storage.OpenFolder(location.Folder)
	}
	isFirst := before.store == nil && next.store != nil
	if isFirst {
		a.spool, err = spool.Open(a.cfg.Spool, a.self, a.cfg.Log)
	}
	if err != nil {
		return err
	}
	a.state.Store(next)
	if isFirst {
		a.deletions.load(a.spool)
		close(a.hasSpool)
		return nil
	}
	if next.store != before.store {
		before.store.Close()
		a.slowUntil.Store(0)
		a.locator.forgetIf(func(query) bool { return true })
		a.sweeps.reset()
	}
	signal(a.limitsDue)
	return nil
}
