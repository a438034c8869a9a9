package main

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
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
		{"first\r\n", []string{"add", "Ann", "--groups", "staff,teachers", "--shown", "Ann Lee"}, ""},
		{"bob's", []string{"add", "bob"}, ""},
		{"second\n", []string{"add", "ann"}, ""},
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
	if out, err := user("third", "add", "ann"); err != nil {
		t.Errorf("%v, %s", err, out)
	}
	if info, err := os.Stat(file); err != nil || !info.ModTime().After(ahead) {
		t.Errorf("another node's file would take precedence: %v, %v", info.ModTime(), err)
	}
	f, err := account.Open(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if f.Check("ann", "second") != nil || f.Check("ann", "third") == nil || f.Find("bob") != nil {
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
	if err := os.WriteFile(file, []byte("ann\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := atoll(t, "check", "--login", `{"accounts": "`+file+`"}`); code != exitFailure || !strings.Contains(errs, "line 1") {
		t.Errorf("check of a broken file: %d, %s", code, errs)
	}
}

func TestUserCommandsFollowTheSettings(t *testing.T) {
	dir := t.TempDir()
	file, settings := filepath.Join(dir, "people"), filepath.Join(dir, "atoll.yaml")
	if err := os.WriteFile(settings, []byte("join: elsewhere\nlogin:\n  accounts: "+file+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var adding sync.WaitGroup // at once: no command may overwrite another's change
	for name, variable := range map[string]string{
		"ann": "ATOLL_CONFIG=" + settings, "bob": "ATOLL_CONFIG=" + settings, "cid": `ATOLL_LOGIN={"accounts": "` + file + `"}`,
	} {
		c := command(t, "user", "add", name)
		c.Env, c.Stdin = append(c.Env, variable), strings.NewReader("secret")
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
