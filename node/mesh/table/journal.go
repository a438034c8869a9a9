package table

import (
	"errors"
	"io"
	"io/fs"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// diskReserve is allocated beyond the end of the file. Withdrawals and the records of peers may use half of it.
const diskReserve = 256 << 10

var errNeedsRewrite = errors.New("the file is missing or has changed")

// journal appends to the table's file.
type journal struct {
	extent
	disk      disk
	allocated int64 // the offset up to which the file is known to have space
}

// load passes on all that is readable, also if it returns errCorrupt.
func (j *journal) load(yield func(*replica.Record)) error {
	f, err := j.disk.open()
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	valid, err := readFile(f, yield)
	if err != nil {
		salvage(f, valid.size, yield)
		return err
	}
	j.extent = valid
	j.isTorn = j.isTorn || f.Sync() != nil // the last process may have died before its own
	return nil
}

// edit passes the open file to change, after it has cut off a torn write.
func (j *journal) edit(change func(file) error) error {
	f, err := j.disk.open()
	if errors.Is(err, fs.ErrNotExist) {
		return errNeedsRewrite
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // Sync has reported what matters
	end, err := f.Seek(0, io.SeekEnd)
	if err != nil || j.size == 0 || end < j.size || end > j.size && !j.isTorn {
		return errNeedsRewrite
	}
	if j.isTorn {
		if err := j.truncate(f); err != nil {
			return err
		}
		if err := j.commit(f, j.extent); err != nil {
			return err
		}
	}
	return change(f)
}

func (j *journal) truncate(f file) error {
	err := f.Truncate(j.size)
	j.allocated = 0
	_ = j.allocate(f, 0, Withdrawal) // the next write tries again
	return err
}

// commit makes the file durable, and then its length.
func (j *journal) commit(f file, next extent) error {
	if err := f.Sync(); err != nil {
		return err
	}
	j.extent = next
	_, err := f.WriteAt(lengthFrame(j.size), int64(len(magic)))
	if err == nil {
		err = f.Sync()
	}
	j.isTorn = err != nil
	return err
}

// allocate restores the reserve, and fails if a write would take more of it than its priority allows.
func (j *journal) allocate(f file, size int, priority Priority) (err error) {
	for level, keep := range [...]int{Ordinary: diskReserve, Withdrawal: diskReserve / 2} {
		end := j.size + int64(size+keep)
		if end <= j.allocated {
			return nil
		}
		err = f.reserve(j.size, end-j.size)
		if err == nil {
			j.allocated = end
		}
		if err == nil || Priority(level) == priority {
			return err
		}
	}
	return nil
}

// makeRoom allocates the space for an ordinary write.
func (j *journal) makeRoom(size int) error {
	return j.edit(func(f file) error { return j.allocate(f, size, Ordinary) })
}

func (j *journal) append(records []*replica.Record, s state, priority Priority) error {
	b := marks(j.state, s)
	if s == whole {
		b = append(appendRecords(nil, records...), b...)
	} else {
		b = appendRecords(b, records...)
	}
	return j.edit(func(f file) error {
		if len(b) == 0 {
			return nil
		}
		if err := j.allocate(f, len(b), priority); err != nil {
			return err
		}
		_, err := f.WriteAt(b, j.size)
		if err == nil {
			err = j.commit(f, extent{size: j.size + int64(len(b)), records: j.records + len(records), state: s})
		}
		if err != nil {
			j.isTorn = true
			return errors.Join(err, j.truncate(f))
		}
		return nil
	})
}

func (j *journal) rewrite(records []*replica.Record, s state) error {
	err := j.disk.replace(func(w io.Writer) error { return writeFile(w, records, s) })
	if err == nil {
		j.extent = extent{size: fileSize(records, s), records: len(records), state: s}
		j.allocated = 0
		_ = j.makeRoom(0) // the next write tries again
	} else if !data.Full(err) {
		j.size = 0 // either file may be in place
	}
	return err
}
