package doctor

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestTelephone(t *testing.T) {
	stranger := netip.MustParseAddr("203.0.113.9")
	with := func(trunk Trunk) Telephone {
		trunk.Name = "pbx"
		return Telephone{MediaPorts: "20000-20199", MaxCalls: 100, HasNumbers: true, Trunks: []Trunk{trunk}, Unlisted: stranger}
	}
	for want, phone := range map[string]Telephone{
		"fail this node answers no calls: in use":              {Err: "in use"},
		"warn nobody is shown a number":                        {Trunks: []Trunk{{}}},
		"ok trunk pbx is left to another node":                 with(Trunk{Registration: "standby"}),
		"ok SIP from 203.0.113.9 was dropped":                  with(Trunk{}),
		"fail trunk pbx is not registered: 403 check account":  with(Trunk{Registration: "failed", RegistrationErr: "403", IsRefused: true}),
		"not registered: no response check the trunk's server": with(Trunk{Registration: "failed", RegistrationErr: "no response"}),
		"warn no audio arrived in 1 of the last 10 calls":      with(Trunk{WithoutAudio: 1, Recent: 10}),
		"fail no audio arrived in 2 of the last 2 calls":       with(Trunk{WithoutAudio: 2, Recent: 2}),
		"audio from 203.0.113.9 was dropped":                   with(Trunk{WithoutAudio: 1, Recent: 2, RefusedAudioFrom: stranger}),
		"warn the last call of trunk pbx was refused: no key":  with(Trunk{Incompatibility: "no key"}),
		"warn the last call of trunk pbx offered no DTMF":      with(Trunk{LacksKeys: true}),
		"warn 3 calls of trunk pbx found no free port":         with(Trunk{Busy: 3}),
	} {
		if got := fmt.Sprint(checkTelephone(time.Time{}, Facts{Telephone: phone})); !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
	if off := checkTelephone(time.Time{}, Facts{}); off != nil {
		t.Errorf("without a trunk: %v", off)
	}
	if healthy := checkTelephone(time.Time{}, Facts{Telephone: with(Trunk{Registration: "registered", Answered: 5, Recent: 5})}); len(healthy) != 1 || healthy[0].Status != OK {
		t.Errorf("a healthy trunk: %v", healthy)
	}
}
