package dns

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/geo/place"
)

const (
	headerSize    = 12
	maxUDPSize    = 1232
	maxTCPSize    = 1<<16 - 1
	maxAdditional = 4 // OPT and a signature take two
	flagQR        = 0x80
	opcodeBits    = 0x78
	optSize       = 11   // without options
	flagDO        = 0x80 // in the third byte of OPT's TTL; responses echo it (RFC 3225 3)
)

// answer returns the response to a message, or nil to drop it. It does not retain raw.
func (s *Server) answer(now time.Time, raw []byte, from netip.Addr, udp bool) []byte {
	if len(raw) < headerSize || raw[2]&flagQR != 0 {
		s.stats.malformed.Add(1)
		return nil
	}
	if udp {
		switch s.limit.check(now, from) {
		case drop:
			s.stats.limited.Add(1)
			return nil
		case slip:
			s.stats.limited.Add(1)
			return s.headerOnly(raw, dns.RcodeSuccess, true)
		}
	}
	if raw[2]&opcodeBits>>3 != dns.OpcodeQuery {
		return s.headerOnly(raw, dns.RcodeNotImplemented, false)
	}
	var query dns.Msg
	// Check the section counts first, because unpacking is the expensive part.
	if counts := raw[4:headerSize]; counts[0] != 0 || counts[1] != 1 || counts[2]|counts[3]|counts[4]|counts[5]|counts[6] != 0 || counts[7] > maxAdditional {
		return s.headerOnly(raw, dns.RcodeFormatError, false)
	}
	if err := query.Unpack(raw); err != nil || len(query.Question) != 1 {
		return s.headerOnly(raw, dns.RcodeFormatError, false)
	}
	reply, size := s.reply(&query, from)
	if !udp {
		size = maxTCPSize
	}
	fit(reply, size)
	packed, err := reply.Pack()
	if err != nil { // the queried name cannot be encoded again
		return s.headerOnly(raw, dns.RcodeServerFailure, false)
	}
	s.stats.count(reply.Rcode)
	if reply.Truncated {
		s.stats.truncated.Add(1)
	}
	return packed
}

// fit shortens a response to size. It drops whole additional RRsets first, which does not set TC (RFC 2181 9).
func fit(reply *dns.Msg, size int) {
	reply.Compress = true
	extra := len(reply.Extra)
	if reply.IsEdns0() != nil {
		extra-- // OPT is last
	}
	for extra > 0 && reply.Len() > size {
		last := reply.Extra[extra-1].Header()
		first := extra - 1
		for first > 0 && reply.Extra[first-1].Header().Name == last.Name && reply.Extra[first-1].Header().Rrtype == last.Rrtype {
			first--
		}
		reply.Extra = slices.Delete(reply.Extra, first, extra)
		extra = first
	}
	reply.Truncate(size)
	reply.Compress = true
}

// headerOnly returns a response without records. It echoes the question if it can find it, and includes OPT if the query has
// one (RFC 6891 6.1.1): otherwise a resolver may conclude that the server lacks EDNS and stop sending client subnets.
func (s *Server) headerOnly(raw []byte, code int, truncated bool) []byte {
	s.stats.count(code)
	out := make([]byte, headerSize, maxUDPSize)
	copy(out, raw[:3])
	out[2] = raw[2]&(opcodeBits|1) | flagQR // echo opcode and RD
	if truncated {
		out[2] |= 2
	}
	out[3] = byte(code)
	if raw[4] != 0 || raw[5] != 1 {
		return out
	}
	end := headerSize
	for end < len(raw) && raw[end] != 0 && raw[end] < 64 {
		end += 1 + int(raw[end])
	}
	end += 5 // the root label, the type and the class
	if end <= len(raw) && end-headerSize <= 255+4 && raw[end-5] == 0 {
		out[5] = 1
		out = append(out, raw[headerSize:end]...)
		if opt := raw[end:]; raw[10]|raw[11] != 0 && raw[6]|raw[7]|raw[8]|raw[9] == 0 && len(opt) >= optSize && opt[0] == 0 && opt[1] == 0 && uint16(opt[2]) == dns.TypeOPT {
			out[11] = 1
			out = append(out, 0, 0, byte(dns.TypeOPT), maxUDPSize>>8, maxUDPSize&0xff, 0, 0, opt[7]&flagDO, 0, 0, 0)
		}
	}
	return out
}

// reply returns the response to a query and its maximum UDP size.
func (s *Server) reply(query *dns.Msg, from netip.Addr) (*dns.Msg, int) {
	var reply dns.Msg
	reply.SetReply(query)
	reply.RecursionAvailable = false
	reply.AuthenticatedData = false
	reply.CheckingDisabled = false
	edns := ednsOptions{size: dns.MinMsgSize}
	code := edns.read(query)
	if edns.edns {
		edns.write(&reply, s.cfg.Name)
	}
	if code != dns.RcodeSuccess {
		reply.Rcode = code
		return &reply, edns.size
	}
	question := query.Question[0]
	if question.Qclass != dns.ClassINET {
		reply.Rcode = dns.RcodeRefused
		return &reply, edns.size
	}
	client := netip.PrefixFrom(from.Unmap().WithZone(""), from.Unmap().BitLen())
	if edns.subnet.IsValid() && edns.subnet.Bits() > 0 {
		client = edns.subnet
	}
	labels := dns.SplitDomainName(question.Name)
	for i := range labels {
		labels[i] = strings.ToLower(labels[i])
	}
	found := s.zone.Load().Answer(zone.Question{Labels: labels, Type: question.Qtype}, func() (place.Client, int) { return s.cfg.Locate(client) })
	reply.Rcode = int(found.Code)
	reply.Authoritative = found.Authoritative
	reply.Answer = records(found.Answer, question.Name)
	reply.Ns = records(found.Authority, question.Name)
	reply.Extra = append(records(found.Additional, question.Name), reply.Extra...)
	if edns.option != nil && client == edns.subnet {
		edns.option.SourceScope = uint8(max(0, found.Scope))
	}
	return &reply, edns.size
}

