package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// The errors of [Archive.Delete].
var (
	ErrNotFound  = errors.New("there is no such recording")
	ErrRecording = errors.New("the recording has not ended")
	ErrForeign   = errors.New("the recording may be another cluster's")
	// ErrUnfinished says that files may be left. The deletion goes on by itself.
	ErrUnfinished = errors.New("the recording is not deleted yet, and the nodes keep trying")
)

// Deletion is the outcome of [Archive.Delete].
type Deletion struct {
	Found  bool       // false if only an absent node can have had the recording
	Absent []Absentee // they delete their copies when they are back
}

// Delete deletes a recording at all nodes.
func (a *Archive) Delete(ctx context.Context, id string) (Deletion, error) {
	return a.deletions.begin(ctx, id, false)
}

// begin takes own for the caller's word that the recording is this cluster's.
func (ds *deletions) begin(ctx context.Context, id string, own bool) (Deletion, error) {
	a := ds.archive
	if !catalog.ValidID(id) {
		return Deletion{}, ErrNotFound
	}
	s, err := a.find(ctx, id)
	if err != nil {
		return Deletion{}, err
	}
	return ds.beginWith(ctx, id, s, own)
}

func (ds *deletions) beginWith(ctx context.Context, id string, s survey, own bool) (Deletion, error) {
	found := len(s.copies)+len(s.withheld) > 0
	switch origin, foreign := s.foreign[id]; {
	case s.writing:
		return Deletion{}, ErrRecording
	case foreign:
		return Deletion{}, fmt.Errorf("%w: it was made by %s, which recordings-adopt does not name", ErrForeign, origin)
	case found || own || s.deleted[id]: // an earlier release may have left versions of a deleted one
	case len(s.unreadable) > 0:
		return Deletion{}, fmt.Errorf("%w: its record cannot be read: %s", ErrForeign, s.unreadable[id])
	case len(s.absent) == 0:
		return Deletion{}, ErrNotFound
	}
	begun := ds.change(id, func(d *deletion) {
		d.Own = d.Own || own || found
		d.Asked = true
		d.Announce = d.Announce || !s.deleted[id]
		d.learn(s)
		for _, holder := range s.holders(id) {
			if !slices.Contains(d.Holders, holder) {
				d.Holders = append(d.Holders, holder)
			}
		}
	})
	if !begun {
		return Deletion{}, fmt.Errorf("the deletions of %d other recordings are not finished", maxDeletions)
	}
	mayExist := found || own || len(s.absent) > 0
	if mayExist && !s.deleted[id] {
		ds.archive.recordDeletion(ctx, id, s)
	}
	// Once begun, it is not left half done because the operator has hung up.
	result, err := ds.attempt(context.WithoutCancel(ctx), id)
	isUnknown := !own && !result.Found && len(result.Absent) == 0
	if err == nil && isUnknown {
		return result, ErrNotFound
	}
	return result, err
}

// holders returns the nodes that have a copy, some of them more than once.
func (s survey) holders(id string) []identity.Name {
	names := slices.Clone(s.withheld[id])
	for _, c := range s.copies {
		names = append(names, identity.Name(c.Holder))
	}
	return names
}

// attempt has all nodes delete a recording that this one was asked to, and announces the deletion if that was the last of it.
func (ds *deletions) attempt(ctx context.Context, id string) (Deletion, error) {
	a := ds.archive
	before := ds.get(id)
	s := a.askAll(ctx, a.cfg.Cluster.Members(), task{Op: opDelete, ID: id, Own: before.Own, Recall: before.Announce}, nil)
	a.sweeps.repeat(s.silent(a.cfg.Self))
	var after deletion
	var err error
	var announce bool
	ds.change(id, func(d *deletion) {
		d.learn(s)
		d.Found = d.Found || before.Found // another attempt may have finished it meanwhile
		d.Holders = slices.DeleteFunc(d.Holders, func(name identity.Name) bool {
			return !slices.ContainsFunc(s.absent, func(n Absentee) bool { return n.Node == name })
		})
		switch err = unfinished(s, d.Holders); {
		case err != nil:
			d.failure = err.Error()
		case d.Found || len(s.absent) == 0:
			announce = d.Announce && d.Found
			d.Announce = false
			d.Asked = false
		default: // it may be at a node that is away
			d.failure = ""
		}
		after = *d
	})
	if announce {
		ds.announce(id, after)
	}
	if err != nil {
		ds.noteFailure(id, err)
	}
	return Deletion{Found: after.Found, Absent: s.absent}, err
}

// unfinished names each failure once, since the nodes that share a store have the same.
func unfinished(s survey, silent []identity.Name) error {
	nodes := make(map[string][]string) // by failure
	for _, n := range s.absent {
		if failure := s.failures[n.Node]; failure != "" || slices.Contains(silent, n.Node) {
			failure = cmp.Or(failure, "no answer")
			nodes[failure] = append(nodes[failure], string(n.Node))
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	var texts []string
	for _, failure := range slices.Sorted(maps.Keys(nodes)) {
		texts = append(texts, "at "+strings.Join(nodes[failure], ", ")+": "+failure)
	}
	return fmt.Errorf("%w: %s", ErrUnfinished, strings.Join(texts, "; "))
}

func (ds *deletions) announce(id string, d deletion) {
	a := ds.archive
	a.mu.Lock()
	a.totals.Deleted++
	a.mu.Unlock()
	a.cfg.Log.Info("deleted a recording", "recording", id)
	e := Entry{ID: id}
	if len(d.Copies) > 0 {
		e = a.describe(d.Copies)
	}
	if a.cfg.OnDeleted != nil {
		a.cfg.OnDeleted(e)
	}
}

// complete removes the copies of a deleted recording, here and at the peers that have missed the deletion. It fails only if nothing else
// would try again.
func (ds *deletions) complete(id string, s survey) error {
	a := ds.archive
	peers := slices.DeleteFunc(s.holders(id), func(name identity.Name) bool { return name == a.cfg.Self })
	a.sweeps.repeat(a.askAll(a.alive, a.membersNamed(peers...), task{Op: opDelete, ID: id}, nil).silent(a.cfg.Self))
	ctx, cancel := context.WithTimeout(a.alive, patientTimeout)
	defer cancel()
	if _, err := ds.purge(ctx, id, false); err != nil && !ds.has(id) {
		return fmt.Errorf("delete a recording: %w", err)
	}
	return nil
}
