// Package trail keeps the audit trail of one node, in two [seglog.Log] of the data folder:
//
//	audit/           what was done
//	audit-refusals/  what was refused
//	audit.on         exists while the trail is on, so that a start can record a change
//
// Anybody can cause a refusal. Refusals therefore have a tenth of the size to themselves, are limited in rate, and
// never make their caller wait. Among the actions, [audit.Rank] decides which stay in a full trail, and those of the
// operator are written to a full disk.
//
// Every entry also goes to the node's log. If the disk does not take it, the action still happens: a full disk must not
// lock out the operator who would free it, or keep a moderator from removing an intruder. The entry is written later,
// or an [audit.Gap] counts it.
//
// While the trail is off, it writes and logs nothing. Earlier entries can be searched until they expire.
package trail

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/data/seglog"
)

const (
	markerFile = "audit.on"

	// commitTimeout bounds what a hanging disk costs a request.
	commitTimeout = 5 * time.Second
	gapInterval   = time.Minute
	forever       = 100 * 365 * 24 * time.Hour

	refusalsPerSecond, refusalBurst = 1, 100

	onceInterval = time.Hour
	maxOnce      = 10_000
	maxEarly     = 1000
)

// Folder is the node's data folder.
type Folder interface {
	Path() string
	Write(name string, contents []byte) error
}

// Config connects a trail to its node.
type Config struct {
	Node   string
	Folder Folder
	Expiry *expiry.Guard
	// MayKeep reports whether this node may know the name of a room, by its bare JID.
	MayKeep func(room string) bool
	Log     *slog.Logger
}

// Settings are the operator's.
type Settings struct {
	On        bool
	Retention time.Duration // zero for no limit
	MaxSize   int64
	// Rooms is the domain of the rooms' JIDs.
	Rooms string
}

// Trail is safe for concurrent use.
type Trail struct {
	cfg               Config
	actions, refusals *seglog.Log
	on                atomic.Bool

	mu         sync.Mutex // never held during I/O
	rooms      string     // "" before the first settings
	early      []audit.Entry
	last       time.Time
	once       map[[sha256.Size]byte]time.Time
	limiter    *rate.Limiter
	suppressed int

	reported uint64 // drops that a gap entry covers; owned by Run
}

// Open returns a trail that holds back its entries until the first [Trail.Set].
func Open(cfg Config) *Trail {
	t := &Trail{
		cfg: cfg, once: make(map[[sha256.Size]byte]time.Time), limiter: rate.NewLimiter(refusalsPerSecond, refusalBurst),
	}
	_, err := os.Stat(t.marker())
	t.on.Store(err == nil)
	log := seglog.Config{Dir: filepath.Join(cfg.Folder.Path(), "audit-refusals"), Expiry: cfg.Expiry, Log: cfg.Log}
	t.refusals = seglog.Open(log)
	log.Dir = filepath.Join(cfg.Folder.Path(), "audit")
	log.Rank = audit.Rank
	log.UrgentRank = audit.RankOperator
	log.MustExist = t.IsOn()
	t.actions = seglog.Open(log)
	return t
}

func (t *Trail) marker() string { return filepath.Join(t.cfg.Folder.Path(), markerFile) }

// Close writes what is queued.
func (t *Trail) Close() {
	t.reportSuppressed()
	t.actions.Close()
	t.refusals.Close()
}

// IsOn reports whether the trail takes entries.
func (t *Trail) IsOn() bool { return t.on.Load() }

// Set applies settings. Calls must not overlap.
func (t *Trail) Set(s Settings) {
	retention, share := cmp.Or(s.Retention, forever), max(s.MaxSize/10, seglog.MinSize)
	t.actions.SetLimits(seglog.Limits{Retention: retention, MaxSize: s.MaxSize - share})
	t.refusals.SetLimits(seglog.Limits{Retention: retention, MaxSize: share})
	t.mu.Lock()
	early := t.early
	t.rooms = s.Rooms
	t.early = nil
	t.mu.Unlock()
	t.Record(early...)
	if s.On == t.IsOn() {
		return
	}
	var err error
	if s.On {
		t.on.Store(true)
		t.Record(audit.Entry{Actor: audit.BySystem, Action: audit.TurnOn})
		err = t.cfg.Folder.Write(markerFile, nil)
	} else {
		t.reportSuppressed()
		t.Record(audit.Entry{Actor: audit.BySystem, Action: audit.TurnOff})
		t.on.Store(false)
		err = os.Remove(t.marker())
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.cfg.Log.Warn("cannot note whether the audit trail is on; the next start records the change again", "error", err)
	}
}

// Post queues entries, and never waits.
func (t *Trail) Post(entries ...audit.Entry) {
	for _, e := range entries {
		if t.admit(&e) {
			t.logOf(e).Append(record(e))
		}
	}
}

// Record returns when the entries are on disk, or cannot be written. It does not wait for a refusal.
func (t *Trail) Record(entries ...audit.Entry) {
	hasAction := false
	for _, e := range entries {
		if t.admit(&e) {
			t.logOf(e).Append(record(e))
			hasAction = hasAction || e.Outcome != audit.Refused
		}
	}
	if hasAction {
		t.Flush()
	}
}

