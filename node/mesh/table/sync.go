package table

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	pushPath    = "/table/push"
	comparePath = "/table/compare"
	fetchPath   = "/table/fetch"
	relayPath   = "/table/relay"

	maxProbes = 512     // per request
	batchSize = 1 << 20 // bytes of records after which a push or an fsync is due
	idSize    = len(replica.ID{})

	// A response must begin within requestTimeout, plus the time to upload the request at minRate.
	requestTimeout = 10 * time.Second
	minRate        = 16 << 10 // bytes per second
)

var (
	errPeerPartial = errors.New("the peer's table is not filled yet")
	errUnsettled   = errors.New("a table is damaged, and the other cannot make it whole")
)

type compareRequest struct {
	Probes []replica.Probe `json:"probes"`
}

type compareResponse struct {
	Summaries []replica.Summary `json:"summaries"`
	Partial   bool              `json:"partial,omitempty"`
	Empty     bool              `json:"empty,omitempty"`
	Damaged   bool              `json:"damaged,omitempty"`
	// Founding is nil from a node that knows no range tombstones.
	Founding *string `json:"founding,omitempty"`
}

// shortfall returns why a table would not be synced with all records of the responding one, or nil.
func (r compareResponse) shortfall(own state, founding string) error {
	isStranger := r.Founding != nil && (*r.Founding == "" || founding != "" && *r.Founding != founding)
	switch {
	case own == damaged && (r.Partial || r.Empty || isStranger):
		return errUnsettled
	case r.Damaged && (own != whole || founding == ""):
		return errUnsettled
	case r.Partial, r.Empty && own != whole:
		return errPeerPartial
	}
	return nil
}

// SyncWith exchanges records with a peer until each has what the other had. If it returns nil, the table is synced.
// Records that arrive before an error are kept. It does not need [Table.Run].
func (t *Table) SyncWith(ctx context.Context, peer member.Member) error {
	err := t.reconcile(ctx, peer)
	t.prune()
	if err == nil {
		err = t.setSynced()
	}
	if err != nil {
		return fmt.Errorf("sync the table with node %s: %w", peer.Name, err)
	}
	return nil
}

func (t *Table) reconcile(ctx context.Context, peer member.Member) error {
	t.mu.RLock()
	probes := []replica.Probe{t.replica.Probe()}
	t.mu.RUnlock()
	var shortfall error
	for len(probes) > 0 {
		n := min(len(probes), maxProbes)
		c, err := t.compare(ctx, peer, probes[:n])
		if err != nil {
			return err
		}
		if err := t.fetch(ctx, peer, c.Fetch); err != nil {
			return err
		}
		if err := t.push(ctx, peer, c.Send); err != nil {
			return err
		}
		probes = append(probes[n:], c.Probes...)
		shortfall = cmp.Or(c.shortfall, shortfall)
	}
	if t.Synced() && errors.Is(shortfall, errPeerPartial) {
		return nil
	}
	return shortfall
}

type comparison struct {
	replica.Difference
	shortfall error
}

func (t *Table) compare(ctx context.Context, peer member.Member, probes []replica.Probe) (c comparison, err error) {
	request, _ := json.Marshal(compareRequest{probes}) // cannot fail: only bytes
	var response compareResponse
	err = t.post(ctx, peer, comparePath, request, func(r io.Reader) error {
		return json.NewDecoder(io.LimitReader(r, rpc.MaxBody)).Decode(&response)
	})
	if err != nil {
		return c, err
	}
	if len(response.Summaries) != len(probes) {
		return c, fmt.Errorf("got %d summaries for %d probes", len(response.Summaries), len(probes))
	}
	founding := t.cfg.Founding()
	t.mu.RLock()
	defer t.mu.RUnlock()
	if p := t.peers[peer.Name]; p != nil {
		p.prunes.Store(response.Founding != nil)
	}
	c.shortfall = response.shortfall(t.state, founding)
	for i, summary := range response.Summaries {
		if err := t.replica.Compare(probes[i], summary, &c.Difference); err != nil {
			return c, err
		}
	}
	return c, nil
}

