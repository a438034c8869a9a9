package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/data/backup"
)

type restoreCommand struct {
	File   string `arg:"" help:"File that atoll backup has written, or - for standard input."`
	Data   string `placeholder:"FOLDER" help:"Data folder, empty or missing (default: ATOLL_DATA, else data of the settings, else that of atoll run)."`
	Config string `placeholder:"FILE" help:"Settings file of the node (default: ATOLL_CONFIG, else /etc/atoll/atoll.yaml)."`
}

// Run fills a data folder. It leaves out a secret that the settings already have, because a second copy would miss a rotation.
func (c restoreCommand) Run(s streams) error {
	b, err := c.read()
	if err != nil {
		return fmt.Errorf("read %s: %w", c.File, err)
	}
	secrets, err := config.ParseSecrets(strings.Join(b.Secrets, "\n"))
	if err != nil {
		return fmt.Errorf("read %s: %w", c.File, err)
	}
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
	if err := node.Restore(b, cfg.Data, serviceOwner()); err != nil {
		return err
	}
	if source != "" && source != secretFile {
		_, _ = fmt.Fprintf(s.err, "atoll: warning: the node takes its secret from %s, which is not that of the backup; "+
			"unless you have changed the secret since, move %s there before you start the node\n", source, secretFile)
	}
	_, err = fmt.Fprintf(s.out, "restored %s as of %s into %s; its secret is in %s\n", printable(b.Domain), b.Taken.Format(time.RFC3339), cfg.Data, secretFile)
	return err
}

func (c restoreCommand) read() (*backup.Backup, error) {
	if c.File == "-" {
		return backup.Read(os.Stdin)
	}
	file, err := os.Open(c.File)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return backup.Read(file)
}
