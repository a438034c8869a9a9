package dns

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/miekg/dns"
	"golang.org/x/net/idna"
)

// Normalize converts an exported or hand-written zone file into one that [Records] reads as intended, also on nodes of
// earlier releases. A file that needs no correction is returned unchanged. The remarks list what was dropped or
// guessed.
//
// Records that the nodes provide (SOA, NS, A and AAAA of the domain) are dropped, and so are duplicates. A name that
// evidently lacks its trailing dot gets it, and international names become A-labels. Without a domain, only the syntax
// is checked.
//
// Normalize rejects no file that Records accepts: if the corrected form is invalid, it returns the original with a remark.
func Normalize(domain, text string) (normal string, remarks []string, err error) {
	normal, remarks, err = correct(domain, text)
	if domain == "" {
		return normal, remarks, err
	}
	if err == nil {
		_, err = Records(domain, normal)
	}
	if err == nil {
		return normal, remarks, nil
	}
	if _, refused := Records(domain, text); refused != nil {
		return "", nil, err
	}
	return text, []string{"the file is read literally, which may not be what you intend, because its corrected form is invalid: " + err.Error()}, nil
}

func correct(domain, text string) (normal string, remarks []string, err error) {
	if err := checkSize(text); err != nil {
		return "", nil, err
	}
	tidied, remarks := tidy(text)
	if domain == "" {
		_, err := parseZone("invalid", tidied)
		return text, remarks, err
	}
	all, err := parseZone(domain, tidied)
	if err != nil {
		return "", nil, err
	}
	f := zoneFile{origin: domain + ".", text: strings.ToLower(tidied), owners: map[string]bool{}, remarks: remarks, changed: tidied != text}
	for _, rr := range all {
		h := rr.Header()
		h.Name = f.name(h.Name)
		f.owners[strings.ToLower(h.Name)] = true
	}
	lines := f.lines(all)
	if !f.changed {
		return text, f.remarks, nil
	}
	return strings.Join(lines, ""), f.remarks, nil
}

var (
	typographicQuotes = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`)
	// unquotedText is a TXT record that the syntax splits at a space or cuts at a semicolon.
	unquotedText = regexp.MustCompile(`(?i)^[^;"]*\sTXT\s+[^\s";(]+(?:;|\s+[^\s;)])`)
)

// tidy undoes the damage from web pages and word processors, and preserves line numbers.
func tidy(text string) (tidied string, remarks []string) {
	lines := strings.Split(text, "\n")
	indent, seen := "", false
	for i, line := range lines {
		content := strings.TrimLeft(line, " \t")
		if strings.HasPrefix(content, "#") {
			lines[i] = ""
		}
		if strings.TrimSpace(content) == "" || content[0] == ';' || content[0] == '#' {
			continue
		}
		if !seen { // an indented record continues the name before it, and the first has none
			indent, seen = line[:len(line)-len(content)], true
		}
		line = strings.TrimPrefix(line, indent)
		if straight := strings.Count(line, `"`); straight == 0 || straight%2 == 1 {
			line = typographicQuotes.Replace(line)
		}
		if unquotedText.MatchString(line) {
			remarks = append(remarks, fmt.Sprintf("line %d: text without double quotes loses its spaces and ends at a semicolon; put it in quotes", i+1))
		}
		lines[i] = line
	}
	return strings.Join(lines, "\n"), remarks
}

// zoneFile is a file that is being normalized.
type zoneFile struct {
	origin  string
	text    string          // in lower case
	owners  map[string]bool // names that have records
	remarks []string
	changed bool
}

