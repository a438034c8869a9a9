// Package checkpoint stores the state of the cluster's recent meetings ([wire.Checkpoint]), so that no room ticket undoes
// an end, a stop or the replacement of a key. A node keeps the latest 65,536 checkpoints for 11 minutes.
//
// Those of meetings that were ended for all, or had a recording or a key, must outlast a restart. They are saved in the
// data folder's file "checkpoints" within a second, as wire frames with their length prefixes. A
// checkpoint consists of hashes and a time, so the file names no room and no person.
package checkpoint

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	fileName = "checkpoints"

	minSaveInterval = time.Second
	sweepInterval   = time.Minute
)

// Folder is the node's data folder.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Store is a node's checkpoints. It is safe for concurrent use. The zero value keeps them in memory only.
type Store struct {
	mu    sync.Mutex
	table table

	changed, stop chan struct{}
	saving        sync.WaitGroup
}

// Open loads the checkpoints of the node's last run, and saves changes until Close. A node starts without those that it
// cannot read.
func Open(folder Folder, log *slog.Logger) *Store {
	s := &Store{changed: make(chan struct{}, 1), stop: make(chan struct{})}
	saved, err := folder.Read(fileName)
	if err == nil {
		err = s.decode(time.Now(), saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot load the checkpoints of recent meetings", "error", err)
	}
	s.saving.Go(func() { s.run(folder, saved, log) })
	return s
}

// Close saves the checkpoints of a store that was opened.
func (s *Store) Close() {
	close(s.stop)
	s.saving.Wait()
}

// Checkpoint returns the latest checkpoint of a meeting, or the zero value.
func (s *Store) Checkpoint(now time.Time, meeting uint64) wire.Checkpoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.table.Get(now, meeting)
}

// Add stores a checkpoint unless a later one is known, and reports whether it is new.
func (s *Store) Add(now time.Time, c wire.Checkpoint) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.table.Get(now, c.Meeting)
	if !isVolatile(c) || !isVolatile(before) {
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
	s.table.Add(now, c)
	return s.table.Get(now, c.Meeting) != before
}

// Latest returns up to n of the newest checkpoints, the oldest first.
func (s *Store) Latest(now time.Time, n int) []wire.Checkpoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table.Expire(now)
	return s.table.Latest(n)
}

func isVolatile(c wire.Checkpoint) bool { return c.Phase != wire.Ended && c.Sum == 0 }

func (s *Store) run(folder Folder, saved []byte, log *slog.Logger) {
	failing := false
	save := func() {
		contents := s.encode(time.Now())
		if bytes.Equal(contents, saved) {
			return
		}
		err := folder.Write(fileName, contents)
		if err == nil {
			saved = contents
		} else if !failing {
			log.Warn("cannot save the checkpoints of recent meetings", "error", err)
		}
		failing = err != nil
	}
	defer save()
	for s.wait(sweepInterval, s.changed) {
		save()
		s.wait(minSaveInterval, nil)
	}
}

// wait returns false if the store was closed.
func (s *Store) wait(timeout time.Duration, event <-chan struct{}) bool {
	select {
	case <-s.stop:
		return false
	case <-event:
	case <-time.After(timeout):
	}
	return true
}

func (s *Store) encode(now time.Time) (b []byte) {
	for list := range slices.Chunk(slices.DeleteFunc(s.Latest(now, maxCheckpoints), isVolatile), wire.MaxCheckpoints) {
		b = wire.AppendFramed(b, wire.Checkpoints{List: list}, wire.Version)
	}
	return b
}

func (s *Store) decode(now time.Time, b []byte) error {
	for len(b) > 0 {
		body, rest, err := wire.Split(b)
		if err != nil {
			return fmt.Errorf("read %s: %w", fileName, err)
		}
		frame, err := wire.Parse(body, wire.Version)
		if err != nil {
			return fmt.Errorf("read %s: %w", fileName, err)
		}
		f, _ := frame.(wire.Checkpoints)
		for _, c := range f.List {
			s.table.Add(now, c)
		}
		b = rest
	}
	return nil
}