func (t *Table) fetch(ctx context.Context, peer member.Member, ids []replica.ID) error {
	if len(ids) == 0 {
		return nil
	}
	var request []byte
	for _, id := range ids {
		request = append(request, id[:]...)
	}
	return t.post(ctx, peer, fetchPath, request, func(r io.Reader) error {
		n, err := t.receive(r)
		if err == nil && n != len(ids) {
			return fmt.Errorf("got %d of %d records", n, len(ids))
		}
		return err
	})
}

func (t *Table) push(ctx context.Context, peer member.Member, ids []replica.ID) error {
	for records := t.lookup(ids); len(records) > 0; {
		var request []byte
		for ; len(records) > 0 && len(request) < batchSize; records = records[1:] {
			request = appendRecords(request, records[0])
		}
		if err := t.post(ctx, peer, pushPath, request, nil); err != nil {
			return err
		}
	}
	return nil
}

// receive merges a stream of records, and returns their number.
func (t *Table) receive(stream io.Reader) (int, error) {
	var batch []*replica.Record
	for r, n, size := bufio.NewReader(stream), 0, 0; ; n++ {
		payload, err := readFrame(r)
		if errors.Is(err, io.EOF) {
			return n, t.merge(batch)
		}
		var record *replica.Record
		if err == nil {
			record, err = replica.Parse(payload)
		}
		if err != nil {
			return n, errors.Join(fmt.Errorf("read a record: %w", err), t.merge(batch))
		}
		batch = append(batch, record)
		size += len(payload)
		if size >= batchSize {
			if err := t.merge(batch); err != nil {
				return n, err
			}
			batch, size = nil, 0
		}
	}
}

// post sends a request, and passes the response's body to read unless that is nil.
func (t *Table) post(ctx context.Context, peer member.Member, path string, body []byte, read func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	timeout := time.AfterFunc(requestTimeout+time.Duration(len(body)/minRate)*time.Second, func() { cancel(context.DeadlineExceeded) })
	response, err := t.cfg.Cluster.Do(peer, req)
	timeout.Stop()
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK && read != nil {
		err = read(response.Body)
	}
	rest, _ := io.ReadAll(io.LimitReader(response.Body, 512)) // also lets the connection be reused
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("post %s: status %d: %q", path, response.StatusCode, bytes.TrimSpace(rest))
	}
	return err
}

func (t *Table) serve() {
	t.cfg.Cluster.Handle("POST "+pushPath, http.HandlerFunc(t.servePush))
	t.cfg.Cluster.Handle("POST "+comparePath, rpc.JSON(t.serveCompare))
	t.cfg.Cluster.Handle("POST "+fetchPath, http.HandlerFunc(t.serveFetch))
	t.cfg.Cluster.Handle("POST "+relayPath, http.HandlerFunc(t.serveRelay))
}

func (t *Table) servePush(w http.ResponseWriter, r *http.Request) {
	if _, err := t.receive(r.Body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}

func (t *Table) serveCompare(_ *http.Request, request compareRequest) compareResponse {
	founding := t.cfg.Founding()
	t.mu.RLock()
	defer t.mu.RUnlock()
	response := compareResponse{
		Partial: t.state != whole, Damaged: t.state == damaged, Empty: t.replica.Len() == 0, Founding: &founding,
	}
	for _, p := range request.Probes[:min(len(request.Probes), maxProbes)] {
		response.Summaries = append(response.Summaries, t.replica.Summarize(p))
	}
	return response
}

func (t *Table) serveFetch(w http.ResponseWriter, r *http.Request) {
	request, err := io.ReadAll(r.Body)
	if err != nil || len(request)%idSize != 0 {
		http.Error(w, "want a list of IDs", http.StatusBadRequest)
		return
	}
	var ids []replica.ID
	for id := range slices.Chunk(request, idSize) {
		ids = append(ids, replica.ID(id))
	}
	for _, record := range t.lookup(ids) {
		if _, err := w.Write(appendRecords(nil, record)); err != nil {
			return
		}
	}
}
