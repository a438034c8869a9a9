package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/spool"
)

const (
	maxDeletions     = 1 << 14
	maxRecalled      = 1024
	slowPurgeTimeout = time.Minute
	deletionInterval = time.Second
	// After quickAttempts a store is not just away: object lock may hold for years.
	quickAttempts    = 40
	maxDeletionPause = 10 * time.Minute
)

// deletion is one that is not finished. Its exported fields are noted in the spool.
type deletion struct {
	Here     bool             `json:"here,omitempty"`     // this node's own files or tombstones are not done
	Asked    bool             `json:"asked,omitempty"`    // this node sees it through at the others
	Announce bool             `json:"announce,omitempty"` // and was the first to be asked
	Own      bool             `json:"own,omitempty"`      // the recording is known to be this cluster's
	Found    bool             `json:"found,omitempty"`    // it had files
	Copies   []reconcile.Copy `json:"copies,omitempty"`   // one that describes it, if any is known
	Tags     []string         `json:"tags,omitempty"`     // of the parts in the spool, whose upload may have begun
	Holders  []identity.Name  `json:"holders,omitempty"`  // that have not confirmed it

	gone     bool // this node has no file left
	slow     bool // its store needs more time than a task has
	failure  string
	attempts int
	due      time.Time
	noted    []byte
}

func (d *deletion) learn(s survey) {
	d.Found = d.Found || s.removed || len(s.copies)+len(s.withheld) > 0
	if best, _, ok := reconcile.Best(append(slices.Clone(d.Copies), s.copies...)); ok {
		best.Version = catalog.Version
		best.Heard = nil
		d.Copies = []reconcile.Copy{best}
	}
}

// deletions deletes recordings, and holds the deletions that the node has yet to finish.
type deletions struct {
	archive *Archive
	writing sync.Mutex // orders the changes with their notes; taken before mu

	mu   sync.Mutex
	open map[string]*deletion
	// recent are the last purges that removed files. They tell a node that could not see the recording when it was asked that there was one.
	recent []recalled
}

type recalled struct {
	id     string
	copies []reconcile.Copy
}

func (ds *deletions) load(s *spool.Spool) {
	notes := s.Deletions()
	ds.mu.Lock()
	defer ds.mu.Unlock()
	for id, note := range notes {
		d := &deletion{noted: note, due: time.Now().Add(grace)} // the node may not know its peers yet
		if json.Unmarshal(note, d) != nil {
			d.Here = true
			ds.archive.cfg.Log.Warn("the note of an unfinished deletion is damaged; the deletion goes on", "recording", id)
		}
		ds.open[id] = d
	}
}

// get returns the zero value for a deletion that is not open.
func (ds *deletions) get(id string) (d deletion) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if open := ds.open[id]; open != nil {
		d = *open
		d.Tags = slices.Clone(d.Tags)
		d.Holders = slices.Clone(d.Holders)
	}
	return d
}

func (ds *deletions) has(id string) bool {
	d := ds.get(id)
	return d.Here || d.Asked
}

// copies describes one recording, or all for "", of which files may be left.
func (ds *deletions) copies(id string) (all []reconcile.Copy) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	for key, d := range ds.open {
		mayHaveFiles := d.Asked || !d.gone
		if mayHaveFiles && (id == "" || id == key) {
			all = append(all, d.Copies...)
		}
	}
	return all
}

// failures returns why deletions are not finished, by ID.
func (ds *deletions) failures() map[string]string {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	all := make(map[string]string)
	for id, d := range ds.open {
		if d.failure != "" {
			all[id] = d.failure
		}
	}
	return all
}

func (ds *deletions) remember(id string, r reply) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if r.Removed && !slices.ContainsFunc(ds.recent, func(e recalled) bool { return e.id == id && len(e.copies) >= len(r.Copies) }) {
		ds.recent = append(ds.recent[max(0, len(ds.recent)-maxRecalled+1):], recalled{id, slices.Clone(r.Copies)})
	}
}

// recall returns the reply of the last purge that found files.
func (ds *deletions) recall(id string) reply {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	for _, e := range slices.Backward(ds.recent) {
		if e.id == id {
			return reply{Removed: true, Copies: slices.Clone(e.copies)}
		}
	}
	return reply{}
}

// change opens, changes or closes a deletion. It reports false if there was no room to keep it.
func (ds *deletions) change(id string, change func(*deletion)) bool {
	a := ds.archive
	ds.writing.Lock()
	defer ds.writing.Unlock()
	d := ds.get(id)
	change(&d)
	if d.due.IsZero() {
		d.due = time.Now().Add(patientTimeout + roundTripAllowance) // after the attempt that opens it
	}
	noted := d.noted
	ds.mu.Lock()
	fits := ds.open[id] != nil || len(ds.open) < maxDeletions
	d.noted = nil
	if fits && (d.Here || d.Asked) {
		d.noted, _ = json.Marshal(d) // cannot fail: its times were parsed or are this clock's
		ds.open[id] = &d
	} else {
		delete(ds.open, id)
	}
	ds.mu.Unlock()
	if a.store() != nil && !bytes.Equal(noted, d.noted) {
		_ = a.spool.NoteDeletion(id, d.noted) // on a full disk it lasts as long as the process, and the tombstones remain
	}
	return fits
}

func (ds *deletions) noteFailure(id string, err error) {
	a := ds.archive
	a.mu.Lock()
	a.totals.Failures++
	a.mu.Unlock()
	a.cfg.Log.Warn("cannot delete a recording; it is tried again", "recording", id, "error", err)
}

// retry makes the attempts that are due, one after the other.
func (ds *deletions) retry(ctx context.Context) {
	a := ds.archive
	ds.mu.Lock()
	open := maps.Clone(ds.open) // change replaces the values
	ds.mu.Unlock()
	for id, d := range open {
		if ctx.Err() != nil || time.Now().Before(d.due) {
			continue
		}
		if d.slow {
			patient, cancel := context.WithTimeout(ctx, slowPurgeTimeout)
			_, _ = ds.purge(patient, id, false) // the attempt below reports what is left
			cancel()
		}
		if d.Asked {
			_, _ = ds.attempt(ctx, id) // it logs a failure
		} else if r := a.perform(ctx, task{Op: opDelete, From: a.cfg.Self, ID: id}); r.Failure != "" {
			ds.noteFailure(id, errors.New(r.Failure))
		}
		ds.change(id, func(d *deletion) {
			pause := backoff(d.attempts, maxPause)
			d.attempts++
			if d.attempts > quickAttempts {
				pause = maxDeletionPause
			}
			d.due = time.Now().Add(pause)
		})
	}
}
