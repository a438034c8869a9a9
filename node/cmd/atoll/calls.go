package main

import (
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/summary"
)

type callsCommand struct {
	Flags  jsonFlags   `embed:""`
	ID     *string     `name:"id" help:"The ID that the page shows, or its first digits. With --json, the output has the call's series."`
	User   *string     `help:"Only users whose ID contains this text, or the participant with this ID."`
	Search searchFlags `embed:""`
}

// Validate makes a wrong flag an error of the command line.
func (c callsCommand) Validate() error {
	if _, err := c.path(); err != nil {
		return err
	}
	return c.Search.Validate()
}

func (c callsCommand) path() (string, error) {
	if c.ID == nil {
		return "/api/v1/calls", nil
	}
	id, err := calls.ParseID(*c.ID)
	if err != nil {
		return "", fmt.Errorf("--id: %w", err)
	}
	return "/api/v1/calls/" + id, nil
}

// Run prints a table of the calls, or the details if there is only one.
func (c callsCommand) Run(s streams) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	query, err := c.Search.query(time.Now())
	if err != nil {
		return err
	}
	setGiven(query, "user", c.User)
	client, err := c.Flags.client(s)
	if err != nil {
		return err
	}
	var found admin.Calls
	if err := client.call(searchTimeout, http.MethodGet, path+"?"+query.Encode(), nil, &found); err != nil {
		return err
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	switch {
	case len(found.Calls) == 0:
		printRow(table, "no call found"+describePeriod(query)+"; a call is kept when it ends")
	case len(found.Calls) == 1 && found.Next == "":
		for _, row := range callDetails(found.Calls[0], found.Titles) {
			printRow(table, row[:]...)
		}
	default:
		printRow(table, "ID", "START ("+found.Calls[0].Start.Local().Format("MST")+")", "LENGTH", "ROOM", "USER", "RTT", "LOSS UP", "DOWN", "VERDICT")
		for _, call := range found.Calls {
			printRow(table, callCells(call, found.Titles)...)
		}
	}
	_ = table.Flush() // into memory
	defer warnOfGaps(s.err, found.Coverage, query, "calls", "calls-retention")
	return c.Flags.print(s.out, found, text.String())
}

func callCells(s summary.Summary, titles map[string]string) []string {
	rtt := "-"
	if s.RTT != (summary.Measure{}) {
		rtt = milliseconds(s.RTT.Mean)
	}
	loss := func(d summary.Direction) string {
		if d.Packets == 0 {
			return "-"
		}
		return percent(d.Loss.Mean)
	}
	return []string{
		calls.ShortID(s.ID), s.Start.Local().Format("2006-01-02 15:04"), lasting(s.End.Sub(s.Start).Seconds()),
		withTitle(roomname.Short(s.Room), titles[s.Room]),
		truncateName(or(s.User, "("+s.Participant+")")), rtt, loss(s.Uplink), loss(s.Downlink), or(s.Verdict.Cause, "-"),
	}
}

// callDetails returns names and values, without what was not measured or did not happen.
func callDetails(s summary.Summary, titles map[string]string) (rows [][2]string) {
	add := func(name string, parts ...string) {
		if text := joinGiven(parts...); text != "" {
			rows = append(rows, [2]string{name, text})
		}
	}
	add("verdict", s.Verdict.Text)
	add("cause", s.Verdict.Cause)
	add("id", calls.ShortID(s.ID)+" ("+s.ID+")")
	add("room", roomname.Short(s.Room))
	add("title", titles[s.Room])
	add("user", s.User)
	add("participant", s.Participant, s.Kind)
	add("start", s.Start.Local().Format(zonedLayout))
	add("end", s.End.Local().Format(zonedLayout), "after "+lasting(s.End.Sub(s.Start).Seconds()), s.Reason)
	for _, stay := range s.Nodes {
		add("node", stay.Node+" from "+stay.From.Local().Format(time.TimeOnly)+" ("+string(stay.Cause)+")")
	}
	add("hand-overs", ifAny(s.HandOvers, fmt.Sprint(s.HandOvers)))
	add("partial", ifAny(s.Partial, "a node of an older release served a part of the call, which the figures leave out"))
	t := s.Transport
	add("transport", t.Protocol, during("media", s.MediaSeconds), during("through TURN", t.TURNSeconds), during("silent", s.SilentSeconds),
		ifAny(t.Failures, count(t.Failures, "failure")))
	add("RTT", measured(s.RTT, "worst", milliseconds))
	direction := func(name string, d summary.Direction) {
		add(name+" loss", ifAny(d.Packets, or(measured(d.Loss, "worst", percent), percent(0))), during("lossy", d.LossySeconds))
		add(name+" bitrate", measured(d.Bitrate, "lowest", kilobits))
	}
	direction("uplink", s.Uplink)
	direction("downlink", s.Downlink)
	add("lowest estimate", extreme(s.LowestEstimate, kilobits))
	causes := func(name string, c summary.Causes) {
		add(name, during("by the downlink", c.Downlink), during("by a link between nodes", c.Link), during("by overload", c.Overload))
	}
	causes("video paused", s.Paused)
	causes("video reduced", s.Reduced)
	add("loss of senders", measured(s.Senders.Loss, "worst", percent), during("lossy", s.Senders.LossySeconds))
	add("loss between nodes", ifAny(s.Link.Seconds, or(measured(s.Link.Loss, "worst", percent), percent(0))), during("lossy", s.Link.LossySeconds),
		ifAny(s.Link.From, "from "+s.Link.From+" to "+s.Link.To))
	add("overload", during("of "+s.Overload.Node, s.Overload.Seconds))
	c := s.Client
	add("the client saw", during("too little CPU", c.CPULimitedSeconds), during("too little bandwidth", c.BandwidthLimitedSeconds),
		during("a stalled page", c.StalledSeconds), during("frozen video", c.FrozenSeconds), during("gaps in audio", c.ConcealedSeconds),
		ifAny(c.DroppedFrames, fmt.Sprintf("%.0f of %.0f frames dropped", c.DroppedFrames, c.Frames)))
	add("its quality, of 100", measured(c.Quality, "lowest", func(v float64) string { return fmt.Sprintf("%.0f", v) }))
	return rows
}

func joinGiven(parts ...string) (text string) {
	for _, part := range parts {
		text += ifAny(part, ifAny(text, ", ")+part)
	}
	return text
}

// ifAny returns the text unless the value is zero.
func ifAny[T comparable](value T, text string) string {
	var zero T
	if value == zero {
		return ""
	}
	return text
}

func measured(m summary.Measure, worst string, format func(float64) string) string {
	return joinGiven(ifAny(m, format(m.Mean)), ifAny(m.Worst, worst+" "+extreme(m.Worst, format)))
}

func extreme(e summary.Extreme, format func(float64) string) string {
	return ifAny(e, format(e.Value)+" at "+e.At.Local().Format(time.TimeOnly))
}

func during(what string, seconds float64) string {
	return ifAny(seconds, what+" for "+lasting(seconds))
}

func lasting(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

func percent(share float64) string   { return fmt.Sprintf("%.1f %%", 100*share) }
func milliseconds(ms float64) string { return fmt.Sprintf("%.0f ms", ms) }
func kilobits(kbps float64) string   { return fmt.Sprintf("%.0f kbit/s", kbps) }
