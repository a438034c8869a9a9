package main

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/atoll-mesh/atoll/node/admin"
)

// maxNameRunes truncates room names, because a table that wraps is unreadable.
const maxNameRunes = 60

// show prints the status as text: problems first, then tables.
func show(w io.Writer, s status) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := func(cells ...any) {
		for i, c := range cells {
			if i > 0 {
				_, _ = fmt.Fprint(t, "\t")
			}
			_, _ = fmt.Fprint(t, printable(fmt.Sprint(c)))
		}
		_, _ = fmt.Fprintln(t)
	}
	for _, wrong := range problems(s.Cluster) {
		row("! " + wrong)
	}
	row(fmt.Sprintf("%s and %s at this node", count(s.Cluster.Here.Participants, "participant"), count(len(s.Rooms), "room")))
	row()
	row("NODE", "REGION", "STATE", "VERSION", "ADDRESS")
	for _, m := range s.Cluster.Members {
		name := m.Name
		if name == s.Cluster.Self {
			name += " (this one)"
		}
		state := m.State
		if m.Settings.Waiting != "" {
			state += ", waiting"
		} else if m.Drain && state == "alive" {
			state += ", draining"
		}
		row(name, or(m.Region, "-"), state, m.Version, or(host(m), "-"))
	}
	if len(s.Cluster.Links) > 0 {
		row()
		row("LINK TO", "RTT", "LOSS", "AFTER REPAIR", "ESTIMATE", "SHED")
		for _, l := range s.Cluster.Links {
			row(linkCells(l)...)
		}
	}
	if len(s.Rooms) > 0 {
		row()
		row("ROOM", "PARTICIPANTS", "SOURCES", "NODES")
	}
	for _, r := range s.Rooms {
		row(withTitle(r.Name, r.Title), len(r.Participants), len(r.Sources), strings.Join(r.Nodes, " "))
	}
	return t.Flush()
}

func linkCells(l admin.Link) []any {
	mbits := func(bitrate int) string { return fmt.Sprintf("%.1f Mbit/s", float64(bitrate)/1e6) }
	rtt, c := fmt.Sprintf("%.1f ms", l.RTTms), l.Carrier
	switch {
	case !l.Up:
		return []any{l.To, "down", "-", "-", "-", "-"}
	case c == nil:
		return []any{l.To, rtt, percent(l.Loss), "-", "-", "-"}
	}
	estimate, shed := "no limit", "nothing"
	if c.Estimate > 0 {
		estimate = mbits(c.Estimate)
	}
	if c.ShedBitrate > 0 {
		shed = fmt.Sprintf("%s: %s, %s", mbits(c.ShedBitrate), count(c.ShedLayers, "layer"), count(c.ShedSources, "source"))
	}
	// Heartbeats show the loss of an idle link, and media that of a full queue, which small packets slip through.
	return []any{l.To, rtt, percent(max(l.Loss, c.LossBeforeRepair)), percent(c.LossAfterRepair), estimate, shed}
}

// problems returns what an operator should see first.
func problems(c admin.Cluster) (all []string) {
	all = secretProblems(c)
	if n := c.Here.WithoutMedia; n > 0 {
		all = append(all, fmt.Sprintf("%d of %s here without audio and video: see atoll doctor", n, count(c.Here.Participants, "participant")))
	}
	for _, m := range c.Members {
		where := fmt.Sprintf("%s (%s, %s)", m.Name, or(m.Region, "no region"), or(host(m), "no address"))
		down := slices.ContainsFunc(c.Links, func(l admin.Link) bool { return l.To == m.Name && !l.Up })
		if len(m.Settings.Access) > 0 {
			all = append(all, where+" has access rules that differ from the cluster's, and both apply there: "+strings.Join(m.Settings.Access, ", "))
		}
		if m.Settings.Problem != "" {
			all = append(all, where+": "+m.Settings.Problem)
		}
		switch {
		case m.Settings.Waiting != "":
			all = append(all, where+" serves nobody, because it lacks the cluster's settings: "+m.Settings.Waiting)
		case m.State == "dead":
			all = append(all, where+" does not answer")
		case m.State == "apart":
			all = append(all, where+" is isolated from this node, because only one of the two requires login. Give both this node's release, and publish the login section with atoll settings apply")
		case m.State == "alive" && down:
			all = append(all, "no link to "+where+": see atoll doctor")
		}
	}
	return all
}

// host is the address of the machine, without a port.
func host(m admin.Member) string {
	address, _, err := net.SplitHostPort(m.Address)
	if err != nil {
		return m.Address
	}
	return address
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func truncateName(name string) string {
	if runes := []rune(name); len(runes) > maxNameRunes {
		return string(runes[:maxNameRunes-1]) + "…"
	}
	return name
}

// withTitle returns the cell for a room.
func withTitle(name, title string) string {
	if title == "" {
		return truncateName(name)
	}
	return truncateName(name) + " (" + truncateName(title) + ")"
}

func or(text, otherwise string) string {
	if text == "" {
		return otherwise
	}
	return text
}

// printable replaces control characters, so that untrusted text such as a room name cannot control the terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if controlsTerminal(r) {
			return '?'
		}
		return r
	}, text)
}

// controlsTerminal includes the characters that reverse the rest of a line, or end it.
func controlsTerminal(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}
