package phone

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

func TestDoctor(t *testing.T) {
	type trunk = sip.TrunkStatus
	stranger := netip.MustParseAddr("203.0.113.9")
	with := func(pbx trunk) *sip.Status {
		pbx.Name = "pbx"
		return &sip.Status{Trunks: []trunk{pbx}, LastUnlisted: stranger}
	}
	for want, status := range map[string]*sip.Status{
		"fail this node answers no calls: in use":              {Error: "in use"},
		"warn nobody is shown a number":                        {Trunks: []trunk{{}}},
		"ok trunk pbx is left to another node":                 with(trunk{Registration: "standby"}),
		"ok SIP from 203.0.113.9 was dropped":                  with(trunk{}),
		"fail trunk pbx is not registered: 403 check account":  with(trunk{Registration: "failed", RegistrationError: "403", IsRefused: true}),
		"not registered: no response check the trunk's server": with(trunk{Registration: "failed", RegistrationError: "no response"}),
		"warn no audio arrived in 1 of the last 10 calls":      with(trunk{RecentWithoutAudio: 1, Recent: 10}),
		"fail no audio arrived in 2 of the last 2 calls":       with(trunk{RecentWithoutAudio: 2, Recent: 2}),
		"audio from 203.0.113.9 was dropped":                   with(trunk{RecentWithoutAudio: 1, Recent: 2, RefusedAudioFrom: stranger}),
		"warn the last call of trunk pbx was refused: no key":  with(trunk{Incompatibility: "no key"}),
		"warn the last call of trunk pbx offered no DTMF":      with(trunk{LacksKeys: true}),
		"warn 3 calls of trunk pbx found no free port":         with(trunk{Busy: 3}),
	} {
		if got := fmt.Sprint(checkTrunks(status, false)); !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
	if off := checkTrunks(nil, false); off != nil {
		t.Errorf("without a trunk: %v", off)
	}
	healthy := checkTrunks(with(trunk{Registration: "registered", Answered: 5, Recent: 5}), true)
	if len(healthy) != 1 || healthy[0].Status != doctor.OK {
		t.Errorf("a healthy trunk: %v", healthy)
	}
}