// Flush returns when the posted actions are on disk, or cannot be written.
func (t *Trail) Flush() {
	ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
	defer cancel()
	t.actions.Flush(ctx)
	if ctx.Err() != nil {
		t.cfg.Log.Warn("the disk is slow; an action goes on before its audit entry is written")
	}
}

func record(e audit.Entry) seglog.Record {
	return seglog.Record{Time: e.Time, Keys: e.Keys(), Value: e}
}

func (t *Trail) logOf(e audit.Entry) *seglog.Log {
	if e.Outcome == audit.Refused {
		return t.refusals
	}
	return t.actions
}

// admit completes and logs an entry, unless it is to be left out.
func (t *Trail) admit(e *audit.Entry) bool {
	if !t.IsOn() && !e.TurnsOn || !t.stamp(e) {
		return false
	}
	if e.Room != "" && !t.cfg.MayKeep(e.Room) {
		e.Room = ""
		if e.Target.Kind == audit.StoredRoom { // the changes may name the room or its hosts
			e.Detail = ""
		}
	}
	e.Node = t.cfg.Node
	e.Outcome = cmp.Or(e.Outcome, audit.OK)
	*e = e.Clean()
	t.cfg.Log.Info("audit", "actor", e.Actor.String(), "address", e.Actor.Address, "action", string(e.Action), "target", e.Target.String(),
		"room", e.Room, "outcome", string(e.Outcome), "detail", e.Detail)
	return true
}

func (t *Trail) stamp(e *audit.Entry) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if t.rooms == "" {
		if len(t.early) < maxEarly {
			t.early = append(t.early, *e)
		}
		return false
	}
	if e.Once != "" && t.isRepeat(now, sha256.Sum256([]byte(string(e.Action)+e.Once))) {
		return false
	}
	if e.Outcome == audit.Refused && e.Action != audit.Gap && !t.limiter.AllowN(now, 1) {
		t.suppressed++
		return false
	}
	if e.Room != "" && !strings.Contains(e.Room, "@") {
		e.Room += "@" + t.rooms
	}
	// No two entries have the same time, so one position divides both logs. A clock that was set back is followed.
	e.Time = now.UTC().Truncate(time.Microsecond)
	if behind := t.last.Sub(e.Time); behind >= 0 && behind < time.Second {
		e.Time = t.last.Add(time.Microsecond)
	}
	t.last = e.Time
	return true
}

func (t *Trail) isRepeat(now time.Time, name [sha256.Size]byte) bool {
	if at, seen := t.once[name]; seen && now.Sub(at) < onceInterval {
		return true
	}
	if len(t.once) >= maxOnce { // the price is a second entry
		clear(t.once)
	}
	t.once[name] = now
	return false
}

// Run records what is missing from the trail, until ctx ends.
func (t *Trail) Run(ctx context.Context) {
	ticker := time.NewTicker(gapInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			t.reportSuppressed()
			t.reportDrops()
		}
	}
}

func (t *Trail) reportSuppressed() {
	t.mu.Lock()
	n := t.suppressed
	t.suppressed = 0
	t.mu.Unlock()
	if n > 0 {
		t.Post(audit.Entry{Actor: audit.BySystem, Action: audit.Gap, Outcome: audit.Refused, Detail: fmt.Sprintf("%d more refusals are only counted", n)})
	}
}

func (t *Trail) reportDrops() {
	stats := t.actions.Stats()
	if stats.Dropped == t.reported || stats.Waiting > 0 {
		return
	}
	detail := fmt.Sprintf("%d entries are only in the node's log: %v", stats.Dropped-t.reported, stats.DropErr)
	t.Record(audit.Entry{Actor: audit.BySystem, Action: audit.Gap, Outcome: audit.Failed, Detail: detail})
	t.reported = stats.Dropped
}

// Search is [seglog.Log.Search] in both logs.
func (t *Trail) Search(ctx context.Context, q seglog.Query) (seglog.Page, error) {
	page, err := t.actions.Search(ctx, q)
	refused, refusedErr := t.refusals.Search(ctx, q)
	all := slices.Concat(page.Records, refused.Records)
	slices.SortFunc(all, func(a, b seglog.Found) int { return b.Compare(a.Position) })
	return seglog.Page{
		Records: all[:min(len(all), q.Limit)], More: page.More || refused.More || len(all) > q.Limit, Damaged: page.Damaged || refused.Damaged,
	}, cmp.Or(err, refusedErr)
}

// Stats describe the log of what was done, with the sizes and the faults of both.
func (t *Trail) Stats() seglog.Stats {
	stats, refused := t.actions.Stats(), t.refusals.Stats()
	stats.Bytes += refused.Bytes
	stats.Records += refused.Records
	stats.Damaged += refused.Damaged
	stats.Dropped += refused.Dropped
	stats.Waiting += refused.Waiting
	stats.WaitErr = cmp.Or(stats.WaitErr, refused.WaitErr)
	stats.Capacity += refused.Capacity
	stats.MaxSize += refused.MaxSize
	stats.Err = cmp.Or(stats.Err, refused.Err)
	if refused.LastDrop.After(stats.LastDrop) {
		stats.LastDrop = refused.LastDrop
		stats.DropErr = refused.DropErr
	}
	return stats
}
