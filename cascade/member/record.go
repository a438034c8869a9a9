package member

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	recordVersion = 1
	recordContext = "atoll member metadata"
	maxRecord     = 512 // memberlist.MetaMaxSize
	maxLinks      = 4
	maxMedia      = 4
	maxText       = 48
	maxURL        = 90

	flagDrain   = 1
	flagLeaving = 2
	flagLocated = 4
	flagDNS     = 8
	flagLogin   = 16
	flagRPC     = 32
)

// record is decoded metadata.
type record struct {
	name         identity.Name
	addr         netip.AddrPort
	boot, issued uint64
	leaving      bool
	founding     Founding
	meta         Meta
}

// newer reports whether r replaces o.
func (r record) newer(o record) bool {
	return r.boot > o.boot || r.boot == o.boot && r.issued > o.issued
}

// sign returns the encoded and signed record.
func (r record) sign(key identity.Key) ([]byte, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	b := r.encode(key)
	if excess := len(b) - maxRecord; excess > 0 { // only if nearly every field has its greatest size
		r.meta.Build = strings.ToValidUTF8(r.meta.Build[:len(r.meta.Build)-excess], "")
		b = r.encode(key)
	}
	return b, nil
}

func (r record) encode(key identity.Key) []byte {
	b := append(make([]byte, 0, maxRecord), recordVersion)
	b = append(b, key.Public()...)
	b = appendAddr(b, r.addr)
	for _, t := range []uint64{r.boot, r.issued, r.meta.Started} {
		b = binary.BigEndian.AppendUint64(b, t)
	}
	var flags byte
	if r.meta.Drain {
		flags |= flagDrain
	}
	if r.leaving {
		flags |= flagLeaving
	}
	if r.meta.Located {
		flags |= flagLocated
	}
	if r.meta.DNS {
		flags |= flagDNS
	}
	if r.meta.Login {
		flags |= flagLogin
	}
	if r.meta.RPC {
		flags |= flagRPC
	}
	b = append(b, flags, r.meta.Load)
	for _, v := range []uint16{uint16(r.meta.Lat), uint16(r.meta.Lon), r.meta.Oldest, r.meta.Newest} {
		b = binary.BigEndian.AppendUint16(b, v)
	}
	b = append(append(b, byte(len(r.meta.Region))), r.meta.Region...)
	b = append(append(b, byte(len(r.meta.Build))), r.meta.Build...)
	b = append(b, byte(len(r.meta.Link)))
	for _, a := range r.meta.Link {
		b = appendAddr(b, a)
	}
	b = append(b, byte(len(r.meta.Media)))
	for _, a := range r.meta.Media {
		b = appendAddr(b, a)
	}
	for _, port := range []uint16{r.meta.TURN, r.meta.TURNS} {
		b = binary.BigEndian.AppendUint16(b, port)
	}
	b = append(append(b, byte(len(r.meta.URL))), r.meta.URL...)
	b = append(b, r.meta.dnsBits())
	for _, port := range []uint16{r.meta.HTTPS, r.meta.HTTP} {
		b = binary.BigEndian.AppendUint16(b, port)
	}
	b = binary.BigEndian.AppendUint32(b, r.meta.Authority)
	if r.meta.Bindings != 0 || r.meta.XMPP != 0 || r.founding != 0 {
		b = binary.BigEndian.AppendUint32(b, r.meta.Bindings)
	}
	if r.meta.XMPP != 0 || r.founding != 0 {
		b = binary.BigEndian.AppendUint16(b, r.meta.XMPP)
	}
	if r.founding != 0 {
		b = binary.BigEndian.AppendUint64(b, uint64(r.founding))
	}
	return append(b, key.Sign(signatureInput(b))...)
}

// dnsAllAddrs is the DNS bitmap for all addresses.
const dnsAllAddrs = 0xff

// hosts returns the Media and Link IPs in the order of the DNS bitmap. Unused positions are invalid.
func (m Meta) hosts() (all [maxMedia + maxLinks]netip.Addr) {
	for i, a := range m.Media[:min(len(m.Media), maxMedia)] {
		all[i] = a.Addr()
	}
	for i, a := range m.Link[:min(len(m.Link), maxLinks)] {
		all[maxMedia+i] = a.Addr()
	}
	return all
}

