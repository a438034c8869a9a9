package address

import (
	"net/netip"
	"testing"
)

func TestJoined(t *testing.T) {
	mesh := parseAll("192.0.2.7 10.0.0.5 2001:db8::7 100.64.0.5")
	for seen, moves := range map[string]bool{"192.0.2.7": false, "10.0.0.5": true, "100.64.0.5": true, "2001:db8::7": false, "203.0.113.9": false, "127.0.0.1": false} {
		ip := netip.MustParseAddr(seen)
		if got := Joined(mesh, ip); got.IsValid() != moves || moves && got != ip {
			t.Errorf("seen at %s: %v", seen, got)
		}
	}
}

func TestElect(t *testing.T) {
	const public, lan, six = "192.0.2.7", "10.0.0.5", "2001:db8::7"
	const both = public + " " + lan
	for name, c := range map[string]struct {
		current   string
		witnesses [][2]string // sees, reaches
		want      string
	}{
		"the cluster is on the LAN":       {public, [][2]string{{lan, both}}, lan},
		"the public port is closed":       {public, [][2]string{{lan, lan}, {public, lan}}, lan},
		"the LAN lets nobody in":          {public, [][2]string{{lan, public}}, ""},
		"the other is at its public one":  {lan, [][2]string{{public, both}}, ""},
		"a node from the Internet joins":  {lan, [][2]string{{lan, both}, {public, public}}, public},
		"and gossip stays there":          {public, [][2]string{{lan, both}, {public, public}}, ""},
		"no address is right for all":     {lan, [][2]string{{lan, lan}, {public, public}}, ""},
		"the other has IPv6 alone":        {public, [][2]string{{six, six}}, six},
		"nothing is reached":              {public, [][2]string{{lan, ""}}, ""},
		"nobody answers":                  {public, nil, ""},
		"the other has both IP versions":  {public, [][2]string{{six, public + " " + six}}, ""},
		"the LAN is another of that name": {lan, [][2]string{{public, public}}, public},
	} {
		var witnesses []Witness
		for _, w := range c.witnesses {
			witnesses = append(witnesses, Witness{netip.MustParseAddr(w[0]), parseAll(w[1])})
		}
		want, _ := netip.ParseAddr(c.want)
		if got := Elect(parseAll(both+" "+six), netip.MustParseAddr(c.current), witnesses); got != want {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
