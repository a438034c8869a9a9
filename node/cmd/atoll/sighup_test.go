package main

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/account"
)

// TestHangupReloadsEveryFile changes files without changing their time.
func TestHangupReloadsEveryFile(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	write := func(name, text string) {
		t.Helper()
		if err := errors.Join(os.WriteFile(path(name), []byte(text), 0o600), os.Chtimes(path(name), time.Time{}, time.Unix(1, 0))); err != nil {
			t.Fatal(err)
		}
	}
	version := func(name, records string) {
		t.Helper()
		a, err := account.New(name, "secret", nil, "")
		if err != nil {
			t.Fatal(err)
		}
		write("accounts", a.String()+"\n")
		write("token-secret", strings.Repeat(name, 11))
		write("tls.pem", selfSignedPEM(t))
		write("records", records)
		write("atoll.yaml", "origins: https://"+name+".example\nlogin:\n  accounts: "+path("accounts")+
			"\n  tokens: {issuer: app, secret-file: "+path("token-secret")+"}\n")
	}
	version("ann", "@ TXT one")
	const anyPort = "127.0.0.1:0"
	var p process
	p.start(t, "run", "--config", path("atoll.yaml"), "--data", t.TempDir(), "--domain", testDomain, "--http", "off", "--https", anyPort, "--media", anyPort,
		"--mesh", "off", "--turn", "off", "--admin", "off", "--tls-cert", path("tls.pem"), "--tls-key", path("tls.pem"), "--records", path("records"))
	logged := func(text string, times int) {
		t.Helper()
		waitFor(t, waitTimeout, text, func() bool { return strings.Count(p.log.String(), text) >= times })
	}
	hangUp := func() {
		t.Helper()
		if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	logged("node is up", 1)
	version("bob", "@ MX wrong")
	hangUp()
	for _, text := range []string{"SIGHUP", "changed settings are in effect", "login.tokens", "origins", "certificate renewed", "changed accounts", "--records stay"} {
		logged(text, 1)
	}
	wrong := strings.Count(p.log.String(), "--records stay")
	hangUp() // nothing has changed, so only the signal can have the file read
	logged("--records stay", wrong+1)

	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for range 20 {
		_ = p.cmd.Process.Signal(syscall.SIGHUP) // fails once the node has ended
	}
	if err := p.cmd.Wait(); err != nil {
		t.Errorf("the node ended with %v", err)
	}
}

func selfSignedPEM(t *testing.T) string {
	t.Helper()
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = folder.Close() }()
	if _, err := cert.Managed(func() *tls.Certificate { return nil }, folder, []string{testDomain}, nil, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	contents, err := folder.Read("selfsigned.pem")
	if err != nil {
		t.Fatal(err)
	}
	return string(contents)
}
