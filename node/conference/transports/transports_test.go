package transports

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// The edge and the SFU look for each other's hints at run time, and would only get slower without them.
var (
	_ sfu.Prefetcher  = (*edge.Transport)(nil)
	_ edge.Prefetcher = (*sfu.Participant)(nil)
)

// The machine has 10.0.0.1 and 10.0.0.2, and advertises the first.
func TestDialedAddressBecomesACandidate(t *testing.T) {
	known := edge.Candidate{Addr: netip.MustParseAddrPort("10.0.0.1:10000"), Priority: 2130706431, Foundation: "1"}
	transports := Transports{Addresses: discovery.NewAddresses(address.Config{Media: known.Addr.Addr()}, address.Machine{{IP: known.Addr.Addr()}, {IP: netip.MustParseAddr("10.0.0.2")}})}
	for socket, want := range map[string]string{
		"wss://198.51.100.7": "198.51.100.7:10000", "ws://198.51.100.7:8080": "198.51.100.7:10000", "wss://[2001:db8::7]:8443": "[2001:db8::7]:10000",
		"ws://192.168.1.5:8080": "192.168.1.5:10000", "wss://10.0.0.1": "", "wss://10.0.0.2": "", "wss://meet.example.org": "", "ws://127.0.0.1:8080": "",
		"ws://[fe80::1%25eth0]": "", "ws://0.0.0.0": "", "ws://224.0.0.1": "", "": "", "::": "",
	} {
		all := transports.withDialed([]edge.Candidate{known}, socket, 10000)
		if want == "" {
			if !slices.Equal(all, []edge.Candidate{known}) {
				t.Errorf("%s: %v", socket, all)
			}
			continue
		}
		if len(all) != 2 || all[0] != known || all[1] != (edge.Candidate{Addr: netip.MustParseAddrPort(want), Priority: 2130706175, Foundation: "2"}) {
			t.Errorf("%s: %v, want %s too", socket, all, want)
		}
	}
}
