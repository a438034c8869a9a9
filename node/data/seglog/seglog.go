// Package seglog is a durable log of records in one folder, bounded by a retention period and a size. Kept calls and the audit trail use it.
//
// # Files
//
// The log is a series of segments of at most 4 MiB, each a file of JSON lines with a checksum per line:
//
//	{"seq":7,"time":"2026-03-04T10:00:00Z","keys":["a","b"],"value":{...},"crc":"9f86d081"}
//
// A finished segment has an index of its times and keys beside it, so a search reads only the records that it returns. An index is derived from its
// segment, and is rebuilt if it is missing or wrong. The folder (mode 0700, files 0600) is made for the first record.
//
// Plain files were chosen over an embedded database. bbolt and SQLite leave deleted records in free pages, and shrink only by a copy of the whole
// file. Badger and Pebble delete at a compaction of their own choosing, and bring caches and goroutines into a media server. Here a record leaves
// the disk with its file, damage costs only the lines that it hits, and jq reads the log of a node that no longer starts.
//
// # Writing
//
// One goroutine writes whatever is queued and then syncs once for all of it. [Log.Append] never waits, and [Log.Flush]
// waits for the sync. A record that the disk does not take waits in memory, and is tried again. Beyond 4,096 of one
// rank, records are dropped and counted. Each run of the process begins a new segment, so nothing follows a line that a
// crash has torn.
//
// A tally of the records tells the next run how many are missing: those of a truncated or deleted segment, and those
// that were still waiting. They count as dropped.
//
// # Limits
//
// A search never returns an expired record. The record leaves the disk within an eighth of the retention period or an
// hour, whichever is shorter, plus a minute; when the limits change, it leaves at once. The size limit covers segments,
// indexes and temporary files. The oldest records of the lowest rank that has more than an eighth of the size make
// room. The log shares its volume with what the node needs to run, so it takes at most a third of the volume. Only
// urgent records go into the last 64 MiB, or the last eighth of a small volume, and 256 KiB are set aside for them.
//
// # Clocks
//
// Records may come with their times in any order. One has expired when both the wall clock and the node's
// [expiry.Guard] say so. Records from the future leave once the process has held them for the retention period.
package seglog

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/data/expiry"
)

const (
	// MinSize is the smallest size limit. A lower one counts as this.
	MinSize = 1 << 20
	// MaxRecord is the size limit of a record's line.
	MaxRecord = 64 << 10
	// Ranks is the number of ranks that records can have.
	Ranks = 4

	maxQueued = 4096 // of one rank
)

// Reasons for which a record is not written, besides the errors of the disk.
var (
	ErrOff       = errors.New("the log keeps nothing")
	ErrClosed    = errors.New("the log is closed")
	ErrQueueFull = errors.New("records come faster than the disk takes them")
	ErrDiskFull  = errors.New("the disk is almost full")
	ErrTooLarge  = errors.New("the record is too large")
	ErrMissing   = errors.New("a file is truncated or gone, or the node has stopped before it could write them")
)

// Record is something that happened at a moment or during a period.
type Record struct {
	Time  time.Time // orders the records
	Until time.Time // the end of a period, from which the retention period counts; zero for a moment
	Keys  []string  // what a search can match; short, because every search reads them
	Value any       // encoded as JSON by the log's goroutine, so the caller must not change it afterwards
}

// Limits bound a log. Without a retention period it keeps nothing, and deletes its folder.
type Limits struct {
	Retention time.Duration
	MaxSize   int64
}

// Stats describe a log. The counters begin when it is opened.
type Stats struct {
	Limits
	Capacity int64 // MaxSize, or less on a small volume

	Bytes   int64
	Records int
	Oldest  time.Time // the end of the oldest record
	Damaged int       // lines that are known to be unreadable

	Waiting      int       // records that the disk has not taken yet
	WaitErr      error     // why
	EvictedUntil time.Time // the end of the newest evicted record, also of earlier runs

	Written  uint64
	Evicted  uint64 // deleted for the size limit before they had expired
	Dropped  uint64
	LastDrop time.Time // also of earlier runs
	DropErr  error     // the reason for the last drop
	Err      error     // why the folder cannot be read, or expired records cannot be deleted; nil once that works again
}

