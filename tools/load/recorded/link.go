package recorded

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/atoll-mesh/atoll/tools/load"
)

// Link is a recording's public link at one node.
type Link struct {
	Node  *load.Node
	Token string
}

// Info is what a node says of a recording.
type Info struct {
	State   string
	Seconds float64
	Bytes   int64

	Play            string
	Grid, Converted bool
}

// URL returns the address of one of the recording's files.
func (l Link) URL(name string) string {
	return l.Node.Site + "/api/v1/recordings/" + l.Token + "/" + name
}

// Fetch copies one of the recording's files.
func (l Link) Fetch(ctx context.Context, name string, to io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, l.URL(name), nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
		return fmt.Errorf("get %s: %s: %s", name, resp.Status, body)
	}
	_, err = io.Copy(to, resp.Body)
	return err
}

// Ready returns an error unless the recording is stored.
func (l Link) Ready(ctx context.Context) (info Info, err error) {
	var raw bytes.Buffer
	if err := l.Fetch(ctx, "info.json", &raw); err != nil {
		return info, err
	}
	if err := json.Unmarshal(raw.Bytes(), &info); err != nil {
		return info, fmt.Errorf("read info.json: %w", err)
	}
	if info.State != "ready" {
		return info, fmt.Errorf("the recording is not ready: %+v", info)
	}
	return info, nil
}
