package dns

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/geo/dns/zone"
)

// added is a typical zone file: all kinds of names, a TTL, comments and multi-line text.
const added = `; mail and friends
@                300 IN MX 10 mail.example.org.
@                IN TXT "v=spf1 mx -all"
$TTL 60
@                CAA 0 issue "letsencrypt.org"
Selector._domainkey TXT ( "v=DKIM1; k=rsa; "
                          "p=MIGf" )
status           CNAME status.example.net.
_sip._tls.Meet.Example.org. SRV 10 5 443 sip
`

func TestCustomRecordsAreServedVerbatim(t *testing.T) {
	for name, text := range map[string]string{"as written": added, "by Windows": strings.ReplaceAll(added, "\n", "\r\n"), "without an end": strings.TrimSuffix(added, "\n")} {
		records, err := Records("meet.example.org", text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		s := &Server{cfg: Config{Domain: "meet.example.org"}, limit: newLimiter()}
		s.Set(nil, records...)
		for question, want := range map[string][]string{
			"meet.example.org. MX":                      {"meet.example.org. 300 IN MX 10 mail.example.org."},
			"meet.example.org. TXT":                     {`meet.example.org. 30 IN TXT "atoll nodes=0"`, `meet.example.org. 300 IN TXT "v=spf1 mx -all"`},
			"meet.example.org. CAA":                     {`meet.example.org. 60 IN CAA 0 issue "letsencrypt.org"`},
			"selector._domainkey.Meet.example.org. TXT": {`selector._domainkey.Meet.example.org. 60 IN TXT "v=DKIM1; k=rsa; " "p=MIGf"`},
			"status.meet.example.org. A":                {"status.meet.example.org. 60 IN CNAME status.example.net."},
			"_sip._tls.meet.example.org. SRV":           {"_sip._tls.meet.example.org. 60 IN SRV 10 5 443 sip.meet.example.org."},
			"sip.meet.example.org. A":                   nil,
			"_domainkey.meet.example.org. TXT":          nil,
		} {
			asked, kind, _ := strings.Cut(question, " ")
			query := new(dns.Msg).SetQuestion(asked, dns.StringToType[kind])
			reply, _ := s.reply(query, resolver)
			packed, err := reply.Pack()
			if err != nil {
				t.Fatal(err)
			}
			var read dns.Msg
			if err := read.Unpack(packed); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, rr := range read.Answer {
				got = append(got, strings.ReplaceAll(rr.String(), "\t", " "))
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s, %s: %s", name, question, diff)
			}
		}
	}
}

func TestInvalidRecords(t *testing.T) {
	for text, want := range map[string]string{
		"@ A 192.0.2.1":                        "want TXT, MX, CAA, CNAME or SRV",
		"@ SOA a. b. 1 2 3 4 5":                "want TXT, MX, CAA, CNAME or SRV",
		"example.org. TXT x":                   "want a name in meet.example.org",
		"xmeet.example.org. TXT x":             "want a name in meet.example.org",
		"@ CNAME elsewhere.example.":           "cannot be a CNAME",
		"a CNAME b\na TXT x":                   "has a CNAME and another record",
		"a TXT x\na CNAME b":                   "has a CNAME and another record",
		"a CNAME b\na CNAME c":                 "has a CNAME and another record",
		"_atoll._udp SRV 1 1 1 a":              "reserved for node discovery",
		"a CNAME\n":                            "the record has no value",
		"* TXT x":                              "wildcards are not supported",
		"@ CH TXT x":                           "class IN",
		"@ MX mail":                            "line: 1",
		"a TXT x\nb MX ten mail":               "line: 2",
		"$INCLUDE /etc/passwd":                 "line: 1",
		"a TXT " + strings.Repeat("x ", 5_000): "the limit is 10000",
	} {
		if got, err := Records("meet.example.org", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzRecords(f *testing.F) {
	f.Add(added)
	f.Fuzz(func(t *testing.T, text string) {
		records, err := Records("meet.example.org", text)
		if err != nil {
			return
		}
		s := &Server{cfg: Config{Domain: "meet.example.org"}, limit: newLimiter()}
		s.Set(nil, records...)
		for _, r := range records {
			reply, _ := s.reply(new(dns.Msg).SetQuestion(r.Name+".", r.Type), resolver)
			if _, err := reply.Pack(); err != nil || reply.Rcode != int(zone.NoError) || len(reply.Answer) == 0 {
				t.Fatalf("%+v: %v, %v", r, reply, err)
			}
		}
	})
}
