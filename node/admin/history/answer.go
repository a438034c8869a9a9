package history

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// request and reply are the protocol between nodes. Later releases may add fields.
type request[Filter any] struct {
	Rooms  []string        `json:"rooms,omitempty"` // hashes
	From   time.Time       `json:"from,omitzero"`
	To     time.Time       `json:"to,omitzero"`
	Before seglog.Position `json:"before,omitzero"`
	Limit  int             `json:"limit"`
	Filter Filter          `json:"filter"`
}

type reply[Record any] struct {
	Status   string          `json:"status"`
	Records  []found[Record] `json:"records,omitempty"` // newest first
	More     bool            `json:"more,omitempty"`
	Oldest   time.Time       `json:"oldest,omitzero"`
	Evicted  time.Time       `json:"evicted,omitzero"`
	Withheld bool            `json:"withheld,omitempty"`
}

type found[Record any] struct {
	seglog.Position
	Record Record `json:"record"`
}

func hashRoom(jid string) string {
	sum := sha256.Sum256([]byte(jid))
	return hex.EncodeToString(sum[:16])
}

func (s *Service[Filter, Record]) route() rpc.Route[request[Filter], reply[Record]] {
	handler := func(ctx context.Context, from identity.Name, q request[Filter]) (reply[Record], error) {
		return s.answer(ctx, from, q), nil
	}
	return rpc.Route[request[Filter], reply[Record]]{Path: s.Path, Peers: s.Cluster, Handler: handler, Log: s.Log}
}

// Serve answers the searches of peers.
func (s *Service[Filter, Record]) Serve() { s.route().Serve(s.Cluster) }

func (s *Service[Filter, Record]) answer(ctx context.Context, asker identity.Name, q request[Filter]) reply[Record] {
	r := reply[Record]{Status: OK}
	policy, match, wanted := s.Cluster.Policy(), s.Match(q.Filter), make(map[string]bool)
	mayDisclose := func(room string) bool { return room == "" || asker == s.Self || policy.Area(room).Has(asker) }
	wantsRoom := func(room string) bool {
		want, known := wanted[room]
		if !known {
			want = len(q.Rooms) == 0 || slices.Contains(q.Rooms, hashRoom(room))
			if want && !mayDisclose(room) {
				want = false
				r.Withheld = true
			}
			if len(wanted) == maxRememberedRooms {
				clear(wanted)
			}
			wanted[room] = want
		}
		return want
	}
	page, err := s.Store.Search(ctx, seglog.Query{
		From: q.From, To: q.To, Before: q.Before, Limit: min(max(q.Limit, 1), MaxLimit),
		Match: func(keys []string) bool { return len(keys) > 0 && wantsRoom(keys[0]) && match(keys) },
	})
	if err != nil {
		s.Log.Debug("cannot search the kept records", "error", err)
		return reply[Record]{Status: Failed}
	}
	decode := s.Decode
	if decode == nil {
		decode = func(_ Filter, text []byte, r *Record) error { return json.Unmarshal(text, r) }
	}
	for _, f := range page.Records {
		var record Record
		if decode(q.Filter, f.Value, &record) != nil {
			page.Damaged = true
			continue
		}
		r.Records = append(r.Records, found[Record]{f.Position, record})
	}
	stats := s.Store.Stats()
	r.More = page.More
	r.Oldest = stats.Oldest
	matters := func(t time.Time) bool { return !t.Before(q.From) && time.Since(t) < stats.Retention }
	if matters(stats.EvictedUntil) {
		r.Evicted = stats.EvictedUntil
	}
	switch {
	case !s.Keeps():
		r.Status = Off
	case page.Damaged, stats.Waiting > 0, matters(stats.LastDrop):
		r.Status = Partial
	}
	return r
}

// maxRememberedRooms bounds a search's memory of which rooms it wants, and the indexes that those names keep alive.
const maxRememberedRooms = 4096