// lines returns the retained records, one per line.
func (f *zoneFile) lines(all []dns.RR) (lines []string) {
	var dropped []string
	seen := map[string]bool{}
	for _, rr := range all {
		h := rr.Header()
		switch rr := rr.(type) {
		case *dns.MX:
			rr.Mx = f.target(rr.Mx)
		case *dns.CNAME:
			rr.Target = f.target(rr.Target)
		case *dns.SRV:
			rr.Target = f.target(rr.Target)
		case *dns.SOA, *dns.NS, *dns.A, *dns.AAAA:
			if strings.EqualFold(h.Name, f.origin) {
				if kind := dns.Type(h.Rrtype).String(); !slices.Contains(dropped, kind) {
					dropped = append(dropped, kind)
				}
				continue
			}
		}
		if strings.HasPrefix(h.Name, `\052.`) { // an asterisk, as Route 53 writes it
			f.remark(h.Name + " is ignored: wildcards are not supported")
			continue
		}
		owner := strings.TrimSuffix(strings.ToLower(h.Name), "."+f.origin)
		if owner == f.origin {
			owner = "@"
		}
		data := fmt.Sprint(dns.Class(h.Class), " ", dns.Type(h.Rrtype), " ", strings.TrimPrefix(rr.String(), h.String()))
		if seen[owner+" "+data] {
			f.changed = true
			continue
		}
		seen[owner+" "+data] = true
		lines = append(lines, fmt.Sprintln(owner, h.Ttl, data))
	}
	if len(dropped) > 0 {
		f.remark("these records of the domain itself are ignored, because the nodes provide them: " + strings.Join(dropped, ", "))
	}
	return lines
}

var labels = idna.New(idna.MapForLookup(), idna.StrictDomainName(false), idna.CheckHyphens(false))

// name returns a name in ASCII, and with the domain once where the lack of a dot has doubled it.
func (f *zoneFile) name(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) {
		if ascii, err := labels.ToASCII(name); err == nil && utf8.ValidString(name) {
			name = ascii
			f.changed = true
		} else {
			f.remark(fmt.Sprintf("%q is not a valid DNS name; save the file as UTF-8, or write the name in its xn-- form", name))
		}
	}
	for strings.HasSuffix("."+strings.ToLower(name), "."+f.origin+f.origin) {
		name = name[:len(name)-len(f.origin)]
		f.changed = true
	}
	return name
}

// target returns the name that a record points to. A multi-label name that would fall inside the domain but has no
// record there is treated as fully qualified, as registrars' forms do.
func (f *zoneFile) target(name string) string {
	name = f.name(name)
	lower := strings.ToLower(name)
	below, inside := strings.CutSuffix(lower, "."+f.origin)
	if !inside || !strings.Contains(below, ".") || f.owners[lower] || strings.Contains(f.text, strings.TrimSuffix(lower, ".")) {
		return name
	}
	f.remark(fmt.Sprintf("%s is treated as a fully qualified name; end it with a dot", below))
	return below + "."
}

func (f *zoneFile) remark(text string) {
	f.changed = true
	if !slices.Contains(f.remarks, text) {
		f.remarks = append(f.remarks, text)
	}
}

// maxRecords bounds what $GENERATE makes of a few lines.
const maxRecords = MaxZoneFileSize

func checkSize(text string) error {
	if len(text) > MaxZoneFileSize {
		return fmt.Errorf("%d bytes, the limit is %d because every node stores the file; remove comments and the records of other domains", len(text), MaxZoneFileSize)
	}
	return nil
}

func parseZone(domain, text string) ([]dns.RR, error) {
	parser := dns.NewZoneParser(strings.NewReader(text), domain+".", "")
	parser.SetDefaultTTL(defaultTTL)
	var all []dns.RR
	for rr, more := parser.Next(); more; rr, more = parser.Next() {
		all = append(all, rr)
		if len(all) > maxRecords {
			return nil, fmt.Errorf("more than %d records", maxRecords)
		}
	}
	switch err := parser.Err(); {
	case err == nil:
		return all, nil
	case strings.HasPrefix(strings.TrimSpace(text), "{"):
		return nil, errors.New("the file is JSON; want an export in BIND format")
	default:
		return nil, fmt.Errorf("%s; want lines of name, type and value as in a BIND zone file, such as @ MX 10 mail.example.org., and no provider-specific types such as ALIAS",
			strings.TrimPrefix(err.Error(), "dns: "))
	}
}
