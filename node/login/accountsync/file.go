package accountsync

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// localFile is this node's accounts file as it was last read without an error.
type localFile struct {
	path         string
	text         string
	accounts     map[string]string
	err          error  // of the last attempt to read it
	unfollowed   bool   // see [version.predates]
	foreign      bool   // it has no history here, so it is backed up even if it only gains lines
	outdated     bool   // it differs from the ledger
	lastSeenHash string // hash of the text that repair last found in it
}

// Reload reads the accounts file. The owner calls it at the start and whenever the file or its path has changed.
func (m *Mirror) Reload() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reload()
}

// FileError returns why the accounts file could not be loaded, or nil.
func (m *Mirror) FileError() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.file.err
}

func (m *Mirror) reload() {
	defer m.commit()
	path, starting := m.cfg.Path(), m.accounts == nil
	// A file at another path is no edit of the previous one. The exception is a deployment tool that gives each version
	// of a read-only file a new path and restarts the node.
	hasMoved := path != "" && m.state.Path != "" && path != m.state.Path
	if hasMoved && (!starting || data.Replaceable(path)) {
		m.state.File = version{}
		m.file = localFile{}
	}
	m.file.path = path
	m.file.err = nil
	m.state.Path = cmp.Or(path, m.state.Path)
	if path == "" {
		return
	}
	text, modified, err := read(m.file.path)
	var lines []ledger.Line
	if err == nil {
		lines, err = account.Lines(text)
	}
	m.file.unfollowed = err != nil && (m.file.unfollowed || m.state.File.predates(text))
	if err != nil {
		m.cfg.Log.Warn("the accounts stay as they were", "file", m.file.path, "error", err)
		m.file.err = err
		return
	}
	if hash := hashOf([]byte(text)); hash != m.state.File.Hash {
		m.applyEdit(text, lines, version{Hash: hash, Modified: modified, Size: len(text)})
	}
	m.file.text = text
	m.file.accounts = accountsOf(lines)
}

func (m *Mirror) applyEdit(text string, lines []ledger.Line, next version) {
	last, path := m.state.File, m.file.path
	edit := newEdit(last, text, withPseudonyms(lines))
	edit.Older = next.Modified.Before(last.Modified)
	edit.Managed = !data.Replaceable(path) || last.predates(text)
	if m.state.Restored && edit.First {
		m.pull()
		edit = m.state.Ledger.AfterRestore(edit, next.Modified)
	} else {
		edit = m.state.Ledger.CatchUp(edit, m.cfg.Records.All())
	}
	before, departed := accountsByName(m.state.Ledger), m.state.Ledger.Departures()
	outcome := m.state.Ledger.Apply(edit, time.Now())
	m.report(outcome, path)
	m.recordEdit(maps.Clone(before), departed, edit.First)
	if outcome.Removed > 0 && !edit.Managed {
		m.warn("cannot back up the removed accounts", keepCopy(path, account.Rewrite(m.file.text, before)))
	}
	next.Keys = outcome.Keys
	m.state.File = next
	m.state.Restored = false
	m.file.foreign = edit.First
}

func newEdit(last version, text string, lines []ledger.Line) ledger.Edit {
	return ledger.Edit{Before: last.Keys, Lines: lines, First: last.Hash == "", Unterminated: !strings.HasSuffix(text, "\n")}
}

func (m *Mirror) report(o ledger.Outcome, path string) {
	log := m.cfg.Log.With("file", path)
	if o.Kept > 0 {
		log.Warn("the accounts file looks empty, truncated or outdated; the missing accounts stay until they are removed with atoll user remove", "kept", o.Kept)
	}
	if o.Ignored > 0 {
		log.Warn("the accounts file has lines that have since been replaced or removed; they are ignored", "lines", o.Ignored)
	}
	if o.Removed > 0 {
		log.Info("accounts were removed", "accounts", o.Removed)
	}
}

// read returns an empty text if the file does not exist.
func read(path string) (text string, modified time.Time, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", time.Time{}, nil
	}
	if err != nil {
		return "", time.Time{}, err
	}
	text, err = account.Read(path)
	return text, info.ModTime(), err
}

func accountsOf(lines []ledger.Line) map[string]string {
	accounts := map[string]string{}
	for _, line := range lines {
		if line.Name != "" {
			accounts[line.Name] = line.Text
		}
	}
	return accounts
}

// rewrite updates the file from the ledger. It skips a file that is being edited or has changed since it was read.
func (m *Mirror) rewrite() error {
	f := &m.file
	f.outdated = !maps.Equal(f.accounts, m.accounts)
	if !f.outdated {
		return nil
	}
	unlock, err := data.TryLock(f.path)
	if errors.Is(err, data.ErrBusy) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unlock()
	text, _, err := read(f.path)
	if err != nil || hashOf([]byte(text)) != m.state.File.Hash || openForWriting(f.path) {
		return err
	}
	merged := account.Rewrite(text, m.accounts)
	lines, err := account.Lines(merged)
	if err != nil {
		return fmt.Errorf("merged accounts: %w", err)
	}
	lossy := f.foreign && len(f.accounts) > 0
	for name, line := range f.accounts {
		lossy = lossy || m.accounts[name] != line
	}
	if lossy {
		if err := keepCopy(f.path, text); err != nil {
			return err
		}
	}
	if err := data.Replace(f.path, []byte(merged), nil); err != nil {
		return err
	}
	m.state.File = version{Hash: hashOf([]byte(merged)), Keys: ledger.Keys(lines), Size: len(merged)}
	if info, err := os.Stat(f.path); err == nil {
		m.state.File.Modified = info.ModTime()
	}
	*f = localFile{path: f.path, text: merged, accounts: m.accounts}
	m.cfg.Log.Info("the accounts file was merged with the accounts of the cluster", "file", f.path, "accounts", len(m.accounts), "copy", lossy)
	return nil
}

// repair retries failed writes. It also loads an edit that undid a rewrite so quickly that the watcher saw no change.
func (m *Mirror) repair() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.publishErr != nil || m.saveErr != nil {
		m.commit()
	}
	if !m.active() {
		return
	}
	text, _, err := read(m.file.path)
	hash, last := hashOf([]byte(text)), m.file.lastSeenHash
	m.file.lastSeenHash = hash
	if err == nil && hash != m.state.File.Hash && hash == last {
		if _, err := account.Parse(text); err == nil {
			m.reload()
			return
		}
	}
	if m.file.outdated {
		m.persist()
	}
}
