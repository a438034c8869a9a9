package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/backup"
)

// backupTimeout bounds the wait for a node to begin its response.
const backupTimeout = 5 * time.Minute

var errPartialBackup = errors.New("the backup's table is marked partial: its node had lost records, " +
	"so rooms, accounts and withdrawals of rights may be missing")

type backupCommand struct {
	adminFlags

	File       string `arg:"" help:"File to write, or - for standard output. It holds the cluster secret and private keys."`
	Verify     bool   `help:"Check the file, or standard input for -, and show what is in it. This needs no node."`
	SecretFile string `placeholder:"FILE" help:"File with the cluster secret (default: the one that the node names, else that of the settings)."`
}

// Run fetches a backup from a running node, and decrypts it with the cluster secret.
func (c backupCommand) Run(s streams) error {
	if c.Verify {
		return readBackup(c.File, func(b *backup.Reader, _ []identity.Secret) error { return verifyBackup(s.out, b) })
	}
	if err := c.checkTarget(s.out); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), backup.Timeout)
	defer cancel()
	response, err := c.fetch(ctx, s)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	encrypted, err := backup.ReadResponse(response)
	if err != nil {
		return err
	}
	b, err := c.decrypt(encrypted)
	if err != nil {
		return err
	}
	if c.File == "-" {
		return errors.Join(copyBackup(s.out, b), syncRedirected(s.out))
	}
	interrupted, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM) // so that the temporary file goes
	defer stop()
	context.AfterFunc(interrupted, cancel)
	if err := data.WritePrivateFrom(c.File, func(w io.Writer) error { return copyBackup(w, b) }); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.out, "saved %s to %s, without recordings, audit trail and calls; "+
		"the file holds the cluster secret, so keep it private\n", b.Domain, c.File)
	return err
}

// copyBackup completes the file only if the table is intact and whole.
func copyBackup(file io.Writer, b *backup.Reader) error {
	return b.Encode(file, func(w io.Writer) error {
		contents, err := node.CopyTable(w, b)
		if err == nil && contents.Partial {
			return errPartialBackup
		}
		return err
	})
}

// syncRedirected syncs standard output if it is a regular file.
func syncRedirected(out io.Writer) error {
	file, ok := out.(*os.File)
	if !ok {
		return nil
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return err
	}
	return file.Sync()
}

func verifyBackup(out io.Writer, b *backup.Reader) error {
	contents, err := node.CopyTable(io.Discard, b)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("domain   %s\ntaken    %s\nrelease  %s\nsecrets  %d\n",
		printable(b.Domain), b.Taken.Format(time.RFC3339), printable(b.Release), len(b.Secrets))
	for _, kind := range slices.Sorted(maps.Keys(contents.Records)) {
		text += fmt.Sprintf("records  %s: %d\n", printable(kind), contents.Records[kind])
	}
	if _, err := io.WriteString(out, text); err != nil {
		return err
	}
	if contents.Partial {
		return errPartialBackup
	}
	_, err = fmt.Fprintln(out, "the backup is intact; recordings, audit trail and calls are never in one")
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
	case info.Size() == 0:
		return nil
	}
	file, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if !backup.Detect(file) {
		return fmt.Errorf("%s exists and is not a backup; name another file", c.File)
	}
	return nil
}

func (c backupCommand) fetch(ctx context.Context, s streams) (*http.Response, error) {
	client, err := c.client(s)
	if err != nil {
		return nil, err
	}
	response, err := client.do(ctx, backupTimeout, http.MethodGet, "/api/v1/backup?"+backup.StreamQuery, nil)
	if refusal, ok := errors.AsType[refusalError](err); ok && refusal.status == http.StatusNotFound {
		err = fmt.Errorf("%w; if that is a node of an earlier release, copy its data folder instead", err)
	}
	return response, err
}

// decrypt tries the places where the node's secret may be.
func (c backupCommand) decrypt(response backup.Response) (b *backup.Reader, _ error) {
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
