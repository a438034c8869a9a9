package settings

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/override"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

// state is the contents of [config.StateFile].
type state struct {
	Version  revision.Version `json:"version"`
	Own      override.State   `json:"own"`
	Accounts string           `json:"accounts,omitempty"` // the last path that the node's own settings had

	// Published is the ID of the last edit from the node's own settings that Own reflects.
	Published string `json:"published,omitempty"`

	Upgraded bool   `json:"upgraded,omitempty"` // the folder is from a release without cluster settings
	Founded  string `json:"founded,omitempty"`  // the lineage that this node began
	// Solitary is true while the node that started without --join has met no peer.
	Solitary bool `json:"solitary,omitempty"`
	// Withdrawn are the settings that an earlier release took from a solitary node, in case it founds a cluster after all.
	Withdrawn portable.Values `json:"withdrawn,omitempty"`

	restored bool // the folder came with a table
}

const checksumPrefix = `{"sum":"`

// withChecksum puts a checksum before the fields of a JSON object. A changed byte could otherwise pass for an edit.
func withChecksum(fields []byte) []byte {
	return fmt.Appendf(nil, `%s%08x",%s`, checksumPrefix, crc32.ChecksumIEEE(fields), fields)
}

func decodeState(contents []byte) (st state, err error) {
	_, fields, _ := bytes.Cut(contents, []byte(","))
	if bytes.HasPrefix(contents, []byte(checksumPrefix)) && !bytes.Equal(contents, withChecksum(fields)) {
		return state{}, errors.New("wrong checksum")
	}
	if err := json.Unmarshal(contents, &st); err != nil {
		return state{}, err
	}
	if !bytes.Contains(contents, []byte(`"version"`)) {
		return state{}, errors.New("it has no settings")
	}
	return st, nil
}

func (s *Service) load() error {
	contents, err := s.cfg.Folder.Read(config.StateFile)
	isNew := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isNew {
		return fmt.Errorf("read the cluster's settings: %w", err)
	}
	s.state, err = decodeState(contents)
	s.readLog()
	isCommitted := s.cfg.Commitment.IsCommitted()
	if err != nil {
		if !isNew && !isCommitted && len(s.log) == 0 && len(s.own.Join) == 0 {
			return fmt.Errorf("read the cluster's settings from %s: %w; give --join, restore a backup, or delete the file to start with this node's own", config.StateFile, err)
		}
		if !isNew {
			s.cfg.Log.Warn("a file in the data folder is corrupt; the node takes the cluster's settings as a newcomer", "file", config.StateFile, "error", err)
		}
		s.state = state{restored: len(s.log) > 0, Upgraded: isNew && s.cfg.HasRun && !isCommitted && len(s.log) == 0}
	}
	s.catchUp()
	if !s.state.restored { // so that a start that fails does not make the next one look like an upgrade
		s.save()
	}
	if !s.log.Current().Includes(s.state.Version) {
		s.recover()
	}
	return nil
}

// catchUp notes the edits that the node has published without saving its state afterwards. Publishing one again would undo
// those that followed it.
func (s *Service) catchUp() {
	for _, id := range slices.Sorted(maps.Keys(s.log)) {
		if e := s.log[id]; id > s.state.Published && e.Node == string(s.cfg.Self) && e.Cause == causeFile {
			s.state.Own.Read.Values = s.state.Own.Read.Values.With(e.Changes)
			s.state.Published = id
		}
	}
}

// recover puts the node's version back into a table that has lost it.
func (s *Service) recover() {
	if !s.state.Version.Exists() {
		return
	}
	for id, e := range revision.Recover(s.state.Version, s.author("recovery")) {
		_ = s.cfg.Edits.Put(id, e) // the state stays in force, and the next follow tries again
	}
	s.readLog()
}

func (s *Service) save() {
	contents, err := json.Marshal(s.state)
	digest := sha256.Sum256(contents)
	if err == nil && !bytes.Equal(digest[:], s.saved) {
		err = s.cfg.Folder.Write(config.StateFile, withChecksum(contents[1:]))
	}
	switch {
	case err == nil:
		s.saved = digest[:]
	case s.saved != nil:
		s.saved = nil
		s.cfg.Log.Warn("cannot save the cluster's settings in the data folder", "error", err)
	}
}
