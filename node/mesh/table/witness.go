package table

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	stampSize = idSize + 8
	maxStamps = (blockSize - frameHeader) / stampSize
)

// stamp is the ID and the version of a record. The zero value stands for none.
type stamp [stampSize]byte

func stampOf(r *replica.Record) stamp {
	return stamp(binary.BigEndian.AppendUint64(r.ID[:], r.Version))
}

func (s stamp) isMissing(in *replica.Replica) bool {
	r := in.Get(s.id())
	return s != stamp{} && (r == nil || r.Version < s.version())
}

func (s stamp) id() replica.ID { return replica.ID(s[:]) }

func (s stamp) version() uint64 { return binary.BigEndian.Uint64(s[idSize:]) }

// witness is a second file that says what the first must contain. It reveals a table that is missing or was replaced
// by an older one, and a peer that lacks what a damaged table has lost. It is one frame of stamps in one block, which
// is overwritten in place and so needs no free space.
type witness struct {
	disk        disk
	exists      bool
	last        stamp
	withdrawals []stamp // the latest that this node has confirmed
}

// load takes an unreadable file for one without stamps.
func (w *witness) load() error {
	f, err := w.disk.open()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	w.exists = true
	if payload, err := readFrame(io.LimitReader(f, blockSize)); err == nil && len(payload)%stampSize == 0 {
		w.last = stamp(payload)
		for s := range slices.Chunk(payload[stampSize:], stampSize) {
			w.withdrawals = append(w.withdrawals, stamp(s))
		}
	}
	return nil
}

// missing names the records in which a replica lacks a withdrawal. An absent one counts only since a time.
func (w *witness) missing(in *replica.Replica, since time.Time) (names []string) {
	for _, s := range w.withdrawals {
		switch r := in.Get(s.id()); {
		case !s.isMissing(in):
		case r.Live():
			names = append(names, r.Kind()+" "+string(r.Key()))
		case int64(s.version()) >= since.UnixMilli():
			names = append(names, "an unreadable record")
		}
	}
	return names
}

// add notes records that are on the disk.
func (w *witness) add(records []*replica.Record, priority Priority) {
	for _, r := range records[max(0, len(records)-maxStamps):] {
		w.last = stampOf(r)
		if priority > Ordinary {
			w.withdrawals = slices.DeleteFunc(w.withdrawals, func(s stamp) bool { return s.id() == r.ID })
			w.withdrawals = append(w.withdrawals, w.last)
		}
	}
	w.withdrawals = w.withdrawals[max(0, len(w.withdrawals)+1-maxStamps):]
	_ = w.save(priority > Ordinary) // an outdated witness only reveals less
}

// forget drops the stamps that a replica lacks, before that replica is saved as whole.
func (w *witness) forget(in *replica.Replica) error {
	w.withdrawals = slices.DeleteFunc(w.withdrawals, func(s stamp) bool { return s.isMissing(in) })
	if w.last.isMissing(in) {
		w.last = stamp{}
	}
	if !w.exists {
		return nil
	}
	return w.save(true)
}

func (w *witness) save(sync bool) error {
	payload := w.last[:]
	for _, s := range w.withdrawals {
		payload = append(payload, s[:]...)
	}
	block := appendFrame(make([]byte, 0, blockSize), payload)[:blockSize]
	w.exists = true
	f, err := w.disk.open()
	if errors.Is(err, fs.ErrNotExist) {
		return w.disk.replace(func(to io.Writer) error {
			_, err := to.Write(block)
			return err
		})
	}
	if err != nil {
		return err
	}
	_, err = f.WriteAt(block, 0)
	if err == nil && sync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
