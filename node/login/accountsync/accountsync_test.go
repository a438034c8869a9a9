package accountsync

import (
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// cluster is a set of nodes whose tables sync at once, except for partitioned nodes.
type cluster struct {
	t     *testing.T
	nodes []*testNode
}

type testNode struct {
	*cluster
	name        identity.Name
	path        string
	folder      memoryFolder
	partitioned bool
	disk        *data.Folder // of the table
	table       *table.Table
	routes      *http.ServeMux
	mirror      *Mirror // nil while the node is stopped
	active      string  // the text in effect
}

type memoryFolder map[string][]byte

func (f memoryFolder) Read(name string) ([]byte, error) {
	if contents, ok := f[name]; ok {
		return contents, nil
	}
	return nil, fs.ErrNotExist
}

func (f memoryFolder) Write(name string, contents []byte) error {
	f[name] = contents
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// file returns an accounts file. A word is a name, or name:group.
func file(words string) string {
	var b strings.Builder
	for word := range strings.FieldsSeq(words) {
		name, group, _ := strings.Cut(word+":-", ":")
		group = strings.TrimSuffix(group, ":-")
		fmt.Fprintf(&b, "%s %s SCRAM-SHA-1$1:AAAA$AAAA:AAAA SCRAM-SHA-256$1:AAAA$AAAA:AAAAAAAA\n", name, group)
	}
	return b.String()
}

// words is the inverse of file, sorted.
func words(text string) string {
	all, err := account.Parse(text)
	if err != nil {
		return err.Error()
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, strings.Join(append([]string{name}, all[name].Groups...), ":"))
	}
	return strings.Join(list, " ")
}

func (c *cluster) addStopped(accounts string) *testNode {
	n := &testNode{
		cluster: c, name: identity.Name(fmt.Sprint("node", len(c.nodes))), path: filepath.Join(c.t.TempDir(), "accounts"),
		folder: memoryFolder{},
	}
	if accounts != "" {
		n.write(file(accounts))
	}
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) add(accounts string) *testNode {
	n := c.addStopped(accounts)
	n.start()
	return n
}

func (n *testNode) start() {
	n.open(n.openTable())
}

func (n *testNode) openTable() *Records {
	var err error
	if n.disk == nil {
		disk, err := data.Open(n.t.TempDir())
		must(n.t, err)
		n.disk = disk
		n.t.Cleanup(func() { must(n.t, disk.Close()) })
	}
	n.routes = http.NewServeMux()
	n.table, err = table.Open(table.Config{Folder: n.disk, Cluster: n, Log: slog.New(slog.DiscardHandler)})
	must(n.t, err)
	return NewRecords(n.table)
}

func (n *testNode) open(records *Records) {
	var err error
	n.mirror, err = Open(Config{
		Records: records, IsAlone: len(n.nodes) == 1,
		Path: func() string { return n.path }, Folder: n.folder,
		Apply: func(text string) { n.active = text }, Log: slog.New(slog.DiscardHandler),
	})
	must(n.t, err)
	n.partitioned = false
	n.mirror.Reload()
}

func (n *testNode) text() string {
	contents, _ := os.ReadFile(n.path)
	return string(contents)
}

func (n *testNode) write(text string) {
	must(n.t, os.WriteFile(n.path, []byte(text), 0o600))
	must(n.t, os.Chtimes(n.path, time.Time{}, time.Now()))
	if n.mirror != nil {
		n.mirror.Reload()
	}
}

func (n *testNode) copies() []string {
	paths, _ := filepath.Glob(n.path + copySuffix + "*")
	var all []string
	for _, path := range paths {
		contents, _ := os.ReadFile(path)
		all = append(all, words(string(contents)))
	}
	return all
}

func (n *testNode) reachable() []*testNode {
	return slices.DeleteFunc(slices.Clone(n.nodes), func(o *testNode) bool { return o == n || o.partitioned != n.partitioned })
}

func (n *testNode) Members() []member.Member              { return nil }
func (n *testNode) Handle(pattern string, h http.Handler) { n.routes.Handle(pattern, h) }

func (n *testNode) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	n.nodes[slices.IndexFunc(n.nodes, func(o *testNode) bool { return o.name == peer.Name })].routes.ServeHTTP(w, req)
	return w.Result(), nil
}

