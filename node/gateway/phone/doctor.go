package phone

import (
	"fmt"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

// checkTrunks reports whether accounts are registered and calls have audio. It is silent without a trunk.
func checkTrunks(status *sip.Status, hasNumbers bool) (all []doctor.Check) {
	if status == nil {
		return nil
	}
	if status.Error != "" {
		return []doctor.Check{{
			Status: doctor.Fail, Text: "this node answers no calls: " + status.Error,
			Remedy: "free the port or set --sip and --sip-tls to others, and restart the node; --sip off leaves calls to other nodes",
		}}
	}
	var answered uint64
	for _, t := range status.Trunks {
		all = append(all, checkRegistration(t))
		all = append(all, checkCalls(t, status.MediaPorts)...)
		answered += t.Answered
	}
	if len(all) > 0 && answered == 0 && status.LastUnlisted.IsValid() {
		all = append(all, doctor.Check{Status: doctor.OK, Text: fmt.Sprintf("SIP from %s was dropped, because no trunk has that address in its networks", status.LastUnlisted)})
	}
	if len(all) > 0 && !hasNumbers {
		all = append(all, doctor.Check{Status: doctor.Warn, Text: "nobody is shown a number or a PIN", Remedy: "add numbers to the section telephone"})
	}
	return all
}

func checkRegistration(t sip.TrunkStatus) doctor.Check {
	state := map[sip.Registration]string{
		"":              "is known by its addresses",
		sip.Standby:     "is left to another node to register",
		sip.Registering: "is being registered",
		sip.Registered:  "is registered",
	}[t.Registration]
	switch failed := fmt.Sprintf("trunk %s is not registered: %s", t.Name, t.RegistrationError); {
	case t.IsRefused:
		return doctor.Check{Status: doctor.Fail, Text: failed, Remedy: "check account, auth-user and password-file; the node tries again every five minutes, and when they change"}
	case t.RegistrationError != "":
		return doctor.Check{Status: doctor.Fail, Text: failed, Remedy: "check the trunk's server, transport and ca-file, and that the firewall lets this node reach the server"}
	}
	return doctor.Check{Status: doctor.OK, Text: fmt.Sprintf("trunk %s %s; calls at this node: %d now, %d since its start", t.Name, state, t.Calls, t.Answered)}
}

func checkCalls(t sip.TrunkStatus, ports config.PortRange) (all []doctor.Check) {
	if t.RecentWithoutAudio > 0 {
		c := doctor.Check{
			Status: doctor.Warn, Text: fmt.Sprintf("no audio arrived in %d of the last %d calls of trunk %s", t.RecentWithoutAudio, t.Recent, t.Name),
			Remedy: fmt.Sprintf("open or forward UDP ports %s, set --advertise behind NAT, and turn off the router's SIP ALG", ports),
		}
		if t.RefusedAudioFrom.IsValid() {
			c.Remedy = fmt.Sprintf("audio from %s was dropped; if that is the provider's, add it to the trunk's networks; otherwise %s", t.RefusedAudioFrom, c.Remedy)
		}
		if t.RecentWithoutAudio == t.Recent {
			c.Status = doctor.Fail
		}
		all = append(all, c)
	}
	if t.Incompatibility != "" {
		all = append(all, doctor.Check{
			Status: doctor.Warn, Text: fmt.Sprintf("the last call of trunk %s was refused: %s", t.Name, t.Incompatibility),
			Remedy: "at the provider, allow PCMA, PCMU or G.722, turn on SRTP with SDES if the trunk has require-srtp, and require no extension",
		})
	}
	if t.LacksKeys {
		all = append(all, doctor.Check{
			Status: doctor.Warn, Text: fmt.Sprintf("the last call of trunk %s offered no DTMF events and sent no key by INFO, so callers may be unable to enter a PIN", t.Name),
			Remedy: "at the provider, set DTMF to RFC 4733 (also called RFC 2833) or SIP INFO, not in-band",
		})
	}
	if t.Busy > 0 {
		all = append(all, doctor.Check{
			Status: doctor.Warn, Text: fmt.Sprintf("%d calls of trunk %s found no free port; %s has room for %d calls", t.Busy, t.Name, ports, ports.Calls()),
			Remedy: "widen --sip-media and the firewall's rule, or spread the calls over more nodes",
		})
	}
	return all
}
