package main

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
)

type auditCommand struct {
	Flags   jsonFlags   `embed:""`
	Actor   *string     `placeholder:"WHO" help:"Only by a user (ann, account:ann), a session ID, an address, or a kind such as operator or guest."`
	Action  *string     `placeholder:"ACTION" help:"Only an action such as participant.kick, or a group such as recording."`
	Target  *string     `placeholder:"WHAT" help:"Only to a user, a session, a recording or a stored room's ID."`
	Outcome *string     `placeholder:"OUTCOME" help:"Only what was ok, refused or failed."`
	Search  searchFlags `embed:""`
}

// Validate makes an unknown action an error of the command line.
func (c auditCommand) Validate() error {
	return audit.Filter{Action: *cmp.Or(c.Action, new("")), Outcome: audit.Outcome(*cmp.Or(c.Outcome, new("")))}.Check()
}

// Run prints the newest entries that match, and warns of nodes that have not answered.
func (c auditCommand) Run(s streams) error {
	query, err := c.Search.query(time.Now())
	if err != nil {
		return err
	}
	for name, flag := range map[string]*string{"actor": c.Actor, "action": c.Action, "target": c.Target, "outcome": c.Outcome} {
		setGiven(query, name, flag)
	}
	client, err := c.Flags.client(s)
	if err != nil {
		return err
	}
	var found admin.AuditEntries
	if err := client.call(searchTimeout, http.MethodGet, "/api/v1/audit?"+query.Encode(), nil, &found); err != nil {
		return err
	}
	text := "no entries" + describePeriod(query) + "\n"
	if len(found.Entries) > 0 {
		text = auditTable(found.Entries, found.Titles)
	}
	defer warnOfGaps(s.err, found.Coverage, query, "audit entries", "audit")
	return c.Flags.print(s.out, found, text)
}

func auditTable(entries []audit.Entry, titles map[string]string) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintf(table, "TIME (%s)\tNODE\tACTOR\tFROM\tACTION\tOUTCOME\tTARGET\tROOM\tDETAIL\n", entries[0].Time.Local().Format("MST"))
	for _, e := range entries {
		printRow(table, e.Time.Local().Format(time.DateTime), e.Node, e.Actor.String(), or(e.Actor.Address, "-"), string(e.Action), string(e.Outcome),
			or(e.Target.String(), "-"), or(withTitle(roomname.Short(e.Room), titles[e.Room]), "-"), e.Detail)
	}
	_ = table.Flush() // into memory
	return text.String()
}
