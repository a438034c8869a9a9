package main

import (
	"fmt"
	"net/http"
	"net/url"
)

// acceptCommand has the decisions that a node leaves to its operator.
type acceptCommand struct {
	DataLoss acceptLossCommand  `cmd:"" help:"Serve with what is left of a damaged table. Withdrawn rights may return."`
	Clock    acceptClockCommand `cmd:"" help:"Trust the node's clock, and delete what has expired by it."`

	Cluster    acceptClusterCommand    `cmd:"" help:"Set the node's data aside, and join the cluster of a node that it refuses."`
	Separation acceptSeparationCommand `cmd:"" help:"Go on without the members that are absent or have another secret."`
}

type acceptLossCommand struct{ adminFlags }

// Run settles the node's table.
func (c acceptLossCommand) Run(s streams) error {
	const done = "the table counts as whole; check the rules with atoll settings show, " +
		"and withdraw again what may be lost: links, rooms, accounts and sessions"
	return c.accept(s, "data-loss", done)
}

type acceptClockCommand struct{ adminFlags }

// Run ends the node's doubt of its clock.
func (c acceptClockCommand) Run(s streams) error {
	return c.accept(s, "clock", "the node trusts its clock, and deletes what has expired")
}

type acceptClusterCommand struct {
	adminFlags

	Node string `arg:"" help:"A node of the other cluster, as atoll doctor names it."`
}

// Run has the node change its cluster.
func (c acceptClusterCommand) Run(s streams) error {
	const done = "the node restarts in the other cluster; its former data stays in set-aside-* in its data folder"
	return c.accept(s, "cluster?node="+url.QueryEscape(c.Node), done)
}

type acceptSeparationCommand struct{ adminFlags }

// Run has the node forget its absent members.
func (c acceptSeparationCommand) Run(s streams) error {
	return c.accept(s, "separation", "the node goes on by its own rules, without its absent members")
}

func (f adminFlags) accept(s streams, what, done string) error {
	client, err := f.client(s)
	if err != nil {
		return err
	}
	var result struct {
		Accepted bool   `json:"accepted"`
		Lost     string `json:"lost"`
	}
	if err := client.call(adminTimeout, http.MethodPost, "/api/v1/accept/"+what, nil, &result); err != nil {
		return err
	}
	switch {
	case !result.Accepted:
		done = "the node was not waiting for that; nothing has changed"
	case result.Lost != "":
		done += "\n" + printable(result.Lost)
	}
	_, err = fmt.Fprintln(s.out, done)
	return err
}
