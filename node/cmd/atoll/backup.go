package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/backup"
)

const backupTimeout = 5 * time.Minute

type backupCommand struct {
	adminFlags

	File       string `arg:"" help:"File to write, or - for standard output. It holds the cluster secret and private keys."`
	SecretFile string `placeholder:"FILE" help:"File with the cluster secret (default: the one that the node names, else that of the settings)."`
}

// Run fetches a backup from a running node, and decrypts it with the cluster secret.
func (c backupCommand) Run(s streams) error {
	if err := c.checkTarget(s.out); err != nil {
		return err
	}
	response, err := c.fetch(s)
	if err != nil {
		return err
	}
	b, err := c.decrypt(response)
	if err != nil {
		return err
	}
	file, err := b.Encode()
	if err != nil {
		return err
	}
	if c.File == "-" {
		_, err = s.out.Write(file)
		return err
	}
	if err := data.WritePrivate(c.File, file); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.out, "saved %s to %s, without recordings; the file holds the cluster secret, so keep it private\n", b.Domain, c.File)
	return err
}

// checkTarget allows a backup to replace only an earlier one or an empty file.
func (c backupCommand) checkTarget(out io.Writer) error {
	if c.File == "-" {
		if file, ok := out.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
			return errors.New("a backup holds the cluster secret and is not written to a terminal; name a file, or use a pipe")
		}
		return nil
	}
	switch info, err := os.Lstat(c.File); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file; name one, or - for standard output", c.File)
	}
	file, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	start, err := io.ReadAll(io.LimitReader(file, int64(len(backup.Magic))))
	if len(start) > 0 && string(start) != backup.Magic {
		return fmt.Errorf("%s exists and is not a backup; name another file", c.File)
	}
	return err
}

func (c backupCommand) fetch(s streams) (backup.Response, error) {
	client, err := c.client(s)
	if err != nil {
		return backup.Response{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), backupTimeout)
	defer cancel()
	response, err := client.do(ctx, backupTimeout, http.MethodGet, "/api/v1/backup", nil)
	if refusal, ok := errors.AsType[refusalError](err); ok && refusal.status == http.StatusNotFound {
		err = fmt.Errorf("%w; if that is a node of an earlier release, copy its data folder instead", err)
	}
	if err != nil {
		return backup.Response{}, err
	}
	defer func() { _ = response.Body.Close() }()
	return backup.ReadResponse(response)
}

// decrypt tries the places where the node's secret may be.
func (c backupCommand) decrypt(response backup.Response) (b *backup.Backup, _ error) {
	problems := []error{errors.New("a backup needs the cluster secret; run this as root or as a user who can read it, or name it with --secret-file")}
	try := func(secrets []identity.Secret, source string, err error) {
		if err == nil && source != "" {
			if b, err = response.Decrypt(secrets); err != nil {
				err = fmt.Errorf("%s: %w", source, err)
			}
		}
		if err != nil {
			problems = append(problems, errors.New(printable(err.Error())))
		}
	}
	// A credential of systemd misses the changes since the start, and reading a pipe or a device could block.
	if info, err := os.Stat(response.SecretFile); secret.IsCredential(response.SecretFile) || err == nil && !info.Mode().IsRegular() {
		response.SecretFile = ""
	}
	if path := cmp.Or(c.SecretFile, response.SecretFile); path != "" {
		file, err := secret.Read(path)
		try(file.Secrets, path, err)
	}
	if b == nil && c.SecretFile == "" {
		try(configuredSecrets(c.Config, true))
	}
	if b == nil {
		return nil, errors.Join(problems...)
	}
	return b, nil
}

// configuredSecrets returns the secrets of the settings, or else, for the service, those that its unit passes to it.
func configuredSecrets(settingsFile string, service bool) (secrets []identity.Secret, source string, err error) {
	if cfg, err := config.Peek("secret", settingsFile, unitSettingsFile, os.Environ()); cfg.Given("secret") {
		return cfg.Secrets(), "the setting secret", err
	}
	cfg, err := config.Peek("secret-file", settingsFile, unitSettingsFile, os.Environ())
	source = cfg.SecretFile()
	if source == "" && service && exists(unitSecretFile) {
		source = unitSecretFile
	}
	if source == "" {
		return nil, "", err
	}
	file, err := secret.Read(source)
	return file.Secrets, source, err
}
