//go:build long && linux && amd64

package durability_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	host = "ann" // the user who is never removed
	// absenceDays is beyond the horizon of deleted records, and short of the periods in firstSettings.
	absenceDays   = 100
	firstSettings = `login: {accounts: %q}
api-keys: %s
recordings: %q
recordings-max-age: 300d
recordings-link-lifetime: 300d
audit: on
audit-retention: 300d
`
)

// episode begins with nodes that serve and agree. It may leave them down.
type episode struct {
	name string
	play func(*world)
}

var users = sync.OnceValues(func() (file string, err error) {
	for _, name := range []string{host, "bob", "cy"} {
		a, err := account.New(name, password, nil, "")
		if err != nil {
			return "", err
		}
		file += a.String() + "\n"
	}
	return file, nil
})

// founding gives only the first node a settings file, so the others depend on their tables.
var founding = episode{"founding", func(w *world) {
	first := w.nodes[0]
	accounts, err := users()
	w.must(err)
	w.must(os.Mkdir(first.file(""), 0o700))
	testfile.Write(w.t, first.file(accountsFile), accounts)
	settings := fmt.Sprintf(firstSettings, first.file(accountsFile), apiKey, w.path("recordings"))
	testfile.Write(w.t, w.path("atoll.yaml"), settings)
	first.flags = []string{"--config", w.path("atoll.yaml")}
	w.add(guestAccess, "to new rooms", nil, func(n *node) string {
		return presence(n.public("POST", "stored-rooms", "", ""))
	})
	first.wrote(true, present, w.addAccount("bob"), w.addAccount("cy"))
	serve(first)
	writes := []func(*node){record, revokeRecordingLinks, createRoom, createRoom, logIn, revokeRecordingLinks}
	for _, write := range writes {
		first.checkpoint()
		write(first)
	}
	for _, n := range w.nodes {
		for _, peer := range n.peers() {
			n.flags = append(n.flags, "--join", peer.ip)
		}
	}
	for _, n := range first.peers() {
		n.held = maps.Clone(first.held)
		serve(n)
	}
}}

// victims returns one node, or at times all.
func (w *world) victims() []*node {
	if w.oneIn(3) {
		return w.nodes
	}
	return []*node{pick(w, w.nodes...)}
}

var crash = episode{"crash", func(w *world) {
	victims := w.victims()
	write(w.nodes...)
	var killers sync.WaitGroup
	for _, n := range victims {
		n.mayRefuse = true
		delay := time.Duration(w.random.Int64N(int64(4 * time.Millisecond)))
		w.step("kill during writes", "%s in %v", n.name, delay)
		killers.Go(func() {
			time.Sleep(delay)
			_ = n.process.Kill() // fails if it has exited
			<-n.exited
		})
	}
	write(victims...)
	killers.Wait()
}}

// powerCut is no damage, so the node must serve again without a peer or the operator.
var powerCut = episode{"power cut", func(w *world) {
	n := pick(w, w.nodes...)
	write(w.nodes...)
	if w.oneIn(2) {
		stop(n.peers()...)
	}
	before := n.files()
	n.isDoomed = true
	pick(w, tableWrites...)(n)
	n.isDoomed = false
	n.end(syscall.SIGKILL)
	n.tear(before)
	serve(n)
	createRoom(n)
}}

var damagedTable = episode{"damaged table", func(w *world) {
	victims, restores, startsAlone := w.victims(), w.oneIn(3), w.oneIn(2)
	if len(victims) == 3 && w.oneIn(2) {
		victims = pick(w, w.nodes...).peers()
	}
	hitsAll := len(victims) == len(w.nodes)
	if hitsAll && restores {
		w.needBackup()
	}
	write(w.nodes...)
	w.settle()
	if startsAlone {
		stop(w.nodes...)
	} else {
		stop(victims...)
	}
	var remains []versions
	for _, n := range victims {
		n.damage(tableFile)
		remains = append(remains, n.undamaged())
	}
	if !hitsAll && !startsAlone {
		return
	}
	start(victims...)
	reports := 0
	for _, n := range victims {
		if n.reportsDamage() {
			reports++
		}
	}
	switch {
	case reports < len(w.nodes):
	case restores:
		w.restoreAll()
	default:
		w.fallBack(remains...)
		for i, n := range w.nodes {
			n.held = remains[i]
			n.accept("data-loss")
		}
	}
}}

