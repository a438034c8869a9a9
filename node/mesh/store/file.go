package store

import (
	"bytes"
	"encoding/json"
	"errors"

	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/node/data/checksum"
)

// ErrDamaged says that entries may be missing, until a peer has sent its own or [Store.AcceptLoss] is called.
var ErrDamaged = errors.New(File + " was damaged, so certificates, DNS records or retired secrets may be missing")

// storedEntry repeats the name, so that the checksum covers it.
type storedEntry struct {
	lww.Entry
	Name string `json:"name,omitempty"`
}

// encode marks damage with an entry that has no name, which no release adopts.
func encode(entries lww.Map, isDamaged bool) (_ []byte, err error) {
	stored := map[string]json.RawMessage{}
	for name, entry := range entries {
		stored[name], err = checksum.Marshal(storedEntry{entry, name})
		if err != nil {
			return nil, err
		}
	}
	if isDamaged {
		stored[""] = []byte("{}")
	}
	return json.Marshal(stored)
}

// decode returns the intact entries before the first syntax error.
func decode(contents []byte) (entries lww.Map, isDamaged bool) {
	entries = lww.Map{}
	decoder := json.NewDecoder(bytes.NewReader(contents))
	if start, _ := decoder.Token(); start != json.Delim('{') {
		return entries, true
	}
	for decoder.More() {
		key, err := decoder.Token()
		var text json.RawMessage
		if err != nil || decoder.Decode(&text) != nil {
			return entries, true
		}
		name, _ := key.(string)
		e := storedEntry{Name: name}
		isIntact := checksum.Unmarshal(text, &e) == nil && e.Name == name
		if !isIntact || len(entries.Merge(lww.Map{name: e.Entry})) == 0 {
			isDamaged = true
		}
	}
	return entries, isDamaged || !json.Valid(contents)
}

func (s *Store) witness() {
	if _, err := s.cfg.Folder.Read(WitnessFile); err != nil {
		_ = s.cfg.Folder.Write(WitnessFile, nil) // the next save tries again
	}
}
