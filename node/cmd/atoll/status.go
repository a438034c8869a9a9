package main

import (
	"net/http"

	"github.com/atoll-mesh/atoll/node/admin"
)

type statusCommand struct {
	adminFlags

	JSON bool `name:"json" help:"Print JSON."`
}

// status is what --json prints: the combined responses of the admin API.
type status struct {
	Cluster admin.Cluster `json:"cluster"`
	Rooms   []admin.Room  `json:"rooms"`
}

// Run queries a node and prints its status.
func (c statusCommand) Run(s streams) error {
	client, err := c.client(s)
	if err != nil {
		return err
	}
	var all status
	var rooms admin.Rooms
	if err := client.call(adminTimeout, http.MethodGet, "/api/v1/cluster", nil, &all.Cluster); err != nil {
		return err
	}
	if err := client.call(adminTimeout, http.MethodGet, "/api/v1/rooms", nil, &rooms); err != nil {
		return err
	}
	all.Rooms = rooms.Rooms
	if c.JSON {
		return jsonFlags{JSON: true}.print(s.out, all, "")
	}
	return show(s.out, all)
}