// damagedOnlyCopy damages a table with writes that no peer has.
var damagedOnlyCopy = episode{"damaged only copy", func(w *world) {
	n, shared := pick(w, w.nodes...), maps.Clone(w.confirmed)
	stop(n.peers()...)
	for range 2 {
		pick(w, tableWrites...)(n)
	}
	stop(n)
	n.damage(tableFile)
	remains := n.undamaged()
	serve(n.peers()...)
	start(n)
	n.await("start", n.answers)
	within(4*time.Second, n.isHealthy) // the operator's patience
	n.await("health or a report", func() bool { return n.isHealthy() || len(n.diagnose("fail")) > 0 })
	isAboutData := func(text string) bool { return strings.HasPrefix(text, "data:") }
	switch {
	case !n.isHealthy() && n.accept("data-loss"):
	case slices.ContainsFunc(n.diagnose("warn"), isAboutData):
		w.step("a peer settles the damage, and the doctor warns", "%s", n.name)
		for _, f := range w.where(func(f *fact) bool { return f.isWithdrawn(n.held[f]) }) {
			remains[f] = n.held[f]
		}
	default:
		return
	}
	w.fallBack(shared, remains)
	n.held = remains
}}

// reportsDamage waits until a node serves or says why not. Either way it gives no wrong answer. At times it is
// restarted, which must not make it forget.
func (n *node) reportsDamage() bool {
	if n.oneIn(4) {
		n.await("start", n.answers)
		stop(n)
		start(n)
	}
	n.await("health or a report", func() bool { return n.isHealthy() || len(n.diagnose("fail")) > 0 })
	n.checkAll()
	givesBackup := n.admin("GET", "backup", "").ok()
	if n.isHealthy() {
		return false
	}
	if givesBackup && len(n.nodes) == 1 {
		n.violate(lost, "backup", "%s gives one of a damaged table", n.name)
	}
	n.step("damage is reported", "%s", n.name)
	return true
}

// accept reports whether there was something to accept.
func (n *node) accept(what string) bool {
	n.step("accept "+what, "%s", n.name)
	return n.require("accept "+what, n.admin("POST", "accept/"+what, "")).field("accepted") == "true"
}

// damagedFile leaves the table whole, so only audit entries can be excused.
var damagedFile = episode{"damaged file", func(w *world) {
	n := pick(w, w.nodes...)
	write(w.nodes...)
	w.settle()
	stop(n)
	files, folder := n.files(), pick(w, "", "", "audit/")
	maps.DeleteFunc(files, func(name string, b []byte) bool {
		return name == tableFile || len(b) == 0 || !strings.HasPrefix(name, folder)
	})
	name := pick(w, slices.Sorted(maps.Keys(files))...)
	n.damage(name)
	start(n)
	n.await("start", func() bool { return !n.isRunning() || n.answers() })
	if !n.isRunning() && strings.Contains(n.lastWords(), name) {
		w.step("delete the file that the node names", "%s", n.lastWords())
		w.must(os.Remove(n.file(name)))
		start(n)
	}
	if strings.HasPrefix(name, "audit/") && n.reportsGap() {
		n.excuseEntries(0)
	}
	if len(w.nodes) == 1 && n.reportsDamage() {
		n.accept("data-loss")
	}
}}

var fullDisk = episode{"full disk", func(w *world) {
	victims, entries := w.victims(), len(w.entries)
	for _, n := range victims {
		n.fillDisk()
		n.mayRefuse = true
	}
	n := pick(w, victims...)
	var coHosts []string
	for i := range 8 {
		coHosts = append(coHosts, fmt.Sprintf(`"%0200d"`, i))
	}
	for range 3 { // the last block of a file has space left
		n.storeRoom(`{"title": "new", "co_hosts": [` + strings.Join(coHosts, ",") + `]}`)
	}
	write(w.nodes...)
	n.mayRefuse = false // the operator can still withdraw a right
	revokeHostLink(n)
	for _, n := range victims {
		if n.reportsGap() {
			n.excuseEntries(entries)
		}
	}
	stop(victims...)
	if w.oneIn(3) {
		serve(n)
		stop(n)
	}
	for _, n := range victims {
		w.must(n.resizeDisk(diskSize))
	}
}}

var wrongClock = episode{"wrong clock", func(w *world) {
	victims, skew := w.victims(), pick(w, 400, 3650, -1100)
	write(w.nodes...)
	w.settle()
	stop(victims...)
	for _, n := range victims {
		n.skew, n.mayRefuse = skew, true
	}
	start(victims...)
	for _, n := range victims {
		n.await("start", n.answers)
	}
	time.Sleep(time.Second) // nothing shows that a node has decided to delete nothing
	n := pick(w, victims...)
	n.checkAll()
	for range 3 {
		pick(w, timelessWrites...)(n)
	}
	if r := n.authenticate(host); r.ok() {
		w.addSession(r) // and it must be absent by the right time
	}
	stop(victims...)
	for _, n := range victims {
		n.skew = 0
	}
}}