func (n *testNode) syncTable() {
	for _, other := range n.reachable() {
		_ = n.table.SyncWith(n.t.Context(), member.Member{Name: other.name}) // fails while the peer is being filled
	}
}

func (c *cluster) run() {
	for range 5 {
		for _, n := range c.nodes {
			n.syncTable()
			n.mirror.follow()
		}
	}
}

// expect runs the cluster and checks the accounts of all reachable nodes, both in the file and in effect.
func (c *cluster) expect(want string) {
	c.t.Helper()
	c.run()
	for _, n := range c.nodes {
		if got := words(n.text()); !n.partitioned && (got != want || words(n.active) != want) {
			c.t.Fatalf("%s has %.80q in its file and %.80q in effect, want %.80q", n.name, got, words(n.active), want)
		}
	}
}

func TestNewNodeAddsItsAccounts(t *testing.T) {
	c := &cluster{t: t}
	var many []string
	for i := range 600 {
		many = append(many, fmt.Sprintf("u%03d", i))
	}
	c.add(strings.Join(many, " "))
	c.add("")
	c.expect(strings.Join(many, " "))
	newcomer := c.add("ann")
	c.expect("ann " + strings.Join(many, " "))
	if got := newcomer.copies(); !slices.Equal(got, []string{"ann"}) {
		t.Errorf("copies %q", got)
	}
}

func TestEditsOnBothSidesOfAPartition(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann bob cid"), c.add("")
	c.expect("ann bob cid")
	b.partitioned = true
	a.write("# ours\n" + file("ann:staff cid dan"))
	b.write(file("ann bob:staff cid eve"))
	c.run()
	b.partitioned = false
	c.expect("ann:staff cid dan eve")
	if !strings.HasPrefix(a.text(), "# ours\n") {
		t.Errorf("the comment is lost: %q", a.text())
	}
	if !slices.Contains(a.copies(), "ann bob cid") || !slices.Contains(b.copies(), "ann bob:staff cid eve") {
		t.Errorf("copies %q and %q", a.copies(), b.copies())
	}
}

func TestRemovedAccountsStayRemoved(t *testing.T) {
	for name, comeBack := range map[string]func(*testNode){
		"after a restart":    func(*testNode) {},
		"without its ledger": func(n *testNode) { clear(n.folder) },
		"without its folder": func(n *testNode) { clear(n.folder); n.disk = nil },
		"with a broken one":  func(n *testNode) { n.folder[StateFile] = n.folder[StateFile][:20] },
		"with a later time":  func(n *testNode) { must(t, os.Chtimes(n.path, time.Time{}, time.Now().Add(time.Hour))) },
	} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{t: t}
			a, b := c.add("ann bob"), c.add("")
			c.expect("ann bob")
			b.partitioned = true
			text := a.text()
			for _, name := range []string{"ann", "bob"} {
				var err error
				text, _, err = account.Remove(text, name)
				must(t, err)
			}
			a.write(text)
			c.expect("")
			a.start()
			comeBack(b)
			b.start()
			c.expect("")
		})
	}
}

func TestAccidentalEditsRemoveNothing(t *testing.T) {
	const all = "ann:staff bob cid dan"
	for name, accident := range map[string]func(*testNode){
		"emptied": func(n *testNode) { n.write("") },
		"deleted": func(n *testNode) { must(t, os.Remove(n.path)); n.start() },
		"cut off": func(n *testNode) { n.write(file("ann:staff bob")) },
		"torn":    func(n *testNode) { n.write(strings.TrimSuffix(n.text(), "AAAA\n")) },
		"backup":  func(n *testNode) { n.write(file("ann eve bob")) },
	} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{t: t}
			a, b := c.add("ann eve bob"), c.add("")
			a.write(file(all))
			c.expect(all)
			accident(b)
			c.expect(all)
			if b.text() != file(all) {
				t.Errorf("the file is %q", b.text())
			}
		})
	}
}

