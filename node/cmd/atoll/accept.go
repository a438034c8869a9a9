package main

import (
	"fmt"
	"net/http"
)

// acceptCommand has the decisions that a node leaves to its operator.
type acceptCommand struct {
	DataLoss acceptLossCommand  `cmd:"" help:"Serve with what is left of a damaged table. Withdrawn rights may return."`
	Clock    acceptClockCommand `cmd:"" help:"Trust the node's clock, and delete what has expired by it."`
}

type acceptLossCommand struct{ adminFlags }

// Run settles the node's table.
func (c acceptLossCommand) Run(s streams) error {
	const done = "the table counts as whole; withdraw again what may be lost: links, rooms, accounts and sessions"
	return c.accept(s, "data-loss", done)
}

type acceptClockCommand struct{ adminFlags }

// Run ends the node's doubt of its clock.
func (c acceptClockCommand) Run(s streams) error {
	return c.accept(s, "clock", "the node trusts its clock, and deletes what has expired")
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