// diverge stops a node, and lets the others write. Mostly it has made writes of which they know nothing.
func (n *node) diverge() {
	peers, edited := n.peers(), n.choose(room)
	if !n.oneIn(3) && edited != nil {
		n.step("write on both sides", "")
		stop(peers...)
		n.edit(edited, "access")
		write(n)
	}
	stop(n)
	serve(peers...)
	if edited != nil {
		peers[0].edit(edited, "title")
	}
	write(peers...)
}

var absence = episode{"absence", func(w *world) {
	write(w.nodes...)
	pick(w, w.nodes...).diverge()
}}

// longAbsence brings a node or a backup back after the others have dropped their deleted records.
var longAbsence = episode{"long absence", func(w *world) {
	away, others := pick(w, w.nodes...), w.nodes
	restores := len(w.nodes) > 1 && w.oneIn(3)
	switch {
	case restores:
		w.needBackup()
		stop(away)
		others = away.peers()
	case len(w.nodes) > 1:
		away.diverge()
		others = away.peers()
	}
	n := pick(w, others...)
	for _, write := range []func(*node){createRoom, deleteRoom, revokeHostLink, logOut, removeAccount} {
		write(n)
	}
	stop(others...)
	w.today += absenceDays
	n.wrote(true, absent, w.children(nil, session)...)
	serve(others...)
	n.passHorizon(others)
	write(others...)
	if restores {
		away.loseFolder()
		away.restoreBackup()
	}
	if len(w.nodes) == 1 {
		stop(away)
	}
}}

var deletedGauge = regexp.MustCompile(`atoll_table_bytes\{kind="deleted"\} (\S+)`)

// deletedBytes is 0 at a release that keeps deleted records.
func (n *node) deletedBytes() float64 {
	match := deletedGauge.FindStringSubmatch(n.request("GET", adminPort+"/metrics", "", "").body)
	if match == nil {
		return 0
	}
	size, err := strconv.ParseFloat(match[1], 64)
	n.must(err)
	return size
}

// passHorizon confirms the date at nodes, and waits until this one has dropped deleted records.
func (n *node) passHorizon(nodes []*node) {
	before := n.deletedBytes()
	for _, n := range nodes {
		if n.deletedBytes() > 0 {
			n.accept("clock")
		}
	}
	hasDropped := func() bool { return n.deletedBytes() < before }
	if before == 0 || n.hasLastRelease() && !within(6*time.Second, hasDropped) {
		n.step("deleted records are kept", "%s", n.name)
		return
	}
	n.await("dropping of deleted records", hasDropped)
	n.step("deleted records are dropped", "%s", n.name)
}

// replacement gives a member an empty folder or an old backup.
var replacement = episode{"replacement", func(w *world) {
	n, restores := pick(w, w.nodes...), w.oneIn(2)
	if restores {
		w.needBackup()
	}
	write(w.nodes...)
	w.settle()
	stop(n)
	n.loseFolder()
	if restores {
		n.restoreBackup()
	}
}}

var restore = episode{"restore", func(w *world) {
	write(w.nodes...)
	w.settle()
	w.needBackup()
	write(w.nodes...)
	w.restoreAll()
}}

// restoreAll replaces all folders. The first node gets the backup, and each other one either that or nothing.
func (w *world) restoreAll() {
	stop(w.nodes...)
	for i, n := range w.nodes {
		n.loseFolder()
		n.held = maps.Clone(w.backup.held)
		if i == 0 || w.oneIn(3) {
			n.restoreBackup()
		}
	}
	w.fallBack(w.backup.held)
	serve(w.nodes[0])
}

// restartWith opens each folder with a program, at first without a peer that could make up for a loss.
func restartWith(program string) episode {
	return episode{"restart with " + filepath.Base(program), func(w *world) {
		write(w.nodes...)
		stop(w.nodes...)
		for _, n := range w.nodes {
			n.program = program
			serve(n)
			stop(n)
		}
		w.settle()
		record(pick(w, w.nodes...))
		write(w.nodes...)
	}}
}

// restoreWith restores a new backup with another program than has taken it.
func restoreWith(program string) episode {
	return episode{"restore with " + filepath.Base(program), func(w *world) {
		w.backup = nil
		w.needBackup()
		for _, n := range w.nodes {
			n.program = program
		}
		w.restoreAll()
		w.settle()
		write(w.nodes...)
	}}
}
