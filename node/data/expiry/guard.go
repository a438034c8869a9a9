// Package expiry is the one guard that a node asks before it deletes anything for its age. It drives a [trusted.Clock],
// and keeps it in the file "clock" of the data folder. A missing or damaged file gives a clock without memory.
//
// While the guard is held, nothing is old and no probation runs. It is held from [Open] until [Guard.Tick] says
// otherwise, and while the node's peers refuse its clock. Package expiryfeature ticks it and asks the peers.
package expiry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
)

// saveInterval is the running time that a crash turns into an absence. It stays below [trusted.MaxSkew].
const saveInterval = 30 * time.Second

// refusalTimeout is how long a refusal outlasts the last answer of a peer.
const refusalTimeout = time.Minute

// Remedy is what an operator does about [Status].Doubt.
const Remedy = "correct the clock; if it is and was right, run atoll accept clock, which deletes what has expired"

// ErrRefused says that the node's clock differs from one that prevails.
var ErrRefused = errors.New("the cluster refuses this node's clock")

// Config connects a guard to its node.
type Config struct {
	Folder    *data.Folder
	IsJoining bool // the node knows of peers
	// OnRefusal gets an [ErrRefused], or nil, after each comparison with the peers.
	OnRefusal func(error)
	Wall      func() time.Time // nil for [time.Now]
	Log       *slog.Logger
}

// Guard is safe for concurrent use. Without one, Now, IsOlder, Date, IsHeld and Watch follow the wall clock.
type Guard struct {
	cfg Config

	publishing sync.Mutex // taken before mu
	published  Status
	saved      time.Time
	saveErr    error
	watchers   []func()

	mu       sync.Mutex // never held during I/O
	clock    trusted.Clock
	read     time.Time // only its monotonic reading counts
	isHeld   bool
	refusal  error
	answered time.Time
	overdue  time.Time // until when the clock's birth keeps something that looks old
}

// Status is what the operator is told.
type Status struct {
	trusted.Report
	IsHeld  bool
	Refusal error
	Doubt   string // why deletion waits for the clock; empty if it does not
}

// Open returns a guard that is held.
func Open(cfg Config) *Guard {
	if cfg.Wall == nil {
		cfg.Wall = time.Now
	}
	clock, err := load(cfg.Folder)
	if err != nil {
		clock = trusted.New(cfg.Wall().UTC(), cfg.IsJoining)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Warn("cannot read when this node last ran", "file", fileName, "error", err)
	}
	clock.Standing.Uptime = 0
	g := &Guard{cfg: cfg, clock: clock, read: time.Now()}
	g.Tick(true)
	return g
}

// Close saves the clock.
func (g *Guard) Close() { _ = g.publish(true) } // a failure is logged

// lock also reads the clocks, so that no answer misses a jump.
func (g *Guard) lock() {
	g.mu.Lock()
	now := time.Now()
	ran := now.Sub(g.read)
	g.read = now
	if !g.holds() {
		g.clock.Serve(ran)
	}
	g.clock.Advance(g.cfg.Wall().UTC(), ran)
}

func (g *Guard) holds() bool { return g.isHeld || g.refusal != nil }

// Now returns a time that has certainly come. It is the zero time while the guard is held or the clock is not proven.
func (g *Guard) Now() time.Time {
	if g == nil {
		return time.Now()
	}
	g.lock()
	defer g.mu.Unlock()
	if g.holds() {
		return time.Time{}
	}
	return g.clock.Now()
}

// IsOlder reports whether something that was made at stamp may be deleted for being older than limit.
func (g *Guard) IsOlder(stamp time.Time, limit time.Duration) bool {
	if g == nil {
		return time.Since(stamp) > limit
	}
	g.lock()
	defer g.mu.Unlock()
	c := &g.clock
	looksOld := c.Wall.Sub(c.Date(stamp)) > limit
	if due := c.Birth.Add(limit); looksOld && c.Gap() == 0 && due.After(g.overdue) {
		g.overdue = due
	}
	return !g.holds() && c.Age(stamp) > limit
}

// Date corrects a stamp from a time when the clock was wrong, so that the oldest thing sorts first.
func (g *Guard) Date(stamp time.Time) time.Time {
	if g == nil {
		return stamp
	}
	g.lock()
	defer g.mu.Unlock()
	return g.clock.Date(stamp)
}

// IsHeld reports whether the node must not apply any limit to a store that it may share.
func (g *Guard) IsHeld() bool { return g != nil && g.Status().IsHeld }

