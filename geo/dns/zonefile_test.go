package dns

import (
	"slices"
	"strings"
	"testing"
)

const zoneDomain = "meet.example.org"

const cleanZone = `@ MX 10 mail.example.net.
_dmarc TXT "v=DMARC1; p=reject"
xn--bro-hoa CNAME xn--mller-kva.example.
`

// Each file must yield the records of cleanZone on a node that only has Records.
func TestNormalizeProviderExports(t *testing.T) {
	want, err := Records(zoneDomain, cleanZone)
	if err != nil {
		t.Fatal(err)
	}
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(cleanZone) }
	for name, c := range map[string]struct{ text, remark string }{
		"clean": {cleanZone, ""},
		"BIND": {`$ORIGIN meet.example.org.
$TTL 5m
@ IN SOA ns1.example.org. hostmaster (
        2026010101 ; serial
        1d 2h 4w 1h )
  IN NS ns1.example.org.
  IN A  192.0.2.1
` + replace("@ MX", "  in mx"), "the nodes provide them: SOA, NS, A"},
		"Cloudflare, whose SOA lacks its dot": {";; SOA Record\nmeet.example.org\t3600\tIN\tSOA\ta.ns.example. dns.example. 1 10000 2400 604800 3600\n" +
			"meet.example.org.\t1\tIN\tAAAA\t2001:db8::1 ; cf_tags=cf-proxied:false\n" + replace("@", "meet.example.org.\t300\tIN"), "SOA, AAAA"},
		"owners without the dot":    {replace("@", "Meet.Example.org", "_dmarc", "_dmarc.meet.example.org"), ""},
		"$ORIGIN without the dot":   {"$ORIGIN meet.example.org\n" + replace("_dmarc", "_dmarc.meet.example.org"), ""},
		"a target without the dot":  {replace("net.", "net"), "mail.example.net is treated as a fully qualified name"},
		"international names":       {replace("xn--bro-hoa", "Büro", "xn--mller-kva", "müller"), ""},
		"a space without width":     {replace("_dmarc", "\u200b_dmarc"), ""},
		"typographic quotes":        {replace(`"v`, "“v", `t"`, "t”"), ""},
		"one typographic quote":     {replace(`t"`, "t”"), ""},
		"indented, no final return": {"    " + strings.ReplaceAll(strings.TrimSpace(cleanZone), "\n", "\n    "), ""},
		"comments with #":           {"# mail\n" + cleanZone, ""},
		"every record twice":        {cleanZone + cleanZone, ""},
	} {
		normal, remarks, err := Normalize(zoneDomain, c.text)
		if all := strings.Join(remarks, "\n"); err != nil || (all == "") != (c.remark == "") || !strings.Contains(all, c.remark) {
			t.Errorf("%s: %v, remarks %q, want %q", name, err, remarks, c.remark)
		}
		if got, err := Records(zoneDomain, normal); err != nil || !slices.Equal(want, got) {
			t.Errorf("%s: %v: %s", name, err, normal)
		}
	}
}

func TestNormalizeKeepsCleanFiles(t *testing.T) {
	for _, text := range []string{
		added,
		`a TXT "he said “no”"`,
		"a TXT token ; of the registrar",
		"s1._domainkey CNAME s2._domainkey\ns2._domainkey TXT x",
		"a CNAME b.c.meet.example.org.",
	} {
		if normal, remarks, err := Normalize(zoneDomain, text); normal != text || remarks != nil || err != nil {
			t.Errorf("%q becomes %q: %q, %v", text, normal, remarks, err)
		}
	}
}

func TestNormalizeDiagnostics(t *testing.T) {
	for text, want := range map[string]string{
		"\n@ TXT v=spf1 mx -all":                "line 2: text without double quotes",
		"_dmarc TXT v=DMARC1;p=reject":          "put it in quotes",
		"b\xfcro TXT x":                         "save the file as UTF-8",
		`{"ResourceRecordSets": [` + "\n]}":     "the file is JSON",
		"Type,Name,Value\nMX,@,10 mail\n":       "as in a BIND zone file",
		"@ 60 AWS ALIAS A lb.example. Z1 false": "such as ALIAS",
		"example.org. SOA a. b. 1 2 3 4 5":      "belong on the name server of their own zone",
		"www A 192.0.2.1":                       "a CNAME to a name in another zone",
		`\052.meet.example.org. 60 IN TXT "x"`:  "wildcards are not supported",
		"$GENERATE 1-60000 a$ TXT x":            "more than 10000 records",
		"@ TXT \"open\nb TXT x\n":               "line",
		"a TXT x\nb TXT":                        "line: 2",
		"a TXT x\nb":                            "line: 2",
		"a TXT ( \"x\"\nb TXT y":                "line: 2",
	} {
		_, messages, err := Normalize(zoneDomain, text)
		if err != nil {
			messages = append(messages, err.Error())
		}
		if len(messages) != 1 || !strings.Contains(messages[0], want) {
			t.Errorf("%q: %q, want %q", text, messages, want)
		}
	}
	const doubled = "meet.example.org CNAME a.example."
	if normal, remarks, err := Normalize(zoneDomain, doubled); normal != doubled || len(remarks) != 1 || err != nil {
		t.Errorf("a file that earlier releases accept becomes %q: %q, %v", normal, remarks, err)
	}
	if _, _, err := Normalize("", "@ MX mail"); err == nil {
		t.Error("the syntax is not checked for a node that learns its domain from the cluster")
	}
}
