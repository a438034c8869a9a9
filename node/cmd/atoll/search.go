package main

import (
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/admin/history"
)

// searchTimeout leaves the node time to wait for its peers.
const searchTimeout = history.Timeout + adminTimeout

// searchFlags are those of the commands that search the cluster's past.
type searchFlags struct {
	Room   *string     `placeholder:"ROOM" help:"Only this room: a name, tenant/name, its title, its link or its JID."`
	Period periodFlags `embed:""`
	Limit  int         `default:"100" help:"Most results, up to 1000."`
	Before *string     `placeholder:"NEXT" help:"Continue a search that had more results."`
}

// Validate makes a wrong flag an error of the command line.
func (f searchFlags) Validate() error {
	_, err := f.query(time.Now())
	return err
}

// query returns the parameters for [history.ParseQuery].
func (f searchFlags) query(now time.Time) (url.Values, error) {
	if f.Limit < 1 || f.Limit > history.MaxLimit {
		return nil, fmt.Errorf("--limit: want a number from 1 to %d", history.MaxLimit)
	}
	query := url.Values{"limit": {strconv.Itoa(f.Limit)}}
	setGiven(query, "room", f.Room)
	setGiven(query, "before", f.Before)
	from, to, err := f.Period.period(now)
	for name, t := range map[string]time.Time{"from": from, "to": to} {
		if !t.IsZero() {
			query.Set(name, t.UTC().Format(time.RFC3339Nano))
		}
	}
	return query, err
}

func setGiven(query url.Values, name string, flag *string) {
	if flag != nil {
		query.Set(name, *flag)
	}
}

// describePeriod returns the period of a query in local time, as the end of a sentence such as "no calls".
func describePeriod(query url.Values) (text string) {
	for _, name := range []string{"from", "to"} {
		if t, err := time.Parse(time.RFC3339, query.Get(name)); err == nil {
			text += " " + name + " " + t.Local().Format(zonedLayout)
		}
	}
	return text
}

// warnOfGaps says what a search has not seen. what is the plural of a record, and setting turns keeping on.
func warnOfGaps(w io.Writer, c history.Coverage, query url.Values, what, setting string) {
	var reasons []string
	nodes := make(map[string][]string)
	note := func(reason, node string) {
		if nodes[reason] == nil {
			reasons = append(reasons, reason)
		}
		nodes[reason] = append(nodes[reason], node)
	}
	var oldest time.Time
	for _, n := range c.Nodes {
		switch n.Status {
		case history.OK:
		case history.Off:
			note(fmt.Sprintf("no %s are kept, because %s is off, at", what, setting), n.Name)
		case history.Partial:
			note(fmt.Sprintf("some %s are damaged or could not be written (see atoll doctor) at", what), n.Name)
		case history.Unsupported:
			note(what+" may be missing, because the node is still starting, at", n.Name)
		default:
			note(what+" may be missing, because there is no answer from", n.Name+" ("+n.Status+")")
		}
		if !n.Evicted.IsZero() {
			note("the size limit has deleted some "+what+" at", n.Name+" (until "+n.Evicted.Local().Format(zonedLayout)+")")
		}
		if n.Withheld {
			note(what+" of rooms that are bound to other regions are withheld; ask at", n.Name)
		}
		if !n.Oldest.IsZero() && (oldest.IsZero() || n.Oldest.Before(oldest)) {
			oldest = n.Oldest
		}
	}
	for _, reason := range reasons {
		_, _ = fmt.Fprintln(w, "atoll: warning:", reason, printable(strings.Join(nodes[reason], ", ")))
	}
	if to, err := time.Parse(time.RFC3339, query.Get("to")); err == nil && to.Before(oldest) {
		_, _ = fmt.Fprintf(w, "atoll: the oldest of the kept %s is from %s\n", what, oldest.Local().Format(zonedLayout))
	}
	if c.Next != "" {
		_, _ = fmt.Fprintf(w, "atoll: there are older %s; add --before %s\n", what, printable(c.Next))
	}
}