// Watch calls f, which must not block, whenever more may have become old at once.
func (g *Guard) Watch(f func()) {
	if g == nil {
		return
	}
	g.publishing.Lock()
	defer g.publishing.Unlock()
	g.watchers = append(g.watchers, f)
}

// Status never waits for the disk.
func (g *Guard) Status() Status {
	g.lock()
	defer g.mu.Unlock()
	s := Status{Report: g.clock.Report(), IsHeld: g.holds(), Refusal: g.refusal}
	switch gap := g.clock.Gap(); {
	case gap > 0:
		s.Doubt = "the clock has jumped ahead, or the node was off, by " + period(gap)
	case gap < 0:
		s.Doubt = "the clock has gone back by " + period(gap)
	case !g.clock.IsProven() && g.overdue.After(g.clock.Wall):
		s.Doubt = "the node has data from before its record of the clock began"
	}
	return s
}

func period(d time.Duration) string {
	if days := d.Abs().Hours() / 24; days >= 2 {
		return fmt.Sprintf("%.0f days", days)
	}
	return d.Abs().Round(time.Second).String()
}

// Tick holds or releases the guard, and saves and logs what has changed.
func (g *Guard) Tick(isHeld bool) {
	g.lock()
	g.isHeld = isHeld
	g.mu.Unlock()
	_ = g.publish(false) // a failure is logged
}

// Accept takes the operator's word that the clock is right, and reports whether that was in doubt.
func (g *Guard) Accept() (accepted bool, err error) {
	g.lock()
	err = g.refusal
	if err == nil {
		accepted = g.clock.Gap() != 0 || !g.clock.IsProven()
		g.clock.Accept()
	}
	g.mu.Unlock()
	return accepted, cmp.Or(err, g.publish(true))
}

// Report implements [member.Clock].
func (g *Guard) Report() json.RawMessage {
	report, _ := json.Marshal(g.Status().Report) // fails beyond the year 9999, and then there is no report
	return report
}

// Compare takes the responses of the peers that could be reached, and reports whether any has this node's time.
func (g *Guard) Compare(responses ...member.Response) (anyAgrees bool) {
	var peers []trusted.Peer
	g.lock()
	if len(responses) > 0 {
		g.answered = time.Now()
	} else if time.Since(g.answered) < refusalTimeout {
		g.mu.Unlock()
		return false
	}
	for _, r := range responses {
		since := time.Since(r.Received)
		p := trusted.Peer{Name: string(r.From), Offset: time.UnixMilli(r.Clock).Add(since).Sub(g.clock.Wall)}
		if json.Unmarshal(r.Trust, &p.Report) != nil {
			p.Report = trusted.Unreported
		}
		p.Uptime += since
		peers = append(peers, p)
	}
	var refusal error
	if best := g.clock.Compare(peers); !best.Agrees() {
		refusal = fmt.Errorf("%w: it differs from that of %s by %s", ErrRefused, best.Name, period(best.Offset))
	}
	g.refusal = refusal
	g.mu.Unlock()
	g.cfg.OnRefusal(refusal)
	return slices.ContainsFunc(peers, trusted.Peer.Agrees)
}

// publish tells the log, the watchers and the disk of a change.
func (g *Guard) publish(sync bool) error {
	g.publishing.Lock()
	defer g.publishing.Unlock()
	before, s := g.published, g.Status()
	g.published = s
	if s.Doubt != before.Doubt && s.Doubt != "" {
		g.cfg.Log.Warn("deletion by age waits", "reason", s.Doubt, "remedy", Remedy)
	}
	if s.Refusal != nil && before.Refusal == nil {
		g.cfg.Log.Error("this node serves nobody until the clocks agree", "error", s.Refusal)
	}
	hasChanged := s.Doubt != before.Doubt || !s.Birth.Equal(before.Birth) || s.Yields != before.Yields
	if !s.IsHeld && (hasChanged || before.IsHeld) {
		for _, f := range g.watchers {
			f()
		}
	}
	sync = sync || hasChanged
	if !sync && time.Since(g.saved) < saveInterval {
		return nil
	}
	return g.save(sync)
}

func (g *Guard) save(sync bool) error {
	g.lock()
	clock := g.clock
	g.mu.Unlock()
	err := save(g.cfg.Folder, clock, sync)
	if err != nil && g.saveErr == nil {
		g.cfg.Log.Warn("cannot save the state of the clock", "file", fileName, "error", err)
	}
	g.saved = time.Now()
	g.saveErr = err
	return err
}
