package dnszone

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const (
	storeKey          = "zone records"
	stateFile         = "records.json" // in the data folder
	republishInterval = 5 * time.Second
)

// Store is the cluster's replicated store.
type Store interface {
	Read(key string, into any) bool
	Write(key string, value any) error
}

// Folder is the node's data folder.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// RecordsConfig connects [Records] to its node.
type RecordsConfig struct {
	Path   string // of --records; empty if this node has no file
	Domain string
	Name   identity.Name
	Store  Store
	Folder Folder
	Log    *slog.Logger
}

// Records replicates the operator's DNS records. If several nodes have a file, the one that was changed last takes precedence. It is safe for
// concurrent use.
type Records struct {
	cfg RecordsConfig

	parsedMu   sync.Mutex
	parsedText string
	parsed     []zone.Record

	localMu sync.Mutex
	local   version // of this node's file; Changed is zero until it has been read
}

// version is one state of a records file, as it is stored.
type version struct {
	Changed time.Time     `json:"changed"`
	By      identity.Name `json:"by"`
	Text    string        `json:"text"`
}

// NewRecords returns the records of the store. [Records.Open] adds this node's file.
func NewRecords(cfg RecordsConfig) *Records { return &Records{cfg: cfg} }

// ReadFile reads and normalizes a file of --records. The domain is empty if it is not known yet.
func ReadFile(path, domain string) (text string, remarks []string, err error) {
	file, err := os.Open(path)
	if err != nil {
		return "", nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, 4*dns.MaxZoneFileSize)) // anything longer is too long in every encoding
	if err != nil {
		return "", nil, err
	}
	text, err = textfile.Text(contents)
	text = strings.ReplaceAll(text, "\u00a0", " ") // text copied from a web page has no-break spaces
	if err == nil {
		text, remarks, err = dns.Normalize(domain, text)
	}
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, remarks, nil
}

// Open loads the file at startup and logs what looks doubtful in it.
func (r *Records) Open() error {
	if err := r.Load(); err != nil || r.cfg.Path == "" {
		return err
	}
	if _, remarks, _ := ReadFile(r.cfg.Path, r.cfg.Domain); len(remarks) > 0 { // Load has reported any error
		r.cfg.Log.Warn("check the file of --records", "file", r.cfg.Path, "remarks", remarks)
	}
	return nil
}

// Load reads the file and publishes it, unless another node's file was changed later.
//
// Modification times are unreliable: some systems give every file the same one. The node therefore remembers the text that it read last, and dates
// a different text by its own clock. Only a file that it sees for the first time is dated by its modification time.
func (r *Records) Load() error {
	if r.cfg.Path == "" {
		return nil
	}
	info, err := os.Stat(r.cfg.Path)
	if err != nil {
		return err
	}
	text, _, err := ReadFile(r.cfg.Path, r.cfg.Domain)
	if err != nil {
		return err
	}
	r.localMu.Lock()
	defer r.localMu.Unlock()
	published, previous := r.published(), r.local
	if previous.Changed.IsZero() {
		previous = r.restore(published)
	}
	changed := later(info.ModTime(), previous.Changed)
	if !previous.Changed.IsZero() && text != previous.Text {
		changed = later(time.Now(), later(previous.Changed, published.Changed).Add(time.Millisecond))
	}
	r.local = version{changed.UTC(), r.cfg.Name, text}
	contents, err := json.Marshal(r.local)
	if err == nil {
		err = r.cfg.Folder.Write(stateFile, contents)
	}
	if err != nil {
		r.cfg.Log.Warn("cannot save which records the node has read", "error", err)
	}
	return r.publishLocked()
}

// Reload is Load for a changed file. It logs an error and keeps the previous records.
func (r *Records) Reload() {
	if err := r.Load(); err != nil {
		r.warnUnchanged(err)
	}
}

func (r *Records) warnUnchanged(err error) {
	r.cfg.Log.Warn("the records of --records stay as they were", "error", err)
}

func (r *Records) published() (v version) {
	r.cfg.Store.Read(storeKey, &v)
	return v
}

// restore returns the version that the node had read before this start, or the zero value.
func (r *Records) restore(published version) version {
	if published.By == r.cfg.Name {
		return published
	}
	var saved version
	if contents, err := r.cfg.Folder.Read(stateFile); err != nil || json.Unmarshal(contents, &saved) != nil {
		return version{}
	}
	return saved
}

// publishLocked writes this node's version to the store if it is the latest. The caller holds localMu.
func (r *Records) publishLocked() error {
	published := r.published()
	order := r.local.Changed.Compare(published.Changed)
	if order < 0 || order == 0 && (r.local.Text == published.Text || r.local.By <= published.By) {
		return nil
	}
	return r.cfg.Store.Write(storeKey, r.local)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Run publishes this node's file again whenever a joining node has replaced it with an older one, until ctx ends. Without a file it returns at once.
func (r *Records) Run(ctx context.Context) {
	if r.cfg.Path == "" {
		return
	}
	ticker := time.NewTicker(republishInterval)
	defer ticker.Stop()
	var lastErr error
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		r.localMu.Lock()
		err := r.publishLocked()
		r.localMu.Unlock()
		if err != nil && (lastErr == nil || err.Error() != lastErr.Error()) {
			r.warnUnchanged(err)
		}
		lastErr = err
	}
}

// Problem returns why this node's file is not in effect. It is empty if the file is in effect or there is none.
func (r *Records) Problem() string {
	if r.cfg.Path == "" {
		return ""
	}
	published := r.published()
	text, _, err := ReadFile(r.cfg.Path, r.cfg.Domain)
	switch {
	case err != nil:
		return err.Error()
	case text != published.Text && published.By != r.cfg.Name:
		return r.cfg.Path + ": the file of another node was changed later, on " + published.Changed.Format(time.DateTime) + " UTC"
	}
	return ""
}

// Current returns the records in effect. The caller must not modify them.
func (r *Records) Current() []zone.Record {
	text := r.published().Text
	r.parsedMu.Lock()
	defer r.parsedMu.Unlock()
	if text != r.parsedText {
		parsed, err := dns.Records(r.cfg.Domain, text)
		if err != nil {
			r.cfg.Log.Error("cannot parse the records that another node published", "error", err)
		}
		r.parsedText = text
		r.parsed = parsed
	}
	return r.parsed
}
