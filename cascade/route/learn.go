package route

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// linkState is what another node has announced.
type linkState struct {
	seq     uint64
	expires time.Time // zero while changes keep it current
	rows    map[identity.Name]Link
}

// Learn replaces another node's link state. It returns an error for an invalid frame, and ignores a stale one.
func (t *Table) Learn(now time.Time, from identity.Name, f wire.LinkState) error {
	t.expire(now)
	if len(f.Rows) > maxRows {
		return fmt.Errorf("link state from %s: %d rows, at most %d are allowed", from, len(f.Rows), maxRows)
	}
	rows, err := t.parseRows(from, f.Rows)
	if err != nil {
		return fmt.Errorf("link state from %s: %w", from, err)
	}
	remote := t.remote[from]
	if remote == nil {
		if len(t.remote) >= maxNodes {
			return fmt.Errorf("link state from %s: the table is full with %d nodes", from, len(t.remote))
		}
		remote = &linkState{}
		t.remote[from] = remote
	} else if f.Seq <= remote.seq {
		return nil
	}
	t.replaceRows(from, rows)
	remote.seq = f.Seq
	remote.expires = time.Time{}
	if t.versions[from] < changesVersion {
		t.expireBy(from, now.Add(linkStateTimeout))
	}
	return nil
}

// LearnChanges updates another node's link state. It returns an error for an invalid frame.
func (t *Table) LearnChanges(from identity.Name, f wire.LinkChanges) error {
	rows, err := t.parseRows(from, f.Rows)
	if err != nil {
		return fmt.Errorf("link changes from %s: %w", from, err)
	}
	remote := t.remote[from]
	if remote == nil {
		return nil // Learn has refused its table
	}
	for _, to := range f.Removed {
		t.countRow(from, to, remote.rows[to], Link{})
		delete(remote.rows, to)
	}
	for to, l := range rows {
		before, known := remote.rows[to]
		if known || len(remote.rows) < maxRows {
			t.countRow(from, to, before, l)
			remote.rows[to] = l
		}
	}
	return nil
}

func (t *Table) parseRows(from identity.Name, list []wire.LinkRow) (map[identity.Name]Link, error) {
	if from == t.self {
		return nil, errors.New("the sender is this node")
	}
	rows := make(map[identity.Name]Link, len(list))
	for _, r := range list {
		_, duplicate := rows[r.Node]
		_, err := identity.ParseName(string(r.Node))
		switch {
		case err != nil:
			return nil, err
		case r.Node == from:
			return nil, errors.New("link to itself")
		case duplicate:
			return nil, fmt.Errorf("duplicate link to %s", r.Node)
		case r.RTT < 0 || r.RTT > maxRTT || r.Loss > maxLoss:
			return nil, fmt.Errorf("invalid RTT %v or loss %d permille", r.RTT, r.Loss)
		}
		rows[r.Node] = Link{RTT: r.RTT, MinRTT: r.MinRTT, Loss: r.Loss, Up: r.Up, Media: r.Media}
	}
	return rows, nil
}

func (t *Table) replaceRows(from identity.Name, rows map[identity.Name]Link) {
	remote := t.remote[from]
	for to, l := range rows {
		t.countRow(from, to, remote.rows[to], l)
		delete(remote.rows, to)
	}
	for to, l := range remote.rows {
		t.countRow(from, to, l, Link{})
	}
	remote.rows = rows
}

// countRow counts the path that a changed link of another node opens or closes.
func (t *Table) countRow(from, to identity.Name, before, after Link) {
	if before.Up != after.Up && t.Up(from) {
		t.countPath(to, after.Up)
	}
}

// expireBy has a node's link state expire at a deadline, or earlier.
func (t *Table) expireBy(name identity.Name, deadline time.Time) {
	remote := t.remote[name]
	if remote != nil {
		remote.expires = earliest(remote.expires, deadline)
		t.nextExpiry = earliest(t.nextExpiry, deadline)
	}
}

func (t *Table) expire(now time.Time) {
	if t.nextExpiry.IsZero() || now.Before(t.nextExpiry) {
		return
	}
	t.nextExpiry = time.Time{}
	for name, remote := range t.remote {
		if remote.expires.IsZero() || now.Before(remote.expires) {
			t.nextExpiry = earliest(t.nextExpiry, remote.expires)
			continue
		}
		t.replaceRows(name, nil)
		delete(t.remote, name)
	}
}
