package main

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestUsers(t *testing.T) {
	file := filepath.Join(t.TempDir(), "accounts")
	user := func(password string, args ...string) (string, error) {
		c := command(t, append([]string{"user"}, append(args, "--file", file)...)...)
		c.Stdin = strings.NewReader(password)
		out, err := c.CombinedOutput()
		return string(out), err
	}
	for _, c := range []struct {
		password string
		args     []string
		says     string
	}{
		{"first password\r\n", []string{"add", "Ann", "--groups", "staff,teachers", "--shown", "Ann Lee"}, ""},
		{"bob's password", []string{"add", "bob"}, ""},
		{"second password\n", []string{"add", "ann"}, "replaced the password of ann"},
		{"", []string{"list"}, "ann  staff,teachers  Ann Lee\nbob"},
		{"", []string{"add", "eve"}, "the password is empty"},
		{"x", []string{"add", "eve adams"}, "is not a valid user name"},
		{"", []string{"remove", "eve"}, "eve has no account"},
		{"", []string{"remove", "Bob"}, ""},
	} {
		out, err := user(c.password, c.args...)
		if !strings.Contains(out, c.says) || c.says == "" && out != "" || (err != nil) != strings.HasPrefix(out, "atoll: ") {
			t.Errorf("%q: %v, %q, want %q", c.args, err, out, c.says)
		}
	}
	ahead := time.Now().Add(time.Hour)
	if err := os.Chtimes(file, ahead, ahead); err != nil {
		t.Fatal(err)
	}
	if out, err := user("third password", "add", "ann"); err != nil {
		t.Errorf("%v, %s", err, out)
	}
	if info, err := os.Stat(file); err != nil || !info.ModTime().After(ahead) {
		t.Errorf("another node's file would take precedence: %v, %v", info.ModTime(), err)
	}
	f, err := account.Open(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if f.Check("ann", "second password") != nil || f.Check("ann", "third password") == nil || f.Find("bob") != nil {
		t.Error("the accounts are not those that were made")
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(file), ".*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
	code, out, errs := atoll(t, "check", "--login", `{"accounts": "`+file+`"}`)
	if code != 0 {
		t.Errorf("check: %s%s", out, errs)
	}
	testfile.Write(t, file, "ann\n")
	if code, _, errs := atoll(t, "check", "--login", `{"accounts": "`+file+`"}`); code != exitFailure || !strings.Contains(errs, "line 1") {
		t.Errorf("check of a broken file: %d, %s", code, errs)
	}
}

// PowerShell and Windows editors write a byte-order mark or UTF-16 into pipes and files.
func TestUserAddDecodesStandardInput(t *testing.T) {
	encodeUTF16 := func(order binary.AppendByteOrder, text string) string {
		var encoded []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			encoded = order.AppendUint16(encoded, unit)
		}
		return string(encoded)
	}
	const (
		password     = "long pässword"
		withLineFeed = "long password \u4e0a\u0a05\u0100" // in UTF-16, these characters contain the bytes of a line feed
	)
	for name, c := range map[string]struct{ input, password, wantErr string }{
		"byte-order mark":             {input: "\ufeff" + password + "\r\n", password: password},
		"UTF-16LE":                    {input: encodeUTF16(binary.LittleEndian, password+"\r\nsecond line\r\n"), password: password},
		"UTF-16BE":                    {input: encodeUTF16(binary.BigEndian, password+"\r\nsecond line\r\n"), password: password},
		"UTF-16 without a line end":   {input: encodeUTF16(binary.LittleEndian, password), password: password},
		"line feed byte in UTF-16LE":  {input: encodeUTF16(binary.LittleEndian, withLineFeed+"\n"), password: withLineFeed},
		"line feed byte in UTF-16BE":  {input: encodeUTF16(binary.BigEndian, withLineFeed+"\n"), password: withLineFeed},
		"the mark is not a character": {input: "\ufeff1234567\n", wantErr: "the password is too short"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "accounts")
			add := command(t, "user", "add", "ann", "--file", file)
			add.Stdin = strings.NewReader(c.input)
			out, err := add.CombinedOutput()
			if (err != nil) != (c.wantErr != "") || !strings.Contains(string(out), c.wantErr) {
				t.Fatalf("got %v, %q; want the error %q", err, out, c.wantErr)
			}
			if c.wantErr != "" {
				return
			}
			accounts, err := account.Open(file, nil)
			if err != nil {
				t.Fatal(err)
			}
			if accounts.Check("ann", c.password) == nil {
				t.Errorf("the account does not accept the password %q", c.password)
			}
		})
	}
}

