package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func filesOf(root, folder string) string {
	names, _ := fs.Glob(os.DirFS(filepath.Join(root, folder)), "*")
	return strings.Join(names, " ")
}

func TestBackupAndRestore(t *testing.T) {
	root := machine(t, map[string]string{
		unitSettingsFile: "admin: ./admin.sock\n", "etc/atoll/secret": identity.NewSecret().Reveal(), "full/precious": "x", "empty": "",
		"same.yaml": "data: same\nsecret-file: old/secret\n",
	})
	serveOn(t, root, "--admin", "./admin.sock", "--data", "old")
	expectOn(t, root, exitFailure, "full/precious exists and is not a backup", "backup", "full/precious")
	expectOn(t, root, exitFailure, "full is not a regular file", "backup", "full")
	expectOn(t, root, exitFailure, "etc/atoll/secret: not the secret that the node uses", "backup", "saved", "--secret-file", "etc/atoll/secret")
	for range 2 {
		expectOn(t, root, 0, "saved localhost to saved", "backup", "saved")
		path := filepath.Join(root, "saved")
		if info, err := os.Stat(path); errors.Join(err, os.Chmod(path, 0o644)) != nil || info.Mode() != 0o600 {
			t.Errorf("the backup: %v, %v", info, err)
		}
	}

	expectOn(t, root, exitFailure, "a node is running with", "restore", "saved", "--data", "old")
	expectOn(t, root, exitFailure, `is not empty: it has "precious"`, "restore", "saved", "--data", "full")
	expectOn(t, root, exitFailure, "not a file that atoll backup has written", "restore", "same.yaml", "--data", "none")
	expectOn(t, root, exitFailure, "the file is empty", "restore", "empty", "--data", "none")
	expectOn(t, root, 0, "its secret is in old/secret", "restore", "saved", "--config", "same.yaml")
	expectOn(t, root, 0, "warning: the node takes its secret from ./etc/atoll/secret", "restore", "saved", "--data", "var/lib/atoll")
	_, piped := atollOn(t, root, "", []string{"backup", "-"})
	if code, out := atollOn(t, root, piped, []string{"restore", "-", "--data", "new"}); code != 0 || strings.Contains(out, "warning") {
		t.Errorf("code %d, %s", code, out)
	}
	for folder, want := range map[string]string{"full": "precious", "none": "", "same": "ledger.json lock notes.json table.log", "new": "ledger.json lock notes.json secret table.log"} {
		if got := filesOf(root, folder); got != want {
			t.Errorf("%s has %q, want %q", folder, got, want)
		}
	}
	expectOn(t, root, 0, "saved", "backup", "saved", "--secret-file", "new/secret")
}

func TestBackupHasTheAccountThatWasJustAdded(t *testing.T) {
	root := t.TempDir()
	serveOn(t, root, "--admin", "./old.sock", "--data", "old", "--login", `{"accounts": "accounts"}`)
	if code, out := atollOn(t, root, "correct horse\n", []string{"user", "add", "ann", "--file", "accounts"}); code != 0 {
		t.Fatal(out)
	}
	expectOn(t, root, 0, "saved", "backup", "saved", "--admin", "./old.sock")
	expectOn(t, root, 0, "restored", "restore", "saved", "--data", "new")
	serveOn(t, root, "--admin", "./new.sock", "--data", "new")
	expectOn(t, root, 0, "ann", "user", "list", "--file", "new/accounts")
}

// No peer will ever complete its table, which it has rebuilt from its other files.
func TestBackupOfASingleServerWhoseTableWasCorrupt(t *testing.T) {
	root := machine(t, map[string]string{"data/table.log": "corrupt"})
	serveOn(t, root, "--admin", "./admin.sock", "--data", "data")
	expectOn(t, root, 0, "saved", "backup", "saved", "--admin", "./admin.sock")
}

func TestBackupOfASecretInNoFile(t *testing.T) {
	root, secret := t.TempDir(), identity.NewSecret().Reveal()
	serveOn(t, root, "--admin", "./admin.sock", "--secret", secret)
	args := []string{"backup", "-", "--admin", "./admin.sock"}
	expectOn(t, root, exitFailure, "a backup needs the cluster secret", args...)
	if code, out := atollOn(t, root, "", args, "ATOLL_SECRET="+secret); code != 0 || !strings.Contains(out, secret) {
		t.Errorf("code %d, %s", code, out)
	}
}

func TestRestoreKeepsAllSecrets(t *testing.T) {
	first, second := identity.NewSecret().Reveal(), identity.NewSecret().Reveal()
	root := machine(t, map[string]string{"keyring": first + "\n" + second + "\n"})
	serveOn(t, root, "--admin", "./old.sock", "--secret-file", "keyring")
	expectOn(t, root, 0, "saved", "backup", "saved", "--admin", "./old.sock")
	expectOn(t, root, 0, "restored", "restore", "saved", "--data", "new")
	serveOn(t, root, "--admin", "./new.sock", "--data", "new")
	expectOn(t, root, 0, first+`","`+second, "backup", "-", "--admin", "./new.sock")
}
