package founding

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// File is the service's file in the data folder.
const File = "cluster.json"

// state is the contents of [File]. Its slices are replaced, never changed.
type state struct {
	Founding member.Founding `json:"founding,omitempty"` // counts only while the node has no settings
	Source   identity.Name   `json:"source,omitempty"`   // stands for a founding that this node does not state
	Filled   bool            `json:"filled,omitempty"`   // the node has had the settings
	Met      bool            `json:"met,omitempty"`      // it has had a peer
	Changed  bool            `json:"changed,omitempty"`  // it has been in another cluster

	// A change of cluster that is not complete.
	Via    netip.AddrPort `json:"via,omitzero"`
	Aside  string         `json:"aside,omitempty"`
	Moving bool           `json:"moving,omitempty"`
	Bring  bool           `json:"bring,omitempty"`

	Secrets  []identity.Fingerprint `json:"secrets,omitempty"`  // the primary first
	Parted   []identity.Name        `json:"parted,omitempty"`   // members that are not known to have followed to them
	Evictors []identity.Name        `json:"evictors,omitempty"` // nodes that have moved on from them
}

func (st state) isCommitted() bool { return st.Founding.IsCluster() || st.Source != "" }

func (s *Service) load() error {
	contents, err := s.cfg.Folder.Read(File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the node's cluster: %w", err)
	}
	if err := json.Unmarshal(contents, &s.state); err != nil {
		s.cfg.Log.Warn("a file in the data folder is corrupt; it is written anew", "file", File, "error", err)
		s.state = state{}
	}
	s.saved = contents
	return nil
}

func (s *Service) current() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// update changes the state in memory. change runs under mu.
func (s *Service) update(change func(*state)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.state)
}

func (s *Service) save() error {
	s.saving.Lock()
	defer s.saving.Unlock()
	return s.write(s.current())
}

// write needs saving.
func (s *Service) write(st state) error {
	if s.yielded.Load() {
		return ErrYielded
	}
	contents, err := json.Marshal(st)
	if err == nil && !bytes.Equal(contents, s.saved) {
		err = s.cfg.Folder.Write(File, contents)
	}
	if err != nil {
		return fmt.Errorf("save the node's cluster: %w", err)
	}
	s.saved = contents
	return nil
}

// IsCommitted reports whether the node belongs to a cluster, even if it lacks that cluster's settings.
func (s *Service) IsCommitted() bool { return s.current().isCommitted() }

// HadSettings reports whether the data folder has held the cluster's settings.
func (s *Service) HadSettings() bool { return s.current().Filled }

// settle records and publishes how the node stands.
func (s *Service) settle() {
	if lineage := s.settings.Founding(); lineage != "" && s.settings.Ready() == nil {
		hasPeers, knowsPeers := len(s.livePeers()) > 0, len(s.known()) > 0
		s.update(func(st *state) {
			st.Founding = of(lineage)
			st.Source = ""
			st.Filled = true
			st.Met = st.Met || hasPeers || knowsPeers
			if knowsPeers {
				st.Via = netip.AddrPort{}
			}
		})
		s.arrive()
	}
	err := s.save()
	if l := s.list(); l != nil {
		err = errors.Join(err, l.PublishFounding())
	}
	if err != nil {
		s.cfg.Log.Debug("cannot record the node's cluster; it tries again", "error", err)
	}
}
