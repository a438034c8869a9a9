package doctor

import (
	"fmt"
	"net/netip"
	"time"
)

// Telephone is the state of dial-in at the node. It is the zero value at a node that is not meant to answer calls.
type Telephone struct {
	Err        string // why the SIP ports are not open
	MediaPorts string
	MaxCalls   int
	HasNumbers bool
	Trunks     []Trunk
	// Unlisted is the last source of SIP that no trunk has.
	Unlisted netip.Addr
}

// Trunk is the state of a SIP trunk at the node.
type Trunk struct {
	Name string
	// Registration is "", standby, registering, registered or failed.
	Registration, RegistrationErr string
	IsRefused                     bool // the registrar answers, and refuses the account

	Calls          int
	Answered, Busy uint64
	// Incompatibility is why the latest call was refused.
	Incompatibility string
	// WithoutAudio counts among the latest calls, of which there are at most Recent.
	WithoutAudio, Recent int
	RefusedAudioFrom     netip.Addr
	LacksKeys            bool // in the latest call
}

func checkTelephone(_ time.Time, f Facts) (all []Check) {
	phone := f.Telephone
	if phone.Err != "" {
		return []Check{{
			Status: Fail, Text: "this node answers no calls: " + phone.Err,
			Remedy: "free the port or set --sip and --sip-tls to others, and restart the node; --sip off leaves calls to other nodes",
		}}
	}
	var answered uint64
	for _, t := range phone.Trunks {
		all, answered = append(append(all, t.state()), t.problems(phone)...), answered+t.Answered
	}
	if len(all) > 0 && answered == 0 && phone.Unlisted.IsValid() {
		all = append(all, Check{Status: OK, Text: fmt.Sprintf("SIP from %s was dropped, because no trunk has that address in its networks", phone.Unlisted)})
	}
	if len(all) > 0 && !phone.HasNumbers {
		all = append(all, Check{Status: Warn, Text: "nobody is shown a number or a PIN", Remedy: "add numbers to the section telephone"})
	}
	return all
}

func (t Trunk) state() Check {
	state := map[string]string{
		"": "is known by its addresses", "standby": "is left to another node to register", "registering": "is being registered", "registered": "is registered",
	}[t.Registration]
	switch failed := fmt.Sprintf("trunk %s is not registered: %s", t.Name, t.RegistrationErr); {
	case t.IsRefused:
		return Check{Status: Fail, Text: failed, Remedy: "check account, auth-user and password-file; the node tries again every five minutes, and when they change"}
	case t.RegistrationErr != "":
		return Check{Status: Fail, Text: failed, Remedy: "check the trunk's server, transport and ca-file, and that the firewall lets this node reach the server"}
	}
	return Check{Status: OK, Text: fmt.Sprintf("trunk %s %s; calls at this node: %d now, %d since its start", t.Name, state, t.Calls, t.Answered)}
}

func (t Trunk) problems(phone Telephone) (all []Check) {
	if t.WithoutAudio > 0 {
		c := Check{
			Status: Warn, Text: fmt.Sprintf("no audio arrived in %d of the last %d calls of trunk %s", t.WithoutAudio, t.Recent, t.Name),
			Remedy: fmt.Sprintf("open or forward UDP ports %s, set --advertise behind NAT, and turn off the router's SIP ALG", phone.MediaPorts),
		}
		if t.RefusedAudioFrom.IsValid() {
			c.Remedy = fmt.Sprintf("audio from %s was dropped; if that is the provider's, add it to the trunk's networks; otherwise %s", t.RefusedAudioFrom, c.Remedy)
		}
		if t.WithoutAudio == t.Recent {
			c.Status = Fail
		}
		all = append(all, c)
	}
	if t.Incompatibility != "" {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("the last call of trunk %s was refused: %s", t.Name, t.Incompatibility),
			Remedy: "at the provider, allow PCMA, PCMU or G.722, turn on SRTP with SDES if the trunk has require-srtp, and require no extension",
		})
	}
	if t.LacksKeys {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("the last call of trunk %s offered no DTMF events and sent no key by INFO, so callers may be unable to enter a PIN", t.Name),
			Remedy: "at the provider, set DTMF to RFC 4733 (also called RFC 2833) or SIP INFO, not in-band",
		})
	}
	if t.Busy > 0 {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("%d calls of trunk %s found no free port; %s has room for %d calls", t.Busy, t.Name, phone.MediaPorts, phone.MaxCalls),
			Remedy: "widen --sip-media and the firewall's rule, or spread the calls over more nodes",
		})
	}
	return all
}
