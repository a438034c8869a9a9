package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

type roomsRekey struct {
	Flags jsonFlags `embed:""`
	Force bool      `help:"Confirm that every host link, viewers' link, stream key and PIN ends."`
	After string    `placeholder:"ID" help:"Continue an interrupted run after this room."`
}

// Run revokes all keys of every room.
func (c roomsRekey) Run(s streams) error {
	if !c.Force {
		return errors.New("this ends the host link, viewers' link, stream key and PIN of every room; add --force")
	}
	client, err := newRoomsClient(c.Flags, s)
	if err != nil {
		return err
	}
	count, err := c.rekey(client)
	if err != nil {
		return fmt.Errorf("stopped after %d rooms; continue with --after=%q: %w", count, c.After, err)
	}
	return c.Flags.print(s.out, map[string]any{"rooms": count}, fmt.Sprintf("rooms with new keys: %d\n", count))
}

// rekey advances c.After.
func (c *roomsRekey) rekey(client roomsClient) (count int, _ error) {
	all := api.Revocation{Keys: []stored.KeyKind{api.AllKeys}}
	for {
		var page api.Rooms
		query := url.Values{"limit": {strconv.Itoa(api.MaxLimit)}, "after": {c.After}}
		if err := client.send(http.MethodGet, "?"+query.Encode(), nil, &page); err != nil {
			return count, err
		}
		if page.Partial {
			return count, errors.New("the node's table is incomplete; see atoll doctor")
		}
		for _, r := range page.Rooms {
			if err := client.send(http.MethodPost, "/"+url.PathEscape(r.ID)+"/revoke", all, new(api.Room)); err != nil {
				return count, err
			}
			c.After = r.ID
			count++
		}
		if page.Next == "" {
			return count, nil
		}
	}
}
