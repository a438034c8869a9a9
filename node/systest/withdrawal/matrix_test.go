package withdrawal

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	stays  = "stays"
	pauses = "pauses" // until the cause is undone
	ends   = "ends"   // also if it is undone
)

// results has a cell for each of [personal] and of [links].
type results struct {
	personal own
	links    gave
}

type loss struct {
	name   string
	method string // of Ann's login
	// lose returns what undoes the cause, as far as anything does.
	lose func(*world) (undo func())
	want results
}

type (
	own  = [len(personal)]string // playback, owner, co-host, recordings, session, open connection, hosting, API key
	gave = [len(links)]string    // host, stream, viewers, keys of Bob's room, recording, captioner, guest, PIN
)

var (
	keepsAll   = own{stays, stays, stays, stays, stays, stays, stays, stays}
	linksStay  = gave{stays, stays, stays, stays, stays, stays, stays, stays}
	linksPause = gave{pauses, pauses, pauses, stays, pauses, ends, stays, stays}

	leaves = results{
		own{ends, ends, ends, ends, ends, ends, ends, stays},
		gave{ends, ends, ends, ends, ends, ends, stays, stays},
	}
	logsOut   = results{own{ends, stays, stays, stays, ends, ends, ends, stays}, linksStay}
	isDemoted = results{own{pauses, pauses, pauses, pauses, stays, stays, pauses, stays}, linksPause}
)

var losses = []loss{
	{"your account is removed", byAccount, (*world).removeAccount, leaves},
	{"the operator removes you as a user", byToken, (*world).removeUser, leaves},
	{"somebody else gets your username", byAccount, (*world).reuseName, leaves},
	{"your password is changed", byAccount, (*world).changePassword, logsOut},
	{"you log out everywhere", byToken, (*world).logOutEverywhere, logsOut},
	{"a rule keeps you and guests out", byAccount, applyRule("enter: staff, moderate: users"), results{
		own{pauses, pauses, pauses, pauses, stays, stays, ends, stays},
		gave{pauses, pauses, pauses, stays, pauses, ends, pauses, stays},
	}},
	{"a rule no longer lets you moderate", byToken, applyRule("enter: everybody, moderate: staff"), isDemoted},
	{"you lose the group that may moderate", byAccount, (*world).loseGroup, isDemoted},
	{"your application is no longer accepted", byToken, (*world).removeIssuer, results{
		own{pauses, pauses, pauses, pauses, pauses, pauses, pauses, stays},
		linksPause,
	}},
	{"your application's token expires", byBriefToken, (*world).expireToken, results{
		own{stays, stays, stays, stays, ends, ends, stays, stays},
		linksStay,
	}},
	{"the directory no longer has you", byDirectory, (*world).leaveDirectory, results{
		own{ends, pauses, pauses, pauses, ends, ends, ends, stays},
		gave{pauses, pauses, pauses, ends, pauses, ends, stays, stays},
	}},
	{"you do not log in for a long time", byToken, (*world).stayAway, results{
		own{pauses, stays, stays, stays, stays, stays, stays, stays},
		linksPause,
	}},
	{"you are removed as a co-host", byAccount, (*world).removeCoHost, results{
		own{stays, stays, pauses, stays, stays, stays, stays, stays},
		gave{stays, stays, stays, ends, stays, stays, stays, stays},
	}},
	{"your room gets another owner", byAccount, (*world).replaceOwner, results{
		own{pauses, pauses, stays, pauses, stays, stays, pauses, stays},
		gave{ends, ends, ends, stays, pauses, ends, stays, stays},
	}},
	{"you replace the host link", byToken, revoke(`"host"`), results{
		keepsAll,
		gave{ends, stays, stays, stays, stays, stays, stays, stays},
	}},
	{"you replace the stream key and the viewers' link", byToken, revoke(`"stream", "viewer"`), results{
		keepsAll,
		gave{stays, ends, ends, stays, stays, stays, stays, stays},
	}},
	{"you end a recording's links", byAccount, (*world).revokeRecordingLinks, results{
		own{ends, stays, stays, stays, stays, stays, stays, stays},
		gave{stays, stays, stays, stays, ends, stays, stays, stays},
	}},
	{"you replace all keys of the room", byToken, revoke(`"all"`), results{
		keepsAll,
		gave{ends, ends, ends, stays, stays, ends, stays, ends},
	}},
	{"you replace the link for guests", byAccount, (*world).rename, results{
		keepsAll,
		gave{stays, stays, stays, stays, stays, stays, ends, ends},
	}},
	{"you delete the room", byAccount, (*world).deleteRooms, results{
		own{stays, ends, stays, stays, stays, stays, stays, stays},
		gave{ends, ends, ends, stays, stays, stays, ends, ends},
	}},
	{"the operator removes the API key", byToken, (*world).removeAPIKey, results{
		own{stays, stays, stays, stays, stays, stays, stays, pauses},
		linksStay,
	}},
	{"a rule keeps telephones out", byToken, applyRule(usualRule + ", telephone: false"), results{
		keepsAll,
		gave{stays, stays, stays, stays, stays, stays, stays, pauses},
	}},
}

func TestRightsAgainstLosses(t *testing.T) {
	tier.Sim(t)
	for _, l := range losses {
		t.Run(l.name, func(t *testing.T) { inWorld(t, l.method, l.check) })
	}
}

func (l loss) check(w *world) {
	w.tryAll("before", l.want, func(string) bool { return true })
	undo := l.lose(w)
	time.Sleep(2 * time.Second)
	w.tryAll("afterwards", l.want, func(cell string) bool { return cell == stays })
	if undo != nil {
		undo()
		time.Sleep(2 * time.Second)
		w.tryAll("when it is undone", l.want, func(cell string) bool { return cell != ends })
	}
}

func (w *world) tryAll(when string, want results, works func(cell string) bool) {
	w.annAgain = sync.OnceValue(w.logInAnn)
	w.later.open()
	defer w.later.close()
	try := func(r right, cell string) {
		for use, got := range r.try(w) {
			if got != works(cell) {
				w.T.Errorf("%s %s, but %s: %s = %t", r.name, cell, when, use, got)
			}
		}
	}
	for i, r := range links { // first, because Ann's login ends her dormancy
		try(r, want.links[i])
	}
	for i, r := range personal {
		try(r, want.personal[i])
	}
}

func TestManualHasTheTable(t *testing.T) {
	want := table(personal[:], func(r results) []string { return r.personal[:] })
	want += table(links[:], func(r results) []string { return r.links[:] })
	page := strings.ReplaceAll(testfile.Text(t, "../../../deploy/docs/use/rights.md"), "**", "")
	got := strings.Join(regexp.MustCompile(`(?m)^\|.*\n`).FindAllString(page, -1), "")
	if got != want {
		t.Errorf("use/rights.md has:\n%swant:\n%s", got, want)
	}
}

func table(columns []right, cells func(results) []string) string {
	var text strings.Builder
	text.WriteString("| when |")
	for _, r := range columns {
		fmt.Fprintf(&text, " %s |", r.name)
	}
	fmt.Fprintf(&text, "\n|%s\n", strings.Repeat("---|", len(columns)+1))
	for _, l := range losses {
		fmt.Fprintf(&text, "| %s | %s |\n", l.name, strings.Join(cells(l.want), " | "))
	}
	return text.String()
}
