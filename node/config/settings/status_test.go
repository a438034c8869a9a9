package settings

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
)

func TestReportsNameTheLiveNodesThatDepart(t *testing.T) {
	n := startNode(t, "local: {lobby: a, client: {title: T}}\n")
	n.members = []member.Member{livePeer("mismatched"), livePeer("dead"), livePeer("self"), livePeer("alive"), livePeer("conforming")}
	n.members[0].State, n.members[1].State, n.members[2].Self = member.LoginMismatch, member.Dead, true
	for _, m := range n.members[:4] {
		want(t, "put", n.reports.Put(string(m.Name), Report{Problem: "p"}), nil)
	}
	reports := map[string]Report{"alive": {Problem: "p"}, "mismatched": {Problem: "p"}, "m": {Access: []string{"lobby"}, Overrides: []string{"client.title"}}}
	want(t, "reports", fmt.Sprint(n.Reports()), fmt.Sprint(reports))
	n.edit("log: info\n...\n")
	delete(reports, "m")
	want(t, "without overrides", fmt.Sprint(n.Reports()), fmt.Sprint(reports))
	want(t, "its record", string(n.reports["m"]), "")
}

func TestProblemIsOneBoundedLineAndLoggedOnce(t *testing.T) {
	m := first(t, "")
	m.cfg.Apply = func(*config.Config) error { return errors.New("ab\n" + strings.Repeat("ü", 2000)) }
	m.now()
	m.now()
	want(t, "problem", m.Status().Problem, "the cluster's settings are not in effect as a whole: ab; "+strings.Repeat("ü", 972))
	want(t, "warnings", strings.Count(m.logged.String(), "cannot be applied"), 1)
	want(t, "a character at the limit", len(oneLine(strings.Repeat("x", 1999)+"ü")), 1999)
}

func TestFilesOfRefusedSettingsAreWatchedToo(t *testing.T) {
	m := first(t, "client: {logo: DIR/logo}\n")
	m.edit("client: {logo: DIR/missing}\n")
	wantText(t, "while refused", m.NamedFiles(), m.dir+"/missing")
	m.edit("client: {logo: DIR/logo}\n")
	want(t, "afterwards", strings.Join(m.NamedFiles(), " "), m.dir+"/logo")
}
