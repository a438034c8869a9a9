package main

import (
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/atoll-mesh/atoll/node/handover/drain"
)

type drainCommand struct {
	adminFlags

	Deadline time.Duration `default:"60s" help:"Stop after this time, even if participants are left."`
}

// Run has a node move its participants to other nodes and stop. It returns when none is left or the deadline has
// passed.
func (c drainCommand) Run(s streams) error {
	client, err := c.client(s)
	if err != nil {
		return err
	}
	if c.Deadline < 0 {
		return fmt.Errorf("--deadline: %v is negative", c.Deadline)
	}
	query := url.Values{"deadline": {c.Deadline.String()}}
	var d drain.Result
	if err := client.call(c.Deadline+adminTimeout, http.MethodPost, "/api/v1/drain?"+query.Encode(), nil, &d); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.out, "drained in %.1f s: %d moved, %d re-invited, %d without media, %d left\n",
		d.Seconds, d.Moved, d.Invited, d.Without, d.Left)
	return err
}
