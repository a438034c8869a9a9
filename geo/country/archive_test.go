package country

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/geo/place"
)

func TestVendorSchemas(t *testing.T) {
	addr := netip.MustParseAddr("16.0.0.1")
	porto := Place{"PT", place.Location{Lat: 41, Lon: -9}, true}
	var portugal Place
	for _, p := range Embedded().places {
		if p.Country == "PT" {
			portugal = p
		}
	}
	for name, c := range map[string]struct {
		record dict
		want   Place
	}{
		"IPinfo Lite":           {dict{{"country", "Portugal"}, {"country_code", "PT"}}, portugal},
		"IPinfo Core":           {dict{{"country", "Portugal"}, {"country_code", "PT"}, {"latitude", 41.15}, {"longitude", -8.61}}, porto},
		"older IPinfo, country": {dict{{"country", "PT"}, {"country_name", "Portugal"}}, portugal},
		"older IPinfo, city":    {dict{{"country", "PT"}, {"latitude", "41.15"}, {"longitude", "-8.61"}}, porto},
		"lat and lng":           {dict{{"country", "PT"}, {"lat", "41.15"}, {"lng", "-8.61"}}, porto},
		"nested strings":        {dict{{"country", dict{{"iso_code", "PT"}}}, {"location", dict{{"latitude", "41.15"}, {"longitude", "-8.61"}}}}, porto},
		"a whole degree":        {dict{{"country_code", "PT"}, {"latitude", uint32(41)}, {"longitude", -8.61}}, porto},
		"empty coordinates":     {dict{{"country", "PT"}, {"latitude", ""}, {"longitude", "NaN"}}, portugal},
		"0, 0 for unknown":      {dict{{"country_code", "PT"}, {"latitude", 0.0}, {"longitude", 0.0}}, portugal},
		"a foreign field":       {dict{{"location", "Porto"}, {"country", dict{{"iso_code", "PT"}}}}, portugal},
	} {
		m := newMMDB(name)
		m.set(t, "16.0.0.0/8", c.record)
		table, err := fromMMDB(m.bytes(t))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got, _ := table.Lookup(addr); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// TestSingleFamilyFile: ip-location-db has one file for IPv4 and one for IPv6.
func TestSingleFamilyFile(t *testing.T) {
	for network, other := range map[string]string{"16.0.0.0/8": "2a00:1450::1", "2001:db8::/32": "193.0.6.139"} {
		m := newMMDB("City")
		m.set(t, network, dict{{"country_code", "PT"}})
		table, err := fromMMDB(m.bytes(t))
		if err != nil {
			t.Fatal(err)
		}
		want, _ := Embedded().Lookup(netip.MustParseAddr(other))
		if got, _ := table.Lookup(netip.MustParseAddr(other)); got != want || !want.Located {
			t.Errorf("a file with %s: %s is in %+v, want %+v", network, other, got, want)
		}
	}
}

type entry struct {
	name     string
	contents []byte
}

func gzipped(t *testing.T, contents []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(contents); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func tarred(t *testing.T, entries ...entry) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, e := range entries {
		if err := w.WriteHeader(&tar.Header{Name: e.name, Size: int64(len(e.contents))}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(e.contents); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func zipped(t *testing.T, entries ...entry) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, e := range entries {
		file, err := w.Create(e.name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.Write(e.contents); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestArchives(t *testing.T) {
	m := newMMDB("Country")
	m.set(t, "16.0.0.0/8", dict{{"country_code", "PT"}})
	m.set(t, "2001:db8::/32", dict{{"country_code", "PT"}})
	database, license := m.bytes(t), entry{"db/LICENSE.txt", []byte("license")}
	compressed := gzipped(t, database)
	for name, c := range map[string]struct {
		file    []byte
		wantErr string
	}{
		"gz":             {compressed, ""},
		"tar.gz":         {gzipped(t, tarred(t, license, entry{"db/City.mmdb", database})), ""},
		"tar of macOS":   {tarred(t, entry{"db/._City.mmdb", []byte("x")}, entry{"db/City.mmdb", database}, license), ""},
		"zip":            {zipped(t, license, entry{"DB1.MMDB", database}), ""},
		"zip with CSV":   {zipped(t, license, entry{"Blocks.csv", []byte("a,b")}), "contains no .mmdb file"},
		"half of a gz":   {compressed[:len(compressed)/2], "archive: unexpected EOF"},
		"xz":             {[]byte("\xfd7zXZ\x00\x00"), "unpack it"},
		"CSV":            {gzipped(t, []byte("1.0.0.0,1.0.0.255,AU\n")), `text that begins with "1.0.0.0,`},
		"an error page":  {[]byte("Invalid license key\n"), `"Invalid license key"`},
		"another format": {[]byte("\x01\x02\x1a\x08\x01\x00\x00"), "such as BIN"},
		"empty":          {nil, "it is empty"},
	} {
		table, err := fromMMDB(c.file)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: %v, want %q", name, err, c.wantErr)
		}
		if err != nil {
			continue
		}
		if got, _ := table.Lookup(netip.MustParseAddr("16.0.0.1")); got.Country != "PT" {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
