package country

import (
	"bytes"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestDatabaseReload(t *testing.T) {
	of := func(code string) []byte {
		m := newMMDB("Country")
		m.set(t, "16.0.0.0/8", dict{{"country_code", code}})
		return m.bytes(t)
	}
	path := filepath.Join(t.TempDir(), "table.mmdb")
	put := func(b []byte) {
		t.Helper()
		testfile.Write(t, path, b)
	}
	put(of("DE"))
	var log bytes.Buffer
	b, err := Open(path, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	check := func(want string, lines int) {
		t.Helper()
		if got, _ := b.Lookup(netip.MustParseAddr("16.1.1.1")); got.Country != want {
			t.Errorf("the country is %q, want %q", got.Country, want)
		}
		if n := strings.Count(log.String(), "\n"); n != lines {
			t.Errorf("%d lines in the log, want %d:\n%s", n, lines, &log)
		}
	}
	check("DE", 0)

	put(of("FR"))
	b.Reload()
	check("FR", 1)

	whole := of("JP")
	for i, bad := range [][]byte{whole[:len(whole)/2], []byte("DE"), nil} {
		put(bad)
		b.Reload()
		check("FR", 2+i)
	}
	if !strings.Contains(log.String(), "--geoip: cannot load the file; keeping the previous database") {
		t.Errorf("the log says %s", &log)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	b.Reload()
	check("FR", 5)
	put(whole)
	b.Reload()
	check("JP", 6)
}

func TestOpen(t *testing.T) {
	b, err := Open("", slog.New(slog.DiscardHandler))
	if err != nil || b.String() != Embedded().String() {
		t.Errorf("without a file: %v, %v", b, err)
	}
	path := testfile.Temp(t, "table.mmdb", "no table")
	for _, bad := range []string{path, path + ".absent", filepath.Dir(path)} {
		if b, err := Open(bad, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), bad) {
			t.Errorf("%s: %v, %v", bad, b, err)
		}
	}
}