func (m Meta) dnsBits() (bits byte) {
	if len(m.DNSAt) == 0 {
		return dnsAllAddrs
	}
	for i, ip := range m.hosts() {
		if ip.IsValid() && slices.Contains(m.DNSAt, ip) {
			bits |= 1 << i
		}
	}
	return bits
}

// dnsAt returns the distinct IPs that a bitmap selects.
func (m Meta) dnsAt(bits byte) (all []netip.Addr) {
	if bits == dnsAllAddrs {
		return nil
	}
	for i, ip := range m.hosts() {
		if ip.IsValid() && bits&(1<<i) != 0 && !slices.Contains(all, ip) {
			all = append(all, ip)
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return all
}

func signatureInput(b []byte) []byte { return append([]byte(recordContext), b...) }

func appendAddr(b []byte, a netip.AddrPort) []byte {
	ip := a.Addr().AsSlice()
	b = append(append(b, byte(len(ip))), ip...)
	return binary.BigEndian.AppendUint16(b, a.Port())
}

// verifyRecord decodes metadata and checks that the named node signed it.
func verifyRecord(name identity.Name, b []byte) (record, error) {
	r, err := parseRecord(b)
	if err != nil {
		return record{}, err
	}
	r.name = name
	end := len(b) - ed25519.SignatureSize
	if err := identity.Verify(name, b[1:1+ed25519.PublicKeySize], signatureInput(b[:end]), b[end:]); err != nil {
		return record{}, fmt.Errorf("metadata: %w", err)
	}
	return r, nil
}

// signer returns the name of the key in metadata.
func signer(b []byte) (identity.Name, error) {
	if len(b) < 1+ed25519.PublicKeySize {
		return "", fmt.Errorf("metadata has an invalid size of %d bytes", len(b))
	}
	return identity.NameOf(ed25519.PublicKey(b[1 : 1+ed25519.PublicKeySize])), nil
}

// parseRecord decodes metadata without checking its signature.
func parseRecord(b []byte) (record, error) {
	const minSize = 1 + ed25519.PublicKeySize + ed25519.SignatureSize
	if len(b) < minSize || len(b) > maxRecord {
		return record{}, fmt.Errorf("metadata has an invalid size of %d bytes", len(b))
	}
	if b[0] != recordVersion {
		return record{}, fmt.Errorf("metadata has version %d, want %d", b[0], recordVersion)
	}
	d := decoder{b: b[1+ed25519.PublicKeySize : len(b)-ed25519.SignatureSize]}
	var r record
	r.addr = d.addr()
	r.boot = d.uint64()
	r.issued = d.uint64()
	r.meta.Started = d.uint64()
	flags := d.uint8()
	r.meta.Drain = flags&flagDrain != 0
	r.leaving = flags&flagLeaving != 0
	r.meta.Located = flags&flagLocated != 0
	r.meta.DNS = flags&flagDNS != 0
	r.meta.Login = flags&flagLogin != 0
	r.meta.RPC = flags&flagRPC != 0
	r.meta.Load = d.uint8()
	r.meta.Lat = int16(d.uint16())
	r.meta.Lon = int16(d.uint16())
	r.meta.Oldest = d.uint16()
	r.meta.Newest = d.uint16()
	r.meta.Region = d.text()
	r.meta.Build = d.text()
	r.meta.Link = d.addrs(maxLinks)
	if d.excessCount > 0 {
		return record{}, fmt.Errorf("metadata has %d link addresses, the limit is %d", d.excessCount, maxLinks)
	}
	if len(d.b) > 0 { // a node that is too old may end here, and must be read to be refused
		r.meta.Media = d.addrs(maxMedia)
		if d.excessCount > 0 {
			return record{}, fmt.Errorf("metadata has %d media addresses, the limit is %d", d.excessCount, maxMedia)
		}
		r.meta.TURN = d.uint16()
		r.meta.TURNS = d.uint16()
	}
	if len(d.b) > 0 {
		r.meta.URL = d.text()
	}
	if len(d.b) > 0 {
		r.meta.DNSAt = r.meta.dnsAt(d.uint8())
	}
	if len(d.b) > 0 {
		r.meta.HTTPS = d.uint16()
		r.meta.HTTP = d.uint16()
	}
	if len(d.b) > 0 {
		r.meta.Authority = d.uint32()
	}
	if len(d.b) > 0 {
		r.meta.Bindings = d.uint32()
	}
	if len(d.b) > 0 {
		r.meta.XMPP = d.uint16()
	}
	if len(d.b) >= 8 {
		r.founding = Founding(d.uint64())
	}
	if d.truncated {
		return record{}, errors.New("metadata is truncated")
	}
	return r, r.validate()
}

// validate rejects values that no correct node publishes.
func (r record) validate() error {
	switch m := r.meta; {
	case !usable(r.addr):
		return fmt.Errorf("metadata has the invalid gossip address %v", r.addr)
	case len(m.Link) > maxLinks:
		return fmt.Errorf("metadata has %d link addresses, the limit is %d", len(m.Link), maxLinks)
	case slices.ContainsFunc(m.Link, func(a netip.AddrPort) bool { return !usable(a) }):
		return fmt.Errorf("metadata has invalid link addresses %v", m.Link)
	case len(m.Media) > maxMedia:
		return fmt.Errorf("metadata has %d media addresses, the limit is %d", len(m.Media), maxMedia)
	case slices.ContainsFunc(m.Media, func(a netip.AddrPort) bool { return !usable(a) }):
		return fmt.Errorf("metadata has invalid media addresses %v", m.Media)
	case len(m.URL) > maxURL, !printable(m.URL):
		return errors.New("metadata has a URL that is too long or not printable")
	case len(m.Region) > maxText, len(m.Build) > maxText, !printable(m.Region), !printable(m.Build):
		return errors.New("metadata has a region or build that is too long or not printable")
	case m.Oldest > m.Newest:
		return fmt.Errorf("metadata has the invalid protocol version range %d to %d", m.Oldest, m.Newest)
	case m.Lat < -9000 || m.Lat > 9000 || m.Lon < -18000 || m.Lon > 18000:
		return fmt.Errorf("metadata has the invalid location %d, %d", m.Lat, m.Lon)
	case r.boot > r.issued:
		return errors.New("metadata was signed before its node started")
	}
	return nil
}

func usable(a netip.AddrPort) bool {
	ip := a.Addr()
	return ip.IsValid() && ip == ip.Unmap() && ip.Zone() == "" && !ip.IsUnspecified() && !ip.IsMulticast() && a.Port() != 0
}

func printable(s string) bool {
	if !utf8.ValidString(s) {
		return false
	}
	for _, c := range s {
		if !unicode.IsPrint(c) {
			return false
		}
	}
	return true
}

// decoder reads fields and records truncation.
type decoder struct {
	b           []byte
	truncated   bool
	excessCount int // a count above its limit
}

func (d *decoder) take(n int) []byte {
	if len(d.b) < n {
		d.truncated = true
		d.b = nil
		return make([]byte, n)
	}
	taken := d.b[:n]
	d.b = d.b[n:]
	return taken
}

func (d *decoder) uint8() byte    { return d.take(1)[0] }
func (d *decoder) uint16() uint16 { return binary.BigEndian.Uint16(d.take(2)) }
func (d *decoder) uint32() uint32 { return binary.BigEndian.Uint32(d.take(4)) }
func (d *decoder) uint64() uint64 { return binary.BigEndian.Uint64(d.take(8)) }
func (d *decoder) text() string   { return string(d.take(int(d.uint8()))) }

func (d *decoder) addr() netip.AddrPort {
	ip, _ := netip.AddrFromSlice(d.take(int(d.uint8())))
	return netip.AddrPortFrom(ip, d.uint16())
}

// addrs reads a count and that many addresses.
func (d *decoder) addrs(limit int) (all []netip.AddrPort) {
	count := int(d.uint8())
	if count > limit {
		d.excessCount = count
		return nil
	}
	for range count {
		all = append(all, d.addr())
	}
	return all
}
