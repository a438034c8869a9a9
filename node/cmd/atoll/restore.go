package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/data/backup"
)

type restoreCommand struct {
	File    string `arg:"" help:"File that atoll backup has written, or - for standard input."`
	Data    string `placeholder:"FOLDER" help:"Data folder (default: ATOLL_DATA, else data of the settings, else that of atoll run)."`
	Replace bool   `help:"Allow a used data folder: set its rules aside, and keep its recordings, audit trail and calls."`
	Config  string `placeholder:"FILE" help:"Settings file of the node (default: ATOLL_CONFIG, else /etc/atoll/atoll.yaml)."`
}

// Run fills a data folder.
func (c restoreCommand) Run(s streams) error {
	return readBackup(c.File, func(b *backup.Reader, secrets []identity.Secret) error { return c.restore(s, b, secrets) })
}

// restore leaves out a secret that the settings already have, because a second copy would miss a rotation.
func (c restoreCommand) restore(s streams, b *backup.Reader, secrets []identity.Secret) error {
	environ := os.Environ()
	if c.Data != "" {
		environ = append(environ, "ATOLL_DATA="+c.Data)
	}
	cfg, err := config.Peek("data", c.Config, unitSettingsFile, environ)
	if err != nil {
		return fmt.Errorf("find the data folder: %w", err)
	}
	if cfg.Data == "" {
		return errors.New("there is no home folder for the default data folder; want --data FOLDER")
	}
	// A secret that cannot be read gets the same advice as another one.
	configured, source, _ := configuredSecrets(c.Config, filepath.Clean(cfg.Data) == filepath.Dir(defaultAccounts))
	secretFile := filepath.Join(cfg.Data, secret.GeneratedFile)
	if slices.Equal(configured, secrets) {
		b.Secrets = nil
		secretFile = source
	}
	restored, err := node.Restore(b, cfg.Data, c.Replace, serviceOwner())
	if err != nil {
		return err
	}
	if restored.Partial {
		_, _ = fmt.Fprintf(s.err, "atoll: warning: %v; the node serves nobody until it reaches a peer, "+
			"or you run atoll accept data-loss\n", errPartialBackup)
	}
	if restored.Aside != "" {
		_, _ = fmt.Fprintf(s.out, "moved the files that the backup replaces to %s\n", restored.Aside)
	}
	if source != "" && source != secretFile {
		_, _ = fmt.Fprintf(s.err, "atoll: warning: the node takes its secret from %s, which is not that of the backup; "+
			"unless you have changed the secret since, move %s there before you start the node\n", source, secretFile)
	}
	_, err = fmt.Fprintf(s.out, "restored %s as of %s into %s; its secret is in %s\n"+
		"unless another node has the later changes, rights that were withdrawn since are back; withdraw them again\n",
		printable(b.Domain), b.Taken.Format(time.RFC3339), cfg.Data, secretFile)
	return err
}

// readBackup passes the backup in a file, or on standard input for "-", to use.
func readBackup(name string, use func(*backup.Reader, []identity.Secret) error) (err error) {
	file := os.Stdin
	if name != "-" {
		file, err = os.Open(name)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
	}
	b, err := backup.NewReader(file)
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	secrets, err := config.ParseSecrets(strings.Join(b.Secrets, "\n"))
	if err != nil {
		_, damage := io.Copy(io.Discard, b)
		return fmt.Errorf("read %s: %w", name, cmp.Or(damage, err))
	}
	return use(b, secrets)
}
