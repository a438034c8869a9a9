package chaos

import (
	"bytes"
	"regexp"
	"sync"
)

// confidential is in every chat message of a member.
const confidential = "confidential"

// credential matches a stream key, a viewer key, and the token of a recording's link.
var credential = regexp.MustCompile(`(streamKey|viewerKey|token)(?:"|&quot;|&#34;):(?:"|&quot;|&#34;)([^"&]+)`)

// oracle checks every delivery to a client against that client's right to it. It recognises the meeting's content by
// value, whatever message carries it: rosters, sources and RTP payloads all name their endpoint.
type oracle struct {
	lock lock
	host *client

	mu         sync.Mutex
	secrets    map[string]string // what each value is
	reported   map[[2]string]bool
	recognised map[string]bool
}

func newOracle(l lock) *oracle {
	return &oracle{
		lock: l, secrets: map[string]string{confidential: "chat", ">" + password + "<": "password"},
		reported: map[[2]string]bool{}, recognised: map[string]bool{},
	}
}

func (o *oracle) register(s *session) {
	if o == nil || s.c.stranger {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.secrets[s.endpoint] = "endpoint"
}

// audit checks one delivery. A stranger has a right to nothing of a locked meeting, and only a moderator has one to keys
// and links.
func (s *session) audit(carrier string, delivery []byte) {
	o := s.c.w.access
	if o == nil {
		return
	}
	if bytes.Contains(delivery, []byte("<not-authorized")) || bytes.Contains(delivery, []byte("<registration-required")) {
		s.c.mu.Lock()
		s.c.refused = true
		s.c.mu.Unlock()
	}
	moderator := s.isModerator()
	o.mu.Lock()
	defer o.mu.Unlock()
	if !s.c.stranger && (bytes.Contains(delivery, []byte("Key")) || bytes.Contains(delivery, []byte("token"))) { // the expression is slow
		for _, m := range credential.FindAllSubmatch(delivery, -1) {
			o.secrets[string(m[2])] = string(m[1])
		}
	}
	for value, what := range o.secrets {
		if !bytes.Contains(delivery, []byte(value)) {
			continue
		}
		entitled := !s.c.stranger && moderator
		if what == "endpoint" || what == "chat" || what == "password" {
			entitled = !s.c.stranger || o.lock == unlocked
		}
		kind := what + " by " + carrier
		if key := [2]string{s.c.name, kind}; !entitled && !o.reported[key] {
			o.reported[key] = true
			s.c.w.errorf("%s gets the meeting's %s: %.300q", s.c.name, kind, delivery)
		}
		o.recognised[kind] = true
	}
}

// checkOracle fails if the oracle is blind to a kind of content, as it would be after a change of format.
func (w *world) checkOracle() {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	for _, kind := range []string{
		"endpoint by stanza", "endpoint by bridge message", "endpoint by media", "chat by stanza",
		"streamKey by stanza", "viewerKey by stanza", "token by stanza",
	} {
		if !w.access.recognised[kind] {
			w.errorf("the oracle has seen no %s", kind)
		}
	}
}
