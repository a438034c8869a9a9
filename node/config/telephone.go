package config

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/language"
)

const (
	maxTrunks  = 32
	maxNumbers = 200
)

// telephoneKeys are the cluster settings of the section telephone.
var telephoneKeys = []string{"telephone.language", "telephone.numbers", "telephone.trunks"}

// Telephone says where calls come from, and what people dial. Without a trunk, dial-in is off.
type Telephone struct {
	Numbers []Number // ordered by country
	Trunks  []Trunk

	text string // as JSON
}

// Number is a telephone number that people are shown.
type Number struct {
	Country string // ISO 3166-1 alpha-2, upper case
	Text    string // as the operator wrote it: digits with spaces, hyphens, dots or brackets, and perhaps a + before them
}

// Dial returns the number without its punctuation, as a tel: URL has it.
func (n Number) Dial() string {
	return strings.Map(func(r rune) rune {
		if r == '+' || '0' <= r && r <= '9' {
			return r
		}
		return -1
	}, strings.Replace(n.Text, "(0)", "", 1))
}

// Trunk is a provider or a PBX that sends calls.
type Trunk struct {
	Name     string
	Networks []Prefix // sources of its SIP and RTP, in addition to the addresses of an account's server
	Account  Account  // the zero value: the trunk is known by its networks alone
	SRTP     bool     // calls without SRTP are refused
	Language string   // of the prompts, as a BCP 47 tag
}

// Account is what a node registers as.
type Account struct {
	User, Domain string
	AuthUser     string
	Server       string // host or host:port to which REGISTER is sent
	Transport    string // udp, tcp or tls
	PasswordFile string
	CAFile       string // "": the system's CAs
}

// SIP are a node's own ports for calls. They are open only while there is a trunk.
type SIP struct {
	Listen Addr // UDP and TCP
	TLS    Addr
	Media  PortRange
	// Prompts is the folder with the operator's spoken prompts, or "".
	Prompts string
}

// PortRange is a range of ports with both its ends.
type PortRange struct{ First, Last uint16 }

func (r PortRange) String() string { return fmt.Sprintf("%d-%d", r.First, r.Last) }

// Calls returns how many calls the range has ports for: its even ones.
func (r PortRange) Calls() int { return int(r.Last)/2 - (int(r.First)+1)/2 + 1 }

func parsePortRange(text string) (PortRange, error) {
	from, to, _ := strings.Cut(text, "-")
	first, errFirst := strconv.ParseUint(strings.TrimSpace(from), 10, 16)
	last, errLast := strconv.ParseUint(strings.TrimSpace(to), 10, 16)
	if errFirst != nil || errLast != nil || first < 1024 || last <= first {
		return PortRange{}, invalid(quote(text)+" is not a range of ports", "two or more ports above 1023, such as 20000-20199; a call takes two")
	}
	return PortRange{uint16(first), uint16(last)}, nil
}

