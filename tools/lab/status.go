//go:build linux

package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// ClusterStatus is the response of /api/v1/cluster.
type ClusterStatus struct {
	Self    string `json:"self"`
	Members []struct {
		Name    string `json:"name"`
		Region  string `json:"region"`
		State   string `json:"state"`
		Address string `json:"address"` // gossip address
		Self    bool   `json:"self"`
	} `json:"members"`
	Links []LinkStatus `json:"links"`
}

// LinkStatus is a node's view of its link to another.
type LinkStatus struct {
	To      string  `json:"to"`
	Up      bool    `json:"up"`
	Control bool    `json:"control"`
	Media   bool    `json:"media"`
	RTT     float64 `json:"rtt_ms"`
	Loss    float64 `json:"loss"`
	Outages uint64  `json:"outages"`
	Sent    uint64  `json:"sent_bytes"`
	Dropped struct {
		Audio, Speaker, Video, Discardable uint64
	} `json:"dropped"`
}

// RoomStatus is a node's view of a room.
type RoomStatus struct {
	Name         string   `json:"name"`
	Nodes        []string `json:"nodes"`
	Sequencer    string   `json:"sequencer"`
	Encrypted    bool     `json:"encrypted"`
	Participants []struct {
		ID   string `json:"id"`
		Node string `json:"node"`
	} `json:"participants"`
	Sources []SourceStatus `json:"sources"`
}

// SourceStatus is a node's view of a source.
type SourceStatus struct {
	Name      string   `json:"name"`
	Kind      string   `json:"kind"`
	Node      string   `json:"node"`
	Upstream  string   `json:"upstream"`
	Path      []string `json:"path"`
	Height    int      `json:"height"`
	RelayedTo []string `json:"relayed_to"`
}

// Cluster fetches the node's view of the cluster.
func (m *Member) Cluster(ctx context.Context) (status ClusterStatus, err error) {
	err = m.getJSON(ctx, "/api/v1/cluster", &status)
	return status, err
}

// Link fetches the node's view of its link to another.
func (m *Member) Link(ctx context.Context, to *Member) (LinkStatus, error) {
	status, err := m.Cluster(ctx)
	if err != nil {
		return LinkStatus{}, err
	}
	for _, l := range status.Links {
		if l.To == to.Name {
			return l, nil
		}
	}
	return LinkStatus{}, fmt.Errorf("%s has no link to %s", m.Region, to.Region)
}

// Room fetches the node's view of a room, named by the local part of its JID.
func (m *Member) Room(ctx context.Context, name string) (RoomStatus, error) {
	var result struct {
		Rooms []RoomStatus `json:"rooms"`
	}
	if err := m.getJSON(ctx, "/api/v1/rooms", &result); err != nil {
		return RoomStatus{}, err
	}
	for _, r := range result.Rooms {
		if strings.HasPrefix(r.Name, name+"@") {
			return r, nil
		}
	}
	return RoomStatus{}, fmt.Errorf("%s knows no room %s", m.Region, name)
}

// Source returns a source of a room.
func (r RoomStatus) Source(name string) (SourceStatus, error) {
	at := slices.IndexFunc(r.Sources, func(s SourceStatus) bool { return s.Name == name })
	if at < 0 {
		return SourceStatus{}, fmt.Errorf("no source %s in %s", name, r.Name)
	}
	return r.Sources[at], nil
}

func (m *Member) getJSON(ctx context.Context, path string, result any) error {
	body, err := m.host.Get(ctx, "http://127.0.0.1:9090"+path)
	if err != nil {
		return fmt.Errorf("node in %s: %w", m.Region, err)
	}
	if err := json.Unmarshal(body, result); err != nil {
		return fmt.Errorf("node in %s: %s: %w", m.Region, path, err)
	}
	return nil
}
