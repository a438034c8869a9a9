package node

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/backup"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/mesh/founding"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

func (n *Node) backupHandler() *backup.Handler {
	record := func(r *http.Request) {
		n.trail.Record(audit.Entry{Actor: audit.ActorOf(r.Context()), Action: audit.Backup})
	}
	return &backup.Handler{
		Take: n.takeBackup, WriteTable: n.table.Snapshot, OnSend: record,
		Secret: n.keyring.Primary, SecretFile: n.secrets.Path(), Log: n.log,
	}
}

func (n *Node) takeBackup() (*backup.Backup, error) {
	cause := cmp.Or(n.gate.Err(), n.settings.Ready())
	if cause == nil && n.table.Partial() {
		cause = errors.New("its table is incomplete")
	}
	if cause != nil {
		return nil, fmt.Errorf("this node may not have the cluster's whole state: %w; "+
			"take the backup at another node, or see atoll doctor", cause)
	}
	n.access.Accounts().Reload() // the watcher takes seconds to report what atoll user has just written
	notes, err := n.store.Snapshot()
	if err != nil {
		return nil, err
	}
	taken := time.Now().UTC().Truncate(time.Second)
	return &backup.Backup{Taken: taken, Domain: n.cfg.Domain, Release: Version, Notes: notes}, nil
}

// CopyTable reads a backup to its end, verifies it and its table, and writes the table to w.
func CopyTable(w io.Writer, b *backup.Reader) (table.Contents, error) {
	out := bufio.NewWriterSize(w, 64<<10)
	contents, tableErr := table.Verify(io.TeeReader(b, out))
	if err := out.Flush(); err != nil {
		return contents, err
	}
	if _, err := io.Copy(io.Discard, b); err != nil { // damage to the file explains that to the table
		return contents, err
	}
	if tableErr != nil {
		return contents, fmt.Errorf("the table in the backup is damaged: %w", tableErr)
	}
	return contents, nil
}

// Restored is the result of [Restore].
type Restored struct {
	table.Contents

	Aside string // the folder with the files that were replaced, if any
}

// Restore fills a data folder from a backup. See [data.Seed] for replace and service.
func Restore(b *backup.Reader, folder string, replace bool, service *data.Owner) (r Restored, err error) {
	copyTable := func(w io.Writer) (err error) {
		r.Contents, err = CopyTable(w, b)
		return err
	}
	writeNotes := func(w io.Writer) error { return writeText(string(b.Notes))(w) } // known after the table
	seed := data.Seed{
		Files: []data.File{
			{Name: table.File, Write: copyTable},
			{Name: store.File, Write: writeNotes},
			{Name: accountsync.StateFile, Write: writeText(accountsync.RestoredState)},
		},
		Superseded: []string{table.WitnessFile, table.BrokenFile, config.StateFile, founding.File, secret.HistoryFile},
		Replace:    replace,
		Service:    service,
	}
	if len(b.Secrets) > 0 {
		lines := strings.Join(b.Secrets, "\n") + "\n"
		seed.Files = append(seed.Files, data.File{Name: secret.GeneratedFile, Write: writeText(lines)})
	}
	r.Aside, err = seed.Fill(folder)
	return r, err
}

func writeText(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}
