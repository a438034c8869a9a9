//go:build load && linux

package recorded_test

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

const (
	turn = 4 * time.Second
	loss = 0.02
	// recovery is how long a file may take after a fault. It is no bar.
	recovery = 2 * time.Minute
)

var encode = sync.OnceValues(func() (*actor.Clips, error) { return actor.Encode(context.Background()) })

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// need returns the path of a program, and skips the test without it.
func need(t *testing.T, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skipf("tools/lab/install.sh long installs it: %v", err)
	}
	return path
}

func clips(t *testing.T) *actor.Clips {
	t.Helper()
	need(t, "ffmpeg")
	c, err := encode()
	check(t, err)
	return c
}

func binary(t *testing.T) string {
	t.Helper()
	path := cmp.Or(os.Getenv("ATOLL_BINARY"), "../../../bin/atoll")
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("no node to test, make build makes it: %v", err)
	}
	return path
}

func command(t *testing.T, argv ...string) string {
	t.Helper()
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", argv, err, out)
	}
	return string(out)
}

// node has a disk of its own, with its data and its store.
type node struct {
	*load.Node
	disk string
}

func flagsFor(disk string, more ...string) []string {
	return append([]string{"--data", filepath.Join(disk, "data"), "--recordings", filepath.Join(disk, "store")}, more...)
}

func (n node) logOnFailure(t *testing.T) {
	if t.Failed() {
		t.Logf("the node at %s said:\n%s", n.Site, n.Log())
	}
}

func (n node) spooled() []string { return films(filepath.Join(n.disk, "data", "recordings-spool")) }
func (n node) stored() []string  { return films(filepath.Join(n.disk, "store")) }

// films lists the files below a folder that are large enough to hold media, without the tracks that belong to each.
func films(folder string) (paths []string) {
	_ = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			if info, err := d.Info(); err == nil && info.Size() > 50_000 && !slices.Contains([]string{".jsonl", ".tracks"}, filepath.Ext(path)) {
				paths = append(paths, path)
			}
		}
		return nil
	})
	return paths
}

func loneNode(t *testing.T, disk string, flags ...string) node {
	t.Helper()
	clips(t)
	started, err := load.StartNode(t.Context(), binary(t), flagsFor(disk, flags...)...)
	check(t, err)
	n := node{started, disk}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
		n.logOnFailure(t)
	})
	return n
}

func cluster(t *testing.T, size int, flags ...string) []node {
	t.Helper()
	clips(t)
	nodes := make([]node, size)
	for i := range nodes {
		nodes[i].disk = t.TempDir()
	}
	c, err := load.StartCluster(t.Context(), binary(t), 0)
	check(t, err)
	t.Cleanup(func() {
		if err := c.Stop(); err != nil {
			t.Error(err)
		}
		for _, n := range nodes[:len(c.Nodes)] {
			n.logOnFailure(t)
		}
	})
	for i := range nodes {
		nodes[i].Node, err = c.Add(t.Context(), binary(t), flagsFor(nodes[i].disk, flags...)...)
		check(t, err)
	}
	return nodes
}

// meeting knows what its recording must hold.
type meeting struct {
	*recorded.Meeting
	t     *testing.T
	token string
	truth judge.Truth
}

// meet seats one actor at each of the nodes, and returns when the first has the stage. The last one uses DTX if there is loss.
func meet(t *testing.T, loss float64, at ...node) *meeting {
	t.Helper()
	pool, err := udppool.NewPool()
	check(t, err)
	t.Cleanup(pool.Close)
	var seats []recorded.Seat
	for i, n := range at {
		seats = append(seats, recorded.Seat{Node: n.Node, Config: actor.Config{Clips: clips(t), Loss: loss, DTX: loss > 0 && i == 2, Network: pool}})
	}
	m, err := recorded.Meet(t.Context(), "play", turn, seats...)
	check(t, err)
	t.Cleanup(m.End)
	time.Sleep(max(time.Second, time.Until(m.Script.Origin.Add(1500*time.Millisecond))))
	return &meeting{Meeting: m, t: t, truth: judge.Truth{Script: m.Script, Successors: clips(t).Successors()}}
}

func (m *meeting) record() {
	m.t.Helper()
	var err error
	m.token, m.truth.Recorded.From, err = m.Record(m.t.Context())
	check(m.t, err)
}

// until waits until the recording is that old.
func (m *meeting) until(age time.Duration) { time.Sleep(time.Until(m.truth.Recorded.From.Add(age))) }

// stop also checks that the recording was on all the time.
func (m *meeting) stop() {
	m.t.Helper()
	m.truth.Recorded.To = time.Now()
	check(m.t, m.Stop(m.t.Context()))
	_, err := m.Told(m.t.Context(), "off")
	check(m.t, err)
	for role := range m.Actors {
		seen := slices.DeleteFunc(m.Statuses(role), func(s recorded.Status) bool { return s.Value == "pending" })
		if len(seen) != 2 || seen[1].Failure != "" {
			m.t.Errorf("%s was told %v, want on and off", actor.Roles[role].Name, seen)
		}
	}
}

func (m *meeting) link(at node) recorded.Link { return recorded.Link{Node: at.Node, Token: m.token} }

// ready waits until a node has the file, with at least that length.
func (m *meeting) ready(at node, length time.Duration) {
	m.t.Helper()
	check(m.t, recorded.Await(m.t.Context(), recovery, func() error {
		info, err := m.link(at).Ready(m.t.Context())
		if err == nil && info.Seconds < length.Seconds() {
			err = fmt.Errorf("the recording is %+v, want %v", info, length)
		}
		return err
	}))
}

func (m *meeting) download(at node, name string) string {
	m.t.Helper()
	file, err := os.Create(filepath.Join(m.t.TempDir(), strings.Split(name, "?")[0]))
	check(m.t, err)
	defer func() { check(m.t, file.Close()) }()
	check(m.t, recorded.Await(m.t.Context(), recovery, func() error {
		err := m.link(at).Fetch(m.t.Context(), name, file)
		if err != nil && !strings.Contains(err.Error(), "202 Accepted") {
			m.t.Fatal(err)
		}
		return err
	}))
	return file.Name()
}

// decode keeps the file if the test fails.
func (m *meeting) decode(path string) *judge.Film {
	m.t.Helper()
	m.t.Cleanup(func() {
		if kept := filepath.Join(os.TempDir(), "atoll-"+strings.ReplaceAll(m.t.Name(), "/", "-")+"-"+filepath.Base(path)); m.t.Failed() && os.Rename(path, kept) == nil {
			m.t.Logf("the file is kept as %s", kept)
		}
	})
	film, err := judge.Decode(m.t.Context(), path)
	check(m.t, err)
	return film
}

// judge fails the test unless a file holds the meeting.
func (m *meeting) judge(path string) (*judge.Film, *judge.Verdict) {
	m.t.Helper()
	film := m.decode(path)
	v := film.Judge(m.truth)
	m.t.Logf("%s: %v", filepath.Base(path), v)
	if err := v.Err(); err != nil {
		m.t.Error(err)
	}
	return film, v
}

// oneFile waits until the nodes keep nothing but one stored file.
func oneFile(t *testing.T, nodes ...node) {
	t.Helper()
	check(t, recorded.Await(t.Context(), recovery, func() error {
		var stored, spooled []string
		for _, n := range nodes {
			stored, spooled = append(stored, n.stored()...), append(spooled, n.spooled()...)
		}
		if len(stored) != 1 || len(spooled) != 0 {
			return fmt.Errorf("the nodes have stored %v and spooled %v, want one stored file", stored, spooled)
		}
		return nil
	}))
}
