package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestTelephoneReachesOtherNodesWithItsPassword(t *testing.T) {
	file := write(t, "atoll.yaml", `
telephone:
  language: de
  numbers: {DE: "+49 (0)30 123-4567", NO: +47 21 00 00 00, us: [+15550100, 0800 1234]}
  trunks:
    - {name: pbx, networks: [192.0.2.7, "2001:db8::/32"], language: fr}
    - {name: provider, account: "sip:030123@SIP.example.net:5070", password-file: `+write(t, "password", "sesame", 0o600)+`}
`, 0o600)
	own, err := load([]string{"--config", file}, nil, true)
	if err != nil {
		t.Fatal(err)
	}
	values := own.Source().Values
	c, _, err := Resolve(values, portable.Overrides{}, func(ref string) string { return "/" + ref })
	if err != nil {
		t.Fatal(err)
	}
	var dialled []string
	for _, n := range c.Telephone.Numbers {
		dialled = append(dialled, n.Country+n.Dial())
	}
	pbx, provider := c.Telephone.Trunks[0], c.Telephone.Trunks[1]
	a := provider.Account
	got := fmt.Sprintln(dialled, pbx.Networks, pbx.Language, provider.Language, a.AuthUser, a.Domain, a.Server, a.Transport, string(portable.Files(values)[a.PasswordFile[1:]]))
	if want := "[DE+49301234567 NO+4721000000 US+15550100 US08001234] [192.0.2.7/32 2001:db8::/32] fr de 030123 sip.example.net sip.example.net:5070 udp sesame\n"; got != want {
		t.Errorf("got  %swant %s", got, want)
	}
	off, err := load([]string{"--telephone", "off"}, nil, true)
	if c, _, _ := Resolve(values.With(off.Source().Values), portable.Overrides{}, nil); err != nil || len(c.Telephone.Trunks)+len(c.Telephone.Numbers) > 0 {
		t.Errorf("off leaves %+v, %v", c.Telephone, err)
	}
}

func TestTelephoneProblems(t *testing.T) {
	account := `name: a, password-file: ` + write(t, "password", "sesame", 0o600) + `, account: `
	for settings, want := range map[string]string{
		`telephone: {trunks: {name: a}}`:                                                "networks: it is missing",
		`telephone: {trunks: {name: a, networks: []}}`:                                  "networks: it is missing",
		`telephone: {trunks: {name: a, networks: 0.0.0.0/0}}`:                           "would let anybody call",
		`telephone: {trunks: {name: a, networks: sip.example.net}}`:                     "not a CIDR range",
		`telephone: {trunks: {networks: 192.0.2.1}}`:                                    "name: it is missing",
		`telephone: {trunks: [{name: a, networks: "::1"}, {name: a, networks: "::2"}]}`: "another trunk has this name",
		`telephone: {trunks: {name: a, networks: "::1", transport: tls}}`:               "it belongs to an account",
		`telephone: {trunks: {name: a, account: u@example.net, password: sesame}}`:      "a secret does not belong",
		`telephone: {trunks: {` + account + `"u:sesame@example.net"}}`:                  "not a SIP address",
		`telephone: {trunks: {` + account + `null}}`:                                    "not a SIP address",
		`telephone: {trunks: {` + account + `u@example.net, server: "sip:x.example"}}`:  "is not a server",
		`telephone: {trunks: {` + account + `u@example.net, transport: ws}}`:            "udp, tcp or tls",
		`telephone: {numbers: {Germany: "030 123"}}`:                                    "not a country",
		`telephone: {numbers: {DE: "<b>1</b>"}}`:                                        "not a telephone number",
		`telephone: {trunk: {}}`:                                                        "trunks",
		`sip-media: 20000`:                                                              "not a range of ports",
		"telephone: {trunks: {name: a, networks: '::1'}}\nsip: ':3478'":                 "already used by --turn",
	} {
		_, err := load([]string{"--config", write(t, "atoll.yaml", settings+"\n", 0o600)}, nil, true)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: %v, want %q", settings, err, want)
		}
	}
}

func TestPortRangeCountsEvenPorts(t *testing.T) {
	for r, want := range map[PortRange]int{{20000, 20199}: 100, {20001, 20002}: 1, {20000, 20002}: 2, {65534, 65535}: 1} {
		if got := r.Calls(); got != want {
			t.Errorf("%s: %d calls, want %d", r, got, want)
		}
	}
}
