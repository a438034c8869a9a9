package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/account"
)

type userCommand struct {
	Add     userAdd     `cmd:"" help:"Add an account, or set its password (at least 8 characters)."`
	Remove  userRemove  `cmd:"" help:"Remove a person of any login method, and pass on the rooms and recordings."`
	Logout  userLogout  `cmd:"" help:"End a person's sessions and connections at every node."`
	Readmit userReadmit `cmd:"" help:"Let a removed person of LDAP, OpenID Connect or tokens log in again."`
	List    userList    `cmd:"" help:"List the accounts."`
}

type userAdd struct {
	Name   string   `arg:"" help:"Login name. The password is read from the terminal or standard input."`
	Groups []string `help:"Comma-separated groups, for use in room rules."`
	Shown  string   `help:"Display name."`
	accountsFile
}

type userList struct{ accountsFile }

const (
	lockTimeout = 10 * time.Second
	lockRetry   = 20 * time.Millisecond
)

// accountsFile holds the flags that locate the accounts file.
type accountsFile struct {
	File   string `placeholder:"FILE" help:"Accounts file (default: login.accounts of the settings, else /var/lib/atoll/accounts)."`
	Config string `placeholder:"FILE" help:"Settings file (default: ATOLL_CONFIG, else /etc/atoll/atoll.yaml)."`
}

// locate fills in the file from the settings, unless the command line names it.
func (f *accountsFile) locate(warnings io.Writer) error {
	if f.File != "" {
		return nil
	}
	path, err := config.AccountsPath(f.Config, unitSettingsFile, os.Environ())
	if err != nil {
		return fmt.Errorf("find the accounts file (--file overrides it): %w", err)
	}
	if cfg, err := config.Peek("data", f.Config, unitSettingsFile, os.Environ()); path == "" && err == nil {
		path = settings.InheritedAccounts(cfg.Data)
	}
	f.File = cmp.Or(path, defaultAccounts)
	if path == "" {
		_, _ = fmt.Fprintf(warnings, "atoll: warning: found no settings with login.accounts, so using %s; "+
			"name the node's settings with --config, or its accounts file with --file\n", f.File)
	}
	return nil
}

// Run adds or updates an account. An existing account keeps its groups and display name unless they are given.
func (c userAdd) Run(s streams) error {
	if err := c.locate(s.err); err != nil {
		return err
	}
	// These checks fail before the password prompt.
	if folder := filepath.Dir(c.File); !exists(folder) {
		return fmt.Errorf("cannot create %s, because the folder %s does not exist", c.File, folder)
	}
	if _, _, err := c.read(); err != nil {
		return err
	}
	named, err := account.New(c.Name, "x", c.Groups, c.Shown)
	if err != nil {
		return err
	}
	password, err := readPassword(s.err)
	if err != nil {
		return err
	}
	err = account.CheckLength(password)
	if err != nil && password != "" { // account.New reports an empty one
		return err
	}
	var before account.Account
	err = c.edit(func(text string, all map[string]account.Account) (string, error) {
		before = all[named.Name]
		if c.Groups == nil {
			c.Groups = before.Groups
		}
		a, err := account.New(c.Name, password, c.Groups, cmp.Or(c.Shown, before.DisplayName))
		if err != nil {
			return "", err
		}
		edited, _, err := account.Edit(text, c.Name, &a)
		return edited, err
	})
	if err == nil && before.Name != "" {
		_, _ = fmt.Fprintf(s.out, "replaced the password of %s, who is logged out and keeps all rooms; "+
			"to give the name to somebody else, remove the account first\n", before.Name)
	}
	return err
}

// Run lists the accounts.
func (c userList) Run(s streams) error {
	if err := c.locate(s.err); err != nil {
		return err
	}
	_, all, err := c.read()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(s.out, 0, 0, 2, ' ', 0)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\n", name, strings.Join(all[name].Groups, ","), all[name].DisplayName)
	}
	return table.Flush()
}

// read returns the file's text and the accounts in it. A missing file is empty.
func (f accountsFile) read() (string, map[string]account.Account, error) {
	text, err := account.Read(f.File)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil, nil
	}
	if err != nil {
		return "", nil, err
	}
	all, err := account.Parse(text)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", f.File, err)
	}
	return text, all, nil
}

// edit changes the file under the lock that the node and other commands take, so that no change overwrites another.
func (f accountsFile) edit(change func(text string, all map[string]account.Account) (string, error)) error {
	unlock, err := data.TryLock(f.File)
	for deadline := time.Now().Add(lockTimeout); errors.Is(err, data.ErrBusy) && time.Now().Before(deadline); {
		time.Sleep(lockRetry)
		unlock, err = data.TryLock(f.File)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", f.File, err)
	}
	defer unlock()
	text, all, err := f.read()
	if err != nil {
		return err
	}
	if text, err = change(text, all); err != nil {
		return err
	}
	var later time.Time
	if info, err := os.Stat(f.File); err == nil {
		later = info.ModTime().Add(time.Millisecond)
	}
	if err := data.Edit(f.File, []byte(text), serviceOwner()); err != nil {
		return err
	}
	if later.After(time.Now()) { // a file whose modification time goes back looks like a restored backup
		return os.Chtimes(f.File, later, later)
	}
	return nil
}

// serviceOwner returns the service's user if it exists and root runs the command.
func serviceOwner() *data.Owner {
	service, err := user.Lookup(serviceUser)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	uid, _ := strconv.Atoi(service.Uid)
	gid, _ := strconv.Atoi(service.Gid)
	return &data.Owner{UID: uid, GID: gid}
}

// readPassword prompts twice on a terminal, and otherwise reads the first line of standard input.
func readPassword(prompt io.Writer) (string, error) {
	password, err := readSecretLine(prompt, "password")
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	if !stdinIsTerminal() {
		return password, nil
	}
	repeated, err := readSecretLine(prompt, "repeat password")
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	if password != repeated {
		return "", errors.New("the passwords differ")
	}
	return password, nil
}