// ednsOptions are the EDNS options of a query (RFC 6891).
type ednsOptions struct {
	edns, do, nsid bool
	size           int
	subnet         netip.Prefix
	option         *dns.EDNS0_SUBNET // for the response
}

// read parses the options and returns an RCODE.
func (o *ednsOptions) read(query *dns.Msg) int {
	var opt *dns.OPT
	for _, record := range query.Extra {
		candidate, ok := record.(*dns.OPT)
		switch {
		case !ok:
		case opt != nil, candidate.Hdr.Name != ".":
			return dns.RcodeFormatError
		default:
			opt = candidate
			o.edns = true
		}
	}
	if opt == nil {
		return dns.RcodeSuccess
	}
	o.do = opt.Do()
	o.size = min(max(int(opt.UDPSize()), dns.MinMsgSize), maxUDPSize)
	if opt.Version() != 0 {
		return dns.RcodeBadVers
	}
	for _, option := range opt.Option {
		switch option := option.(type) {
		case *dns.EDNS0_NSID:
			o.nsid = true
		case *dns.EDNS0_SUBNET:
			if o.option != nil || !o.readSubnet(option) {
				return dns.RcodeFormatError
			}
		}
	}
	return dns.RcodeSuccess
}

// readSubnet returns false if the client subnet is invalid.
func (o *ednsOptions) readSubnet(option *dns.EDNS0_SUBNET) bool {
	ip, ok := netip.AddrFromSlice(option.Address)
	if !ok || option.SourceScope != 0 {
		return false
	}
	if option.Family != 2 {
		ip = ip.Unmap()
	}
	prefix, err := ip.Prefix(int(option.SourceNetmask))
	if err != nil || option.SourceNetmask > 0 && prefix.Addr() != ip {
		return false
	}
	o.option = &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: option.Family, SourceNetmask: option.SourceNetmask, Address: option.Address}
	o.subnet = prefix
	if ip.Is4In6() && prefix.Bits() >= 96 { // IPv4-mapped
		o.subnet = netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-96)
	}
	return true
}

func (o *ednsOptions) write(reply *dns.Msg, name string) {
	opt := &dns.OPT{Hdr: dns.RR_Header{Name: ".", Rrtype: dns.TypeOPT}}
	opt.SetUDPSize(maxUDPSize)
	if o.do {
		opt.SetDo()
	}
	if o.option != nil {
		opt.Option = append(opt.Option, o.option)
	}
	if o.nsid {
		opt.Option = append(opt.Option, &dns.EDNS0_NSID{Code: dns.EDNS0NSID, Nsid: hexEncode(name)})
	}
	reply.Extra = append(reply.Extra, opt)
}

const hexDigits = "0123456789abcdef"

// hexEncode encodes bytes as miekg/dns expects them.
func hexEncode(text string) string {
	b := make([]byte, 0, 2*len(text))
	for i := range len(text) {
		b = append(b, hexDigits[text[i]>>4], hexDigits[text[i]&15])
	}
	return string(b)
}

// records converts zone records. Those without a name get the queried name, in its original case.
func records(all []zone.Record, edns string) []dns.RR {
	out := make([]dns.RR, 0, len(all))
	for _, r := range all {
		h := dns.RR_Header{Name: edns, Rrtype: r.Type, Class: dns.ClassINET, Ttl: r.TTL}
		if r.Name != "" {
			h.Name = r.Name + "."
		}
		if r.Data != "" {
			out = append(out, &dns.RFC3597{Hdr: h, Rdata: hexEncode(r.Data)})
			continue
		}
		switch r.Type {
		case zone.TypeA:
			out = append(out, &dns.A{Hdr: h, A: r.Addr.AsSlice()})
		case zone.TypeAAAA:
			out = append(out, &dns.AAAA{Hdr: h, AAAA: r.Addr.AsSlice()})
		case zone.TypeNS:
			out = append(out, &dns.NS{Hdr: h, Ns: r.Target + "."})
		case zone.TypeSOA:
			out = append(out, &dns.SOA{
				Hdr: h, Ns: r.Target + ".", Mbox: r.Text + ".", Serial: r.Serial,
				Refresh: zone.Refresh, Retry: zone.Retry, Expire: zone.Expire, Minttl: zone.Minimum,
			})
		case zone.TypeSRV:
			out = append(out, &dns.SRV{Hdr: h, Priority: r.Priority, Port: r.Port, Target: r.Target + "."})
		case zone.TypeTXT:
			out = append(out, &dns.TXT{Hdr: h, Txt: []string{r.Text}})
		case zone.TypeHINFO:
			out = append(out, &dns.HINFO{Hdr: h, Cpu: "RFC8482"})
		}
	}
	return out
}
