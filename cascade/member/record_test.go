package member

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

var recordDiff = cmp.Options{cmp.AllowUnexported(record{}), cmpopts.EquateComparable(netip.AddrPort{}, netip.Addr{}), cmpopts.EquateEmpty()}

func drawAddr(t *rapid.T) netip.AddrPort {
	n := rapid.SampledFrom([]int{4, 16}).Draw(t, "length")
	b := rapid.SliceOfN(rapid.Byte(), n, n).Draw(t, "ip")
	ip, _ := netip.AddrFromSlice(b)
	return netip.AddrPortFrom(ip, rapid.Uint16().Draw(t, "port"))
}

func drawRecord(t *rapid.T, name identity.Name) record {
	text := rapid.StringOfN(rapid.RuneFrom([]rune("abcé-.0 ")), 0, 24, maxText)
	r := record{
		name: name, addr: drawAddr(t), boot: rapid.Uint64().Draw(t, "boot"), leaving: rapid.Bool().Draw(t, "leaving"),
		issued: rapid.Uint64().Draw(t, "issued"),
		meta: Meta{
			Link:  rapid.SliceOfN(rapid.Custom(drawAddr), 0, maxLinks).Draw(t, "links"),
			Media: rapid.SliceOfN(rapid.Custom(drawAddr), 0, maxMedia).Draw(t, "media"),
			TURN:  rapid.Uint16().Draw(t, "turn"), TURNS: rapid.Uint16().Draw(t, "turns"),
			HTTPS: rapid.Uint16().Draw(t, "https"), HTTP: rapid.Uint16().Draw(t, "http"), Authority: rapid.Uint32().Draw(t, "authority"),
			XMPP:   rapid.Uint16().Draw(t, "xmpp"),
			URL:    rapid.StringOfN(rapid.RuneFrom([]rune("htps:/.[]0")), 0, maxURL, maxURL).Draw(t, "url"),
			Region: text.Draw(t, "region"), Build: text.Draw(t, "build"), Bindings: rapid.Uint32().Draw(t, "bindings"),
			Lat: rapid.Int16Range(-9000, 9000).Draw(t, "lat"), Lon: rapid.Int16Range(-18000, 18000).Draw(t, "lon"),
			Load: rapid.Byte().Draw(t, "load"), Drain: rapid.Bool().Draw(t, "drain"),
			Located: rapid.Bool().Draw(t, "located"), DNS: rapid.Bool().Draw(t, "dns"),
			Oldest: rapid.Uint16().Draw(t, "oldest"), Newest: rapid.Uint16().Draw(t, "newest"), Started: rapid.Uint64().Draw(t, "started"),
		},
	}
	r.meta.DNSAt = r.meta.dnsAt(rapid.Byte().Draw(t, "dns at"))
	if r.validate() != nil {
		t.Skip("invalid record")
	}
	return r
}

func TestRecordRoundTrip(t *testing.T) {
	key := identity.NewKey()
	rapid.Check(t, func(t *rapid.T) {
		r := drawRecord(t, key.Name())
		signed, err := r.sign(key)
		if err != nil {
			t.Fatal(err)
		}
		got, err := verifyRecord(key.Name(), signed)
		if d := cmp.Diff(r, got, recordDiff); err != nil || d != "" {
			t.Fatal(err, d)
		}
	})
}

func sample() record {
	return record{
		addr: addrPort("192.0.2.1:7946"), boot: 5, issued: 6, leaving: true,
		meta: Meta{
			Link:  []netip.AddrPort{addrPort("192.0.2.1:7947"), addrPort("[2001:db8::1]:7947")},
			Media: []netip.AddrPort{addrPort("192.0.2.1:10000")}, TURN: 3478, TURNS: 443, HTTPS: 8443, HTTP: 8080, Authority: 9, URL: "https://a.b", Located: true,
			Region: "eu", Build: "v1", DNSAt: []netip.Addr{addrPort("192.0.2.1:1").Addr(), addrPort("[2001:db8::1]:1").Addr()}, Lat: 5012, Lon: -861, Load: 77, Drain: true, Oldest: 1, Newest: 2, Started: 4,
		},
	}
}

// TestLargestRecordFits has every field at its longest.
func TestLargestRecordFits(t *testing.T) {
	key := identity.NewKey()
	r := sample()
	r.addr = addrPort("[2001:db8::1]:7946")
	r.meta.Link = []netip.AddrPort{r.addr, r.addr, r.addr, r.addr}
	r.meta.Media, r.meta.Bindings, r.meta.XMPP = r.meta.Link, 7, 5222
	r.founding = Newcomer
	r.meta.Region, r.meta.Build, r.meta.URL = strings.Repeat("x", maxText), strings.Repeat("x", maxText), strings.Repeat("x", maxURL)
	signed, err := r.sign(key)
	if err != nil || len(signed) > maxRecord {
		t.Errorf("%d bytes, %v", len(signed), err)
	}
	t.Logf("largest %d bytes", len(signed))
}