var telephoneSetting = accessor{
	get: func(c *Config) []string { return []string{c.Telephone.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		fields, err := sectionFields(text, "numbers and trunks below it")
		if err != nil {
			return []error{err}
		}
		var errs []error
		c.Telephone = readTelephone(&section{values: fields, home: c.home, errs: &errs})
		c.Telephone.text = text
		return errs
	},
}

func readTelephone(s *section) Telephone {
	t := Telephone{Numbers: readNumbers(s)}
	spoken := s.language("en")
	for _, one := range s.subsections("trunks") {
		trunk := readTrunk(one, spoken)
		if slices.ContainsFunc(t.Trunks, func(o Trunk) bool { return o.Name == trunk.Name }) {
			one.fail("name", invalid("another trunk has this name", "each name once"))
		}
		t.Trunks = append(t.Trunks, trunk)
	}
	if len(t.Trunks) > maxTrunks {
		s.fail("trunks", invalid(fmt.Sprintf("%d trunks", len(t.Trunks)), fmt.Sprintf("at most %d", maxTrunks)))
	}
	s.rejectUnknown()
	return t
}

func (s *section) language(otherwise string) string {
	tag, err := language.Parse(s.text("language", otherwise))
	if err != nil || tag.IsRoot() {
		s.fail("language", invalid("not a language", "a tag such as en or de"))
	}
	return tag.String()
}

var (
	telephoneNumber = regexp.MustCompile(`^\+?[0-9(][0-9 ().-]{0,28}[0-9]$`)
	trunkName       = regexp.MustCompile(`^[\w.-]{1,32}$`)
	sipUser         = regexp.MustCompile(`^[\w.!~*'()&=+$-]{1,128}$`)
)

func readNumbers(s *section) (numbers []Number) {
	countries, ok := s.take("numbers").(map[string]any)
	if !ok && s.values["numbers"] != nil {
		s.fail("numbers", invalid("not a section", `lines such as DE: "+49 30 1234567" below it`))
	}
	below := &section{name: "numbers", values: countries, errs: s.errs}
	for _, country := range slices.Sorted(maps.Keys(countries)) {
		region, err := language.ParseRegion(country)
		if err != nil || len(country) != 2 || !region.IsCountry() {
			below.fail(country, invalid("not a country", "its two letters, such as DE or US"))
		}
		for _, text := range below.texts(country) {
			if !telephoneNumber.MatchString(text) {
				below.fail(country, invalid(quote(text)+" is not a telephone number", `one such as "+49 30 1234567"`))
			}
			numbers = append(numbers, Number{Country: region.Canonicalize().String(), Text: text})
		}
	}
	if len(numbers) > maxNumbers {
		s.fail("numbers", invalid(fmt.Sprintf("%d numbers", len(numbers)), fmt.Sprintf("at most %d", maxNumbers)))
	}
	return numbers
}

func readTrunk(s *section, spoken string) Trunk {
	t := Trunk{Name: s.text("name", ""), Account: readAccount(s), SRTP: s.boolean("require-srtp"), Language: s.language(spoken)}
	if !trunkName.MatchString(t.Name) {
		s.fail("name", invalid("it is missing or has other characters", "up to 32 letters, digits, dots and hyphens"))
	}
	networks := s.texts("networks")
	for _, text := range networks {
		network, err := parseProxy(text)
		if err == nil && network.Bits() == 0 {
			err = invalid(quote(text)+" would let anybody call and guess PINs", "the networks that the provider publishes")
		}
		if err != nil {
			s.fail("networks", err)
		}
		t.Networks = append(t.Networks, network)
	}
	if len(networks) == 0 && !s.has("account") {
		s.fail("networks", invalid("it is missing", "the networks that calls come from, or an account"))
	}
	s.rejectUnknown()
	return t
}

func readAccount(s *section) Account {
	address := s.text("account", "")
	user, domain, _ := strings.Cut(strings.TrimPrefix(address, "sip:"), "@")
	s.rejectInlineSecret("password", "password-file")
	a := Account{
		User: user, Domain: strings.ToLower(domain), AuthUser: s.text("auth-user", user), Server: strings.ToLower(s.text("server", domain)),
		Transport: strings.ToLower(s.text("transport", "udp")), PasswordFile: s.file("password-file"), CAFile: s.caFile(),
	}
	if !s.has("account") {
		for _, key := range []string{"auth-user", "server", "transport", "password-file", "ca-file"} {
			if s.has(key) {
				s.fail(key, invalid("it belongs to an account", "account: USER@DOMAIN as well"))
			}
		}
		return Account{}
	}
	if host, _, err := net.SplitHostPort(a.Domain); err == nil { // the port is the server's
		a.Domain = host
	}
	a.Domain = strings.Trim(a.Domain, "[]")
	if _, err := netip.ParseAddr(a.Domain); err != nil && !isHostname(a.Domain) || !sipUser.MatchString(user) {
		s.fail("account", invalid("not a SIP address", "USER@DOMAIN without a password, such as 4930123456@sip.example.net"))
	} else if _, err := parsePeer(strings.Trim(a.Server, "[]")); err != nil {
		if _, err := parsePeer(a.Server); err != nil {
			s.fail("server", invalid(quote(a.Server)+" is not a server", "host or host:port"))
		}
	}
	if strings.ContainsFunc(a.AuthUser, func(r rune) bool { return r < ' ' || r == '"' || r == '\\' }) {
		s.fail("auth-user", invalid("it has quotes or control characters", "the name that the provider has assigned"))
	}
	if !slices.Contains([]string{"udp", "tcp", "tls"}, a.Transport) {
		s.fail("transport", invalid(quote(a.Transport)+" is not a transport", "udp, tcp or tls"))
	} else if a.CAFile != "" && a.Transport != "tls" {
		s.fail("ca-file", invalid("it is used only with TLS", "transport: tls as well"))
	}
	if !s.has("password-file") || s.null("password-file") {
		s.fail("password-file", invalid("it is missing", "the path of a file with the account's password"))
	}
	return a
}

func (c *Config) checkTelephone(report report) {
	if c.SIP.Prompts != "" {
		if _, err := os.ReadDir(c.SIP.Prompts); err != nil {
			report("sip-prompts", err.Error(), "a readable folder")
		}
	}
	for _, trunk := range c.Telephone.Trunks {
		c.readable("telephone", trunk.Account.PasswordFile, report)
		c.readable("telephone", trunk.Account.CAFile, report)
		c.warnIfWorldReadable(c.where("telephone"), trunk.Account.PasswordFile)
	}
	if len(c.Telephone.Numbers) > 0 && len(c.Telephone.Trunks) == 0 && !c.inherits {
		c.warnUnused("it has numbers but no trunks", "telephone")
	}
}
