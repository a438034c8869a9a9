package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/internal/admin"
)

const (
	// adminTimeout bounds a request to the admin API.
	adminTimeout = 5 * time.Second
	// doctorTimeout is longer, because the node queries its peers.
	doctorTimeout = 20 * time.Second
	// maxResponseBytes bounds a response. A few thousand rooms take a few megabytes.
	maxResponseBytes = 64 << 20
)

type statusCommand struct {
	Admin string `default:"${admin}" env:"ATOLL_ADMIN" help:"Address of the node's admin API."`
	JSON  bool   `name:"json" help:"Print JSON."`
}

// status is what --json prints: the combined responses of the admin API.
type status struct {
	Cluster admin.Cluster `json:"cluster"`
	Rooms   []admin.Room  `json:"rooms"`
}

// Run queries a node and prints its status.
func (c statusCommand) Run(s streams) error {
	base, err := adminURL(c.Admin)
	if err != nil {
		return fmt.Errorf("--admin: %w", err)
	}
	var all status
	var rooms admin.Rooms
	if err := errors.Join(get(base+"/api/v1/cluster", &all.Cluster), get(base+"/api/v1/rooms", &rooms)); err != nil {
		return fmt.Errorf("no node answers at %s: %w", c.Admin, firstError(err))
	}
	all.Rooms = rooms.Rooms
	if c.JSON {
		encoder := json.NewEncoder(s.out)
		encoder.SetIndent("", "  ")
		return encoder.Encode(all)
	}
	return show(s.out, all)
}

// firstError returns the first of joined errors, because the second one repeats it.
func firstError(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()[0]
	}
	return err
}

// adminURL returns the admin API's base URL. A wildcard address is reached through loopback.
func adminURL(text string) (string, error) {
	addr, err := config.ParseAddr(text)
	if err != nil {
		return "", err
	}
	if addr.Off || addr.Port == 0 {
		return "", fmt.Errorf("%q is not an address to connect to", text)
	}
	if ip, err := netip.ParseAddr(addr.Host); addr.Host == "" || err == nil && ip.IsUnspecified() {
		addr.Host = "127.0.0.1"
		if err == nil && ip.Is6() {
			addr.Host = "::1"
		}
	}
	return "http://" + addr.String(), nil
}

// get fetches JSON. It ignores the environment's HTTP proxy, which must not come between a node and its operator.
func get(url string, to any) error { return getWithTimeout(adminTimeout, url, to) }

func getWithTimeout(timeout time.Duration, url string, to any) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: (&net.Dialer{}).DialContext, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	body := io.LimitReader(response.Body, maxResponseBytes)
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(body, 200))
		return fmt.Errorf("%s: %s: %s", url, response.Status, strings.TrimSpace(string(text)))
	}
	if err := json.NewDecoder(body).Decode(to); err != nil {
		return fmt.Errorf("%s: the response is not from an Atoll node: %w", url, err)
	}
	return nil
}
