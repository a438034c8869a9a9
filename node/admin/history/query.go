package history

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/data/seglog"
)

// Limits of the records in one result.
const (
	DefaultLimit = 100
	MaxLimit     = 1000
)

// Margin is how far a search "at" a time looks to either side. The meeting at 10:00 begins at 10:02.
const Margin = 5 * time.Minute

const maxParameter = 1 << 10

// Query is what searches for all kinds of records have in common.
type Query struct {
	Rooms    []string  // bare JIDs; none means any room, and records without a room
	From, To time.Time // a period that the record must touch; a zero time leaves that end open
	Before   Cursor
	Limit    int // 0 means DefaultLimit
}

// ParseQuery reads the parameters room, at, from, to, before and limit. It refuses a parameter that is empty, repeated, or neither one of these nor
// among others, because ignoring it would return records that were not asked for.
func ParseQuery(rooms roomname.Finder, values url.Values, others ...string) (q Query, err error) {
	var at time.Time
	parsers := map[string]func(string) error{
		"room":   func(text string) (err error) { q.Rooms, err = rooms.Find(text); return err },
		"at":     timeParser("at", &at),
		"from":   timeParser("from", &q.From),
		"to":     timeParser("to", &q.To),
		"before": q.Before.parse,
		"limit": func(text string) (err error) {
			if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 1 || q.Limit > MaxLimit {
				return fmt.Errorf("limit: want a number from 1 to %d", MaxLimit)
			}
			return nil
		},
	}
	for _, name := range others {
		parsers[name] = func(string) error { return nil }
	}
	for name, texts := range values {
		switch {
		case parsers[name] == nil:
			return q, fmt.Errorf("unknown parameter %.40q", name)
		case len(texts) != 1 || strings.TrimSpace(texts[0]) == "" || len(texts[0]) > maxParameter:
			return q, fmt.Errorf("%s: want one value of 1 to %d bytes, or no such parameter", name, maxParameter)
		}
		if err := parsers[name](texts[0]); err != nil {
			return q, err
		}
	}
	switch {
	case values.Has("at") && (values.Has("from") || values.Has("to")):
		return q, errors.New("at: cannot be combined with from or to")
	case values.Has("at"):
		q.From = at.Add(-Margin)
		q.To = at.Add(Margin)
	case !q.To.IsZero() && q.To.Before(q.From):
		return q, errors.New("to: is earlier than from")
	}
	return q, nil
}

func timeParser(name string, t *time.Time) func(string) error {
	return func(text string) error {
		parsed, err := time.Parse(time.RFC3339, strings.ReplaceAll(text, " ", "+")) // a query decodes the sign of +01:00 as a space
		if err != nil || parsed.Year() < 1970 || parsed.Year() > 9000 {
			return fmt.Errorf("%s: want a time such as 2026-03-04T10:00:00Z", name)
		}
		*t = parsed.UTC()
		return nil
	}
}

// Cursor orders the records of a cluster: by time, then by node, then as that node appended them.
type Cursor struct {
	position seglog.Position
	node     identity.Name
}

func (c Cursor) compare(o Cursor) int {
	return cmp.Or(cmp.Compare(c.position.Micros, o.position.Micros), cmp.Compare(c.node, o.node), cmp.Compare(c.position.Seq, o.position.Seq))
}

// at returns the position in a node's log that divides its records as the cursor does.
func (c Cursor) at(node identity.Name) seglog.Position {
	switch {
	case c == Cursor{}, node == c.node:
		return c.position
	case node < c.node:
		return seglog.Position{Micros: c.position.Micros, Seq: math.MaxUint64}
	}
	return seglog.Position{Micros: c.position.Micros}
}

func (c Cursor) String() string {
	return fmt.Sprintf("%d.%d.%s", c.position.Micros, c.position.Seq, c.node)
}

func (c *Cursor) parse(text string) error {
	if _, err := fmt.Sscanf(text, "%d.%d.%s", &c.position.Micros, &c.position.Seq, &c.node); err != nil {
		return errors.New(`before: want the value of "next" in an earlier response`)
	}
	return nil
}
