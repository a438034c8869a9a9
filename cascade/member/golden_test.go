package member

import (
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The file is the metadata of a node of the first release, with every field set.
func TestGolden(t *testing.T) {
	digits := testfile.Read(t, "testdata/version1.golden")
	then, err := hex.DecodeString(strings.TrimSpace(string(digits)))
	if err != nil {
		t.Fatal(err)
	}
	at := netip.MustParseAddrPort
	want := record{
		name: "tbunkz623y", addr: at("192.0.2.7:7946"), boot: 1_785_000_000_000, issued: 1_785_000_000_009,
		meta: Meta{
			Link:  []netip.AddrPort{at("192.0.2.7:7947"), at("[2001:db8::7]:7947")},
			Media: []netip.AddrPort{at("192.0.2.7:10000"), at("[2001:db8::7]:10000")},
			TURN:  3478, TURNS: 443, URL: "https://eu.meet.example.org", Region: "eu", Build: "522d914",
			Lat: 5012, Lon: -868, Located: true, Load: 17, DNS: true, Drain: true, Oldest: 1, Newest: 2, Started: 1_785_000_000_000,
		},
	}
	got, err := verifyRecord("tbunkz623y", then)
	same := cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(record{}), same); err != nil || diff != "" {
		t.Errorf("the metadata decodes differently: %v %s", err, diff)
	}
}
