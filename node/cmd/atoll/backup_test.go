package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/data/backup"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/tools/testfile"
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

func TestRestoreSettlesADamagedFolder(t *testing.T) {
	root := machine(t, map[string]string{unitSettingsFile: "admin: ./admin.sock\n", "data/recordings/kept": "video"})
	saved, records := filepath.Join(root, "saved"), filepath.Join(root, "data", table.File)
	serve := func() func() { return serveOn(t, root, "--admin", "./admin.sock", "--data", "data", "--audit", "on") }
	kill := serve()
	expectOn(t, root, 0, "", "rooms", "create", "--name", "early")
	expectOn(t, root, 0, "saved", "backup", "saved")
	expectOn(t, root, 0, "", "rooms", "create", "--name", "late")
	kill()
	carried := "\ufeff" + strings.ReplaceAll(string(testfile.Read(t, saved)), "\n", "\r\n")
	testfile.WriteAll(t, saved, carried)
	testfile.WriteAll(t, records, "corrupt")

	kill = serve()
	expectOn(t, root, exitFailure, "may not have the cluster's whole state", "backup", "saved")
	kill()
	expectOn(t, root, 0, "room: 1\n", "backup", "--verify", "saved")
	expectOn(t, root, exitFailure, "add --replace", "restore", "saved", "--data", "data")
	expectOn(t, root, 0, "data/before-restore-", "restore", "saved", "--data", "data", "--replace")
	serve()
	expectOn(t, root, 0, "early", "rooms", "list")
	expectOn(t, root, 0, "late", "audit")
	expectOn(t, root, 0, "saved", "backup", "saved")
	if got := filesOf(root, "data/recordings"); got != "kept" {
		t.Errorf("the recordings are %q", got)
	}
}

// tableFile returns a table without records whose state is "w" for whole or "p" for partial.
func tableFile(state string) []byte {
	return slices.Concat([]byte("atoll table 1\n"), frame(binary.BigEndian.AppendUint64(nil, 39)), frame([]byte(state)))
}

func frame(payload []byte) []byte {
	header := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
	return append(binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(payload)), payload...)
}

func TestBadTableIsNamedAndReplacesNoBackup(t *testing.T) {
	secret := identity.NewSecret()
	for _, c := range []struct {
		want        string
		table       []byte
		cut         error
		restoreCode int
	}{
		{"marked partial", tableFile("p"), nil, 0},
		{"the table in the backup is damaged", tableFile("w")[:38], nil, exitFailure},
		{"truncated", make([]byte, 1<<18), io.ErrClosedPipe, exitFailure},
	} {
		b := &backup.Backup{Secrets: []string{secret.Reveal()}}
		writeTable := func(w io.Writer) error {
			_, err := w.Write(c.table)
			return errors.Join(err, c.cut)
		}
		var file strings.Builder
		if err := b.Encode(&file, writeTable); !errors.Is(err, c.cut) {
			t.Fatal(err)
		}
		const earlier = "atoll backup 1\n{"
		root := machine(t, map[string]string{"file": file.String(), "secret": secret.Reveal(), "to/saved": earlier})
		code, out := atollOn(t, root, file.String(), []string{"backup", "--verify", "-"})
		if code != exitFailure || !strings.Contains(out, c.want) {
			t.Errorf("code %d, %q; want %q", code, out, c.want)
		}
		expectOn(t, root, c.restoreCode, c.want, "restore", "file", "--data", "data")

		server := httptest.NewServer(&backup.Handler{
			Take: func() (*backup.Backup, error) { return b, nil }, WriteTable: writeTable, OnSend: func(*http.Request) {},
			Secret: func() identity.Secret { return secret }, SecretFile: "secret", Log: slog.New(slog.DiscardHandler),
		})
		for _, target := range []string{"to/saved", "-"} {
			expectOn(t, root, exitFailure, c.want, "backup", target, "--admin", server.Listener.Addr().String())
		}
		server.Close()
		if string(testfile.Read(t, filepath.Join(root, "to/saved"))) != earlier || filesOf(root, "to") != "saved" {
			t.Errorf("%s: the earlier backup has changed, or is not alone in %q", c.want, filesOf(root, "to"))
		}
	}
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

func TestRestoreReplacesTheFoundingOfAFolder(t *testing.T) {
	root := machine(t, map[string]string{unitSettingsFile: "admin: ./admin.sock\n"})
	kill := serveOn(t, root, "--admin", "./admin.sock", "--data", "lost", "--lobby", "board")
	expectOn(t, root, 0, "saved", "backup", "saved")
	kill()
	serveOn(t, root, "--admin", "./admin.sock", "--data", "new")()
	expectOn(t, root, 0, "restored", "restore", "saved", "--data", "new", "--replace")
	serveOn(t, root, "--admin", "./admin.sock", "--data", "new")
	expectOn(t, root, 0, "board", "settings", "show")
}