func TestEveryByteIsSigned(t *testing.T) {
	key := identity.NewKey()
	signed := must(sample().sign(key))
	for i := range signed {
		for _, bit := range []byte{1, 0x80} {
			b := bytes.Clone(signed)
			b[i] ^= bit
			if _, err := verifyRecord(key.Name(), b); err == nil {
				t.Errorf("byte %d can be changed", i)
			}
		}
	}
	if _, err := verifyRecord(identity.NewKey().Name(), signed); err == nil {
		t.Error("accepted under another node's name")
	}
	if _, err := verifyRecord(key.Name(), must(sample().sign(identity.NewKey()))); err == nil {
		t.Error("accepted another node's signature")
	}
}

func TestLaterVersionsMayAppend(t *testing.T) {
	key := identity.NewKey()
	want := sample()
	want.founding = 5222 // today's last field
	signed := must(want.sign(key))
	b := append(signed[:len(signed)-64:len(signed)-64], "what is not known yet"...)
	b = append(b, key.Sign(signatureInput(b))...)
	got, err := verifyRecord(key.Name(), b)
	want.name = key.Name()
	if d := cmp.Diff(want, got, recordDiff); err != nil || d != "" {
		t.Error(err, d)
	}
	b[0] = 2
	b = append(b[:len(b)-64], key.Sign(signatureInput(b[:len(b)-64]))...)
	if _, err := verifyRecord(key.Name(), b); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Errorf("version 2: %v", err)
	}
}

func TestShortRecordIsRefused(t *testing.T) {
	key := identity.NewKey()
	signed := must(sample().sign(key))
	authority := len(signed) - 64 - 4 // older nodes end before the authority
	ports := authority - 4            // or before the ports of HTTPS and HTTP
	newest := ports - 1               // or before the addresses of DNS
	old := newest - 12                // or before the URL
	older := old - 12                 // or before one address of media and two ports
	for end := 33; end < len(signed)-64; end++ {
		if end == authority || end == ports || end == newest || end == old || end == older {
			continue
		}
		b := append(signed[:end:end], key.Sign(signatureInput(signed[:end]))...)
		if _, err := verifyRecord(key.Name(), b); err == nil {
			t.Errorf("accepted a record truncated to %d bytes", end)
		}
	}
}

// TestRecordLayout pins the layout in the package comment.
func TestRecordLayout(t *testing.T) {
	key := identity.NewKey()
	want := append([]byte{1}, key.Public()...)
	want = append(want, 4, 192, 0, 2, 1, 0x1f, 0x0a)
	for _, v := range []uint64{5, 6, 4} {
		want = binary.BigEndian.AppendUint64(want, v)
	}
	want = append(want, 7, 77, 0x13, 0x94, 0xfc, 0xa3, 0, 1, 0, 2, 2, 'e', 'u', 2, 'v', '1', 2, 4, 192, 0, 2, 1, 0x1f, 0x0b,
		16, 0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0x1f, 0x0b,
		1, 4, 192, 0, 2, 1, 0x27, 0x10, 0x0d, 0x96, 0x01, 0xbb,
		11, 'h', 't', 't', 'p', 's', ':', '/', '/', 'a', '.', 'b', 0x31, 0x20, 0xfb, 0x1f, 0x90, 0, 0, 0, 9)
	want = append(want, key.Sign([]byte("atoll member metadata"+string(want)))...)
	if got := must(sample().sign(key)); !bytes.Equal(got, want) {
		t.Errorf("%x\nwant %x", got, want)
	}
}

func FuzzRecord(f *testing.F) {
	key := identity.NewKey()
	f.Add(must(sample().sign(key)))
	f.Add(must(record{addr: addrPort("[::1]:1")}.sign(key)))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := parseRecord(b)
		if err != nil {
			return
		}
		r.name = key.Name()
		signed, err := r.sign(key)
		if err != nil {
			t.Fatalf("parsed, but cannot be signed: %v", err)
		}
		again, err := verifyRecord(key.Name(), signed)
		if d := cmp.Diff(r, again, recordDiff); err != nil || d != "" {
			t.Fatal(err, d)
		}
		if _, err := verifyRecord(key.Name(), b); err == nil && !bytes.HasPrefix(b[1:], key.Public()) {
			t.Fatal("accepted without the key's signature")
		}
	})
}

// Older nodes omit the media addresses, the URL, the DNS bitmap, the HTTPS and HTTP ports, or the certificate authority.
func TestRecordsOfOlderNodes(t *testing.T) {
	key := identity.NewKey()
	r := sample()
	r.meta.URL = ""
	r.name = key.Name()
	r.meta.HTTPS, r.meta.HTTP, r.meta.Authority = 0, 0, 0
	for _, missing := range []int{4, 8, 9, 10, 15} { // the authority; the ports; the addresses of DNS; the URL; the count and the two ports of TURN too
		b := must(r.sign(key))
		b = b[:len(b)-64-missing]
		b = append(b, key.Sign(signatureInput(b))...)
		got, err := verifyRecord(key.Name(), b)
		if d := cmp.Diff(r, got, recordDiff); err != nil || d != "" {
			t.Error(missing, err, d)
		}
		if r.meta.DNSAt = nil; missing > 5 {
			r.meta.Media, r.meta.TURN, r.meta.TURNS = nil, 0, 0
		}
	}
}