func TestUserCommandsFollowTheSettings(t *testing.T) {
	dir := t.TempDir()
	file, settings := filepath.Join(dir, "people"), filepath.Join(dir, "atoll.yaml")
	testfile.Write(t, settings, "join: elsewhere\nlogin:\n  accounts: "+file+"\n")
	var adding sync.WaitGroup // at once: no command may overwrite another's change
	for name, variable := range map[string]string{
		"ann": "ATOLL_CONFIG=" + settings, "bob": "ATOLL_CONFIG=" + settings, "cid": `ATOLL_LOGIN={"accounts": "` + file + `"}`,
	} {
		c := command(t, "user", "add", name)
		c.Env, c.Stdin = append(c.Env, variable), strings.NewReader("long secret")
		adding.Go(func() {
			if out, err := c.CombinedOutput(); err != nil {
				t.Errorf("%s: %v, %s", variable, err, out)
			}
		})
	}
	adding.Wait()
	if _, out, errs := atoll(t, "user", "list", "--config", settings); strings.Join(strings.Fields(out), " ") != "ann bob cid" {
		t.Errorf("%q, %q", out, errs)
	}
	if code, _, errs := atoll(t, "user", "list", "--config", settings+".missing"); code == 0 || !strings.Contains(errs, "no such file") {
		t.Errorf("settings that are missing: %d, %q", code, errs)
	}
}

func TestShortPasswordsAreRefused(t *testing.T) {
	old, err := account.New("old", "1", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	root := machine(t, map[string]string{"accounts": old.String() + "\n"})
	for _, c := range []struct {
		name, password string
		accepted       bool
	}{{"ann", "1", false}, {"ann", "1234567", false}, {"ann", "äöüäöüä", false}, {"old", "2", false}, {"bob", "12345678", true}} {
		code, out := atollOn(t, root, c.password, []string{"user", "add", c.name, "--file", "accounts"})
		if (code == 0) != c.accepted || strings.Contains(out, "at least 8") == c.accepted {
			t.Errorf("%q: code %d, %q", c.password, code, out)
		}
	}
	f, err := account.Open(filepath.Join(root, "accounts"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if f.Find("ann") != nil || f.Check("bob", "12345678") == nil {
		t.Error("the file does not hold exactly the accepted accounts")
	}
	if f.Check("old", "1") == nil {
		t.Error("a stored short password no longer works")
	}
}

func TestUserAddExplainsItsAccountsFile(t *testing.T) {
	const noLogin, named = "region: eu\n", "login: {accounts: var/lib/atoll/people}\n"
	for name, c := range map[string]struct {
		files   map[string]string
		code    int
		output  []string // none: it prints nothing
		written string
	}{
		"a checkout":         {nil, exitFailure, []string{"var/lib/atoll does not exist", "--config", "--file"}, ""},
		"a missing folder":   {map[string]string{unitSettingsFile: named}, exitFailure, []string{"var/lib/atoll does not exist"}, ""},
		"no file configured": {map[string]string{unitSettingsFile: noLogin, "var/lib/atoll/key": ""}, 0, []string{"warning", "login", "var/lib/atoll/accounts"}, defaultAccounts},
		"a configured file":  {map[string]string{unitSettingsFile: named, "var/lib/atoll/key": ""}, 0, nil, "var/lib/atoll/people"},
	} {
		t.Run(name, func(t *testing.T) {
			root := machine(t, c.files)
			code, out := atollOn(t, root, "long secret", []string{"user", "add", "ann"})
			if code != c.code || (out == "") != (c.output == nil) {
				t.Errorf("code %d, %q", code, out)
			}
			for _, want := range c.output {
				if !strings.Contains(out, want) {
					t.Errorf("%q is missing in %q", want, out)
				}
			}
			if text, _ := os.ReadFile(filepath.Join(root, c.written)); c.written != "" && !strings.HasPrefix(string(text), "ann ") {
				t.Errorf("%s holds %q", c.written, text)
			}
		})
	}
}
