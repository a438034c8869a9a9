package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/internal/admin"
)

type drainCommand struct {
	Admin    string        `default:"${admin}" env:"ATOLL_ADMIN" help:"Address of the node's admin API."`
	Deadline time.Duration `default:"60s" help:"Stop after this time, even if participants are left."`
}

// Run has a node move its participants to other nodes and stop. It returns when none is left or the deadline has
// passed.
func (c drainCommand) Run(s streams) error {
	base, err := adminURL(c.Admin)
	if err != nil {
		return fmt.Errorf("--admin: %w", err)
	}
	if c.Deadline < 0 {
		return fmt.Errorf("--deadline: %v is negative", c.Deadline)
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Deadline+adminTimeout)
	defer cancel()
	query := url.Values{"deadline": {c.Deadline.String()}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/api/v1/drain?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: (&net.Dialer{}).DialContext, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("no node answers at %s: %w", c.Admin, err)
	}
	defer func() { _ = response.Body.Close() }()
	body := io.LimitReader(response.Body, maxResponseBytes)
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(body, 200))
		return fmt.Errorf("drain: %s: %s", response.Status, strings.TrimSpace(string(text)))
	}
	var d admin.DrainResult
	if err := json.NewDecoder(body).Decode(&d); err != nil {
		return fmt.Errorf("drain: the response is not from an Atoll node: %w", err)
	}
	_, err = fmt.Fprintf(s.out, "drained in %.1f s: %d moved, %d re-invited, %d without media, %d left\n",
		d.Seconds, d.Moved, d.Invited, d.Without, d.Left)
	return err
}