// Config places a log.
type Config struct {
	Dir    string
	Expiry *expiry.Guard
	Log    *slog.Logger
	// Rank, if set, returns a number below [Ranks] for a record's keys. A full log keeps the higher ranks.
	Rank func(keys []string) int
	// UrgentRank, unless zero, is the lowest rank that is written to a full disk.
	UrgentRank int
	// MustExist makes a missing folder a loss.
	MustExist bool

	// Tests replace these.
	now   func() time.Time
	space func(dir string) (total, free int64)
	sync  func(file syncer) error
}

// Log is an open log. Its methods are safe for concurrent use.
type Log struct {
	cfg    Config
	wake   chan struct{}
	loaded chan struct{}
	done   chan struct{}

	// files is held for writing while a segment's file is replaced or deleted, and for reading during a search. It is taken before mu.
	files sync.RWMutex

	mu       sync.Mutex // never held during I/O
	queue    []queued
	queued   [Ranks]int    // the records in queue
	flushed  chan struct{} // closed when the writer has dealt with queue
	closed   bool
	limited  bool       // SetLimits was called
	changed  bool       // since the writer last looked
	segments []*segment // in the order of writing
	stats    Stats
}

type queued struct {
	Record
	rank      int
	isWaiting bool // it counts in [Stats.Waiting]
}

// Open starts the log's goroutine, which reads the folder if there is one. Nothing is written or deleted before the first [Log.SetLimits], so a
// node that does not know its settings yet loses nothing.
func Open(cfg Config) *Log {
	if cfg.now == nil {
		cfg.now = time.Now
	}
	if cfg.space == nil {
		cfg.space = volumeSpace
	}
	if cfg.sync == nil {
		cfg.sync = syncer.Sync
	}
	l := &Log{cfg: cfg, wake: make(chan struct{}, 1), loaded: make(chan struct{}), done: make(chan struct{})}
	l.flushed = make(chan struct{})
	cfg.Expiry.Watch(l.sweepSoon)
	go (&writer{Log: l}).run()
	return l
}

// Close writes what is queued and ends the goroutine.
func (l *Log) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.signal()
	<-l.done
}

// SetLimits changes the limits. It does not wait for the deletions that follow.
func (l *Log) SetLimits(limits Limits) {
	limits.MaxSize = max(limits.MaxSize, MinSize)
	l.mu.Lock()
	l.changed = l.changed || !l.limited || limits != l.stats.Limits
	l.limited = true
	l.stats.Limits = limits
	l.mu.Unlock()
	l.signal()
}

// Append queues a record, and never waits.
func (l *Log) Append(r Record) { _ = l.enqueue(queued{Record: r}) }

// Flush waits until the records that were appended are on disk or have failed, or until ctx ends.
func (l *Log) Flush(ctx context.Context) {
	l.mu.Lock()
	flushed := l.flushed
	l.mu.Unlock()
	l.signal()
	select {
	case <-flushed:
	case <-l.done:
	case <-ctx.Done():
	}
}

func (l *Log) rank(keys []string) int {
	if l.cfg.Rank == nil {
		return 0
	}
	return l.cfg.Rank(keys)
}

func (l *Log) enqueue(q queued) error {
	q.rank = l.rank(q.Keys)
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.stats.Retention <= 0:
		return ErrOff
	case l.closed:
		l.noteDrops(1, ErrClosed)
		return ErrClosed
	case l.queued[q.rank] >= maxQueued:
		l.noteDrops(1, ErrQueueFull)
		return ErrQueueFull
	}
	l.queue = append(l.queue, q)
	l.queued[q.rank]++
	l.signal()
	return nil
}

func (l *Log) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *Log) drop(n int, why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteDrops(n, why)
}

// noteDrops is called with mu held.
func (l *Log) noteDrops(n int, why error) {
	l.stats.Dropped += uint64(n)
	l.stats.LastDrop = l.cfg.now()
	l.stats.DropErr = why
}

// Stats does not touch the disk.
func (l *Log) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	stats := l.stats
	for _, s := range l.segments {
		stats.Bytes += s.footprint()
		stats.Records += int(s.Records)
		stats.Damaged += int(s.Damaged)
		if oldest := time.UnixMicro(s.MinEnd).UTC(); s.Records > 0 && (stats.Oldest.IsZero() || oldest.Before(stats.Oldest)) {
			stats.Oldest = oldest
		}
	}
	return stats
}
