package dns

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/geo/dns/zone"
)

// MaxZoneFileSize is the limit in bytes. It is small because every node stores the file.
const MaxZoneFileSize = 10_000

// defaultTTL is in seconds.
const defaultTTL = 300

// Records parses the operator's custom records in zone file syntax (RFC 1035 5). Names without a trailing dot are
// relative to the domain, and @ is the domain itself.
func Records(domain, text string) ([]zone.Record, error) {
	if err := checkSize(text); err != nil {
		return nil, err
	}
	parsed, err := parseZone(domain, text)
	if err != nil {
		return nil, err
	}
	var all []zone.Record
	kinds := map[string]map[uint16]bool{} // by name
	for _, rr := range parsed {
		r, err := record(domain, rr)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", strings.ReplaceAll(rr.String(), "\t", " "), err)
		}
		if kinds[r.Name] == nil {
			kinds[r.Name] = map[uint16]bool{}
		}
		if kinds[r.Name][zone.TypeCNAME] || r.Type == zone.TypeCNAME && len(kinds[r.Name]) > 0 {
			return nil, fmt.Errorf("%s has a CNAME and another record: a CNAME must be the only record of its name", r.Name)
		}
		kinds[r.Name][r.Type] = true
		all = append(all, r)
	}
	return all, nil
}

func record(domain string, rr dns.RR) (zone.Record, error) {
	h := rr.Header()
	r := zone.Record{Name: strings.ToLower(strings.TrimSuffix(h.Name, ".")), Type: h.Rrtype, TTL: h.Ttl}
	switch below, inside := strings.CutSuffix(r.Name, domain); {
	case !inside || below != "" && !strings.HasSuffix(below, "."):
		return r, errors.New("want a name in " + domain + "; other names belong on the name server of their own zone")
	case !slices.Contains([]uint16{dns.TypeTXT, dns.TypeMX, dns.TypeCAA, dns.TypeCNAME, dns.TypeSRV}, h.Rrtype):
		return r, errors.New("want TXT, MX, CAA, CNAME or SRV; remove the line, or write a CNAME to a name in another zone")
	case h.Class != dns.ClassINET:
		return r, errors.New("want the class IN")
	case below == "" && h.Rrtype == dns.TypeCNAME:
		return r, errors.New("the domain itself resolves to the nodes and cannot be a CNAME")
	case strings.HasSuffix("."+below, "._atoll._udp."):
		return r, errors.New("this name is reserved for node discovery")
	case strings.Contains(below, "*"):
		return r, errors.New("wildcards are not supported; list each name separately")
	}
	packed := make([]byte, dns.Len(rr)+1)
	end, err := dns.PackRR(rr, packed, 0, nil, false)
	if err != nil {
		return r, err
	}
	_, start, err := dns.UnpackDomainName(packed, 0)
	if err != nil {
		return r, err
	}
	const fixed = 10 // type, class, TTL and length
	r.Data = string(packed[min(start+fixed, end):end])
	if r.Data == "" {
		return r, errors.New("the record has no value")
	}
	return r, nil
}
