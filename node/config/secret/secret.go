// Package secret keeps a node's keyring equal to its secret file, and edits that file for the operator.
//
// A rotation has three steps, each of which is taken at all nodes before the next: add a line, move it to the top, remove the old line. Nodes that
// are one step apart work together. Secrets never travel between nodes, where a stolen node would listen; heartbeats carry their fingerprints.
//
// A file that cannot be parsed changes nothing. Neither does one that has no secret in common with the running node: it belongs to another
// cluster, which the node joins only at a start.
//
// A node that has missed a removal stops accepting that secret as soon as it receives the TLS or ACME key that was made afterwards. That never
// applies to its primary or to a secret that was just added, so a stolen node cannot veto the new secret.
//
// The data folder records fingerprints in secrets.json, so that a node also notices a removal that happened while it was down.
package secret

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
)

// GeneratedFile is the secret file in the data folder, for a node that is given none.
const GeneratedFile = "secret"

const (
	// HistoryFile has the fingerprints of the secrets that the node has had.
	HistoryFile = "secrets.json"
	maxRemoved  = 8
)

// Service follows a node's secret file. It is safe for concurrent use.
type Service struct {
	keyring *identity.Keyring
	path    string
	folder  *data.Folder
	log     *slog.Logger

	mu      sync.Mutex
	history history
	problem string
	listed  []identity.Secret // by the last valid file
	added   []identity.Secret // to the running node, and never primary since
	retired func(primary identity.Secret) []identity.Fingerprint
}

type history struct {
	Held    []identity.Fingerprint `json:"held"`
	Removed []identity.Fingerprint `json:"removed,omitempty"` // the latest first
}

// Open takes the secrets from the settings, or else from the data folder, where it generates one at the first start.
func Open(cfg *config.Config, folder *data.Folder, files *watch.Watcher, log *slog.Logger) (s *Service, err error) {
	s = &Service{path: cfg.SecretFile(), folder: folder, log: log}
	secrets := cfg.Secrets()
	if cfg.Secret.IsZero() {
		s.path = filepath.Join(folder.Path(), GeneratedFile)
		if secrets, err = loadGenerated(folder); err != nil {
			return nil, fmt.Errorf("%s in the data folder: %w", GeneratedFile, err)
		}
	}
	if contents, err := folder.Read(HistoryFile); err == nil {
		_ = json.Unmarshal(contents, &s.history) // a damaged file is written anew
	}
	s.keyring = identity.NewKeyring(secrets...)
	s.listed = secrets
	s.record(secrets)
	if !isRegular(s.path) { // a pipe can be read only once
		s.path = ""
		return s, nil
	}
	if s.path, err = filepath.Abs(s.path); err != nil {
		return nil, fmt.Errorf("find the secret file: %w", err)
	}
	files.Add(s.reload, s.path, reloadedCredential(s.path))
	s.reload() // the file may have changed before it was watched
	return s, nil
}

func loadGenerated(folder *data.Folder) ([]identity.Secret, error) {
	contents, err := folder.Read(GeneratedFile)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := folder.Read(member.File); err == nil {
			return nil, fmt.Errorf("it is missing, but the node has been in a cluster; give it that cluster's secret, "+
				"or delete the file %s to go on alone", member.File)
		}
		contents = []byte(identity.NewSecret().Reveal() + "\n")
		err = folder.Write(GeneratedFile, contents)
	}
	if err != nil {
		return nil, err
	}
	f, err := Parse(contents)
	return f.Secrets, err
}

// Keyring returns the keyring that all parts of the node share.
func (s *Service) Keyring() *identity.Keyring { return s.keyring }

// Path returns the secret file, or "" if the node follows none.
func (s *Service) Path() string { return s.path }

// Problem says why the secret file is not in effect, or is "".
func (s *Service) Problem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, secret := range s.listed {
		if s.problem == "" && !s.keyring.Has(secret) {
			return fmt.Sprintf("it still has a secret that the cluster has removed; run `atoll secret remove %v`", secret.Fingerprint())
		}
	}
	return s.problem
}

// Held returns the secrets of the keyring, and as of the same moment those that it no longer has, the latest first.
func (s *Service) Held() (secrets []identity.Secret, removed []identity.Fingerprint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keyring.Secrets(), s.history.Removed
}

func (s *Service) reload() {
	path := s.path
	if reloaded := reloadedCredential(path); isRegular(reloaded) {
		path = reloaded
	}
	f, err := Read(path)
	if err == nil && !slices.ContainsFunc(f.Secrets, s.keyring.Has) {
		err = fmt.Errorf("%s has none of the secrets in use; keep the old line until all nodes have the new one, or restart to join another cluster", path)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.problem = err.Error()
		s.log.Error("the secret file is not applied; the secrets stay as they are", "error", err)
		return
	}
	s.added = slices.DeleteFunc(slices.Clone(f.Secrets[1:]), func(secret identity.Secret) bool {
		return slices.Contains(s.listed, secret) && !slices.Contains(s.added, secret)
	})
	s.listed = f.Secrets
	s.problem = ""
	s.apply()
}

// Retire stops accepting the secrets that the cluster has removed. Call it whenever the answer of retired may have changed.
func (s *Service) Retire(retired func(primary identity.Secret) []identity.Fingerprint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retired = retired
	s.apply()
}

func (s *Service) apply() {
	secrets := s.listed
	if s.retired != nil && len(secrets) > 1 {
		retired := s.retired(s.listed[0])
		secrets = slices.DeleteFunc(slices.Clone(secrets), func(secret identity.Secret) bool {
			return secret != s.listed[0] && !slices.Contains(s.added, secret) && slices.Contains(retired, secret.Fingerprint())
		})
	}
	if !slices.Equal(secrets, s.keyring.Secrets()) {
		s.record(secrets)
		s.keyring.Set(secrets...)
		s.log.Info("changed secrets are in effect; the first one signs", "fingerprints", identity.Fingerprints(secrets))
	}
}

func (s *Service) record(secrets []identity.Secret) {
	held := identity.Fingerprints(secrets)
	if slices.Equal(held, s.history.Held) {
		return
	}
	removed := slices.DeleteFunc(slices.Concat(s.history.Held, s.history.Removed), func(f identity.Fingerprint) bool { return slices.Contains(held, f) })
	s.history = history{held, removed[:min(len(removed), maxRemoved)]}
	contents, err := json.Marshal(s.history)
	if err == nil {
		err = s.folder.Write(HistoryFile, contents)
	}
	if err != nil {
		s.log.Warn("cannot save the fingerprints of the secrets", "error", err)
	}
}