func TestFileInUseIsNotReplaced(t *testing.T) {
	for name, hold := range map[string]func(*testNode) (release func()){
		"broken": func(n *testNode) func() {
			n.write("ann half")
			return func() { n.write(file("ann bob")) }
		},
		"locked": func(n *testNode) func() {
			unlock, err := data.TryLock(n.path)
			must(t, err)
			return unlock
		},
		"open": func(n *testNode) func() {
			if runtime.GOOS != "linux" {
				return nil
			}
			f, err := os.OpenFile(n.path, os.O_WRONLY, 0)
			must(t, err)
			return func() { must(t, f.Close()) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{t: t}
			a, b := c.add("ann bob"), c.add("")
			c.expect("ann bob")
			release := hold(b)
			if release == nil {
				t.Skip("needs Linux")
			}
			before := b.text()
			a.write(file("bob"))
			c.run()
			if b.text() != before || words(b.active) != "bob" {
				t.Errorf("the file is %q, in effect is %q", b.text(), words(b.active))
			}
			release()
			b.mirror.repair()
			c.expect("bob")
		})
	}
}

func TestEditMissedByWatcherIsApplied(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann"), c.add("")
	c.expect("ann")
	must(t, os.WriteFile(b.path, []byte(file("ann bob")), 0o600))
	a.write(file("ann cid"))
	c.run()
	b.mirror.repair()
	b.mirror.repair()
	c.expect("ann bob cid")
}

func TestOnlyTheLastCopiesAreKept(t *testing.T) {
	n := (&cluster{t: t}).addStopped("")
	for i := range maxCopies + 2 {
		for range 2 {
			must(t, keepCopy(n.path, file(fmt.Sprint("u", i))))
		}
	}
	if got := n.copies(); len(got) != maxCopies || slices.Contains(got, "u1") || !slices.Contains(got, "u2") {
		t.Errorf("copies %q", got)
	}
}

var padding = strings.Repeat("#"+strings.Repeat(" ", 1022)+"\n", maxLegacyFile>>10)

func TestLargeFileIsReplicated(t *testing.T) {
	c := &cluster{t: t}
	a := c.add("ann bob")
	c.add("")
	c.expect("ann bob")
	a.write(padding + file("ann carl"))
	c.expect("ann carl")
	a.write(padding)
	a.start()
	c.expect("ann carl")
}

// Release e9af3c33 applied such a file as it was, and left its ledger behind.
func TestLargeFileOfTheReleaseRevivesNobody(t *testing.T) {
	c := &cluster{t: t}
	n := c.add("ann bob")
	n.mirror.state.File.Size = 0
	n.mirror.save()
	n.mirror, n.active = nil, ""
	n.write(padding + "carl is truncated")
	n.start()
	if c.run(); n.active != "" {
		t.Errorf("beside a malformed file, %q are in effect", words(n.active))
	}
	n.write(padding + file("carl dora"))
	c.expect("carl dora")
}

func TestFileThatOutlastsARestoredFolder(t *testing.T) {
	later := file("ann:staff dora") + ledger.Marker(strings.TrimSpace(file("bob"))) + "\n"
	for name, c := range map[string]struct {
		text string
		age  time.Duration
		want string
	}{
		"changed since the backup":   {later, 0, "ann:staff carl dora"},
		"older than the backup":      {later, time.Hour, "ann:admins bob carl dora"},
		"with a line from before it": {later + file("gone"), 0, "ann:admins bob carl dora"},
	} {
		t.Run(name, func(t *testing.T) {
			all := &cluster{t: t}
			n := all.add("ann:admins bob gone carl")
			n.write(file("ann:admins bob carl"))
			n.mirror, n.folder = nil, memoryFolder{StateFile: []byte(RestoredState)}
			n.write(c.text)
			must(t, os.Chtimes(n.path, time.Time{}, time.Now().Add(time.Second-c.age)))
			n.start()
			all.expect(c.want)
		})
	}
}

// TestStoredLedgerOpens pins the format of the ledger. Never regenerate the file.
func TestStoredLedgerOpens(t *testing.T) {
	stored, err := os.ReadFile("testdata/ledger1.json")
	must(t, err)
	c := &cluster{t: t}
	n := c.addStopped("")
	n.folder[StateFile] = stored
	n.start()
	c.add("ann bob")
	c.expect("ann:staff")
}
