package login

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/netip"
	"strings"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Trail is the node's audit trail. Record may wait for the disk, except for a refusal.
type Trail interface {
	Record(...audit.Entry)
}

type noTrail struct{}

func (noTrail) Record(...audit.Entry) {}

// SetTrail must precede all other calls.
func (s *Service) SetTrail(t Trail) { s.trail = t }

func addressOf(from netip.Prefix) string {
	switch {
	case !from.IsValid():
		return ""
	case from.IsSingleIP():
		return from.Addr().String()
	}
	return from.String()
}

func (s *Service) recordLogin(p *rights.Person, address, once string) {
	actor := audit.Person(p)
	actor.Address = address
	if p.ID == "" {
		actor.DisplayName = p.Name
	}
	s.trail.Record(audit.Entry{Actor: actor, Action: audit.Login, Once: once})
}

// recordToken records a login by an issuer's JWT, once per token and network, because the token comes with every
// request. It skips a session token, whose login is recorded already.
func (s *Service) recordToken(p *rights.Person, token, address string) {
	if !hasSession(p) {
		s.recordLogin(p, address, token+" "+subscriberNetwork(address))
	}
}

// subscriberNetwork returns a client's network in the form that XMPP streams use, so that the HTTP requests of a page
// and its stream count as one login.
func subscriberNetwork(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return address
	}
	if ip.IsLoopback() {
		return ""
	}
	return addressOf(ratelimit.Subscriber(ip))
}

// attempt holds the client address and the user name of a login attempt. Either may be empty.
type attempt struct{ address, name string }

func attemptOf(ctx context.Context) attempt { return attempt{address: audit.ActorOf(ctx).Address} }

// refuse counts, logs and records a refused login.
func (s *Service) refuse(by attempt, method string, reason rights.Reason, detail string) {
	s.refusals.add(method, reason, detail)
	e := audit.Entry{Actor: audit.Party{Kind: audit.Guest, Method: method, Address: by.address}, Action: audit.Login, Outcome: audit.Refused, Detail: string(reason)}
	if by.name != "" {
		e.Target = audit.Party{Kind: audit.Name, ID: by.name}
	}
	s.trail.Record(e)
}

// A tag is a user's identity, encrypted with AES-GCM under a cluster key. It travels in the user's presence,
// so that a room's sequencer can name and judge the occupants of all nodes. Other occupants see it, so it
// differs between rooms and is padded. The nonce is synthetic, a MAC of the plaintext: equal rights need equal tags.
const (
	nonceBytes  = 12
	tagBlock    = 64
	maxTagBytes = 8 * tagBlock
)

func macOf(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

func tagCipher(key []byte) cipher.AEAD {
	block, _ := aes.NewCipher(macOf(key, "cipher")) // cannot fail with this size
	aead, _ := cipher.NewGCM(block)
	return aead
}

func (s *Service) tagOf(p *rights.Person, room string) string {
	if p == nil {
		return ""
	}
	text := p.Method + " " + p.Key()
	text = text[:min(len(text), maxTagBytes)]
	text += strings.Repeat("\x00", (tagBlock-len(text)%tagBlock)%tagBlock)
	key := s.tagKeys()[0]
	nonce := macOf(key, "nonce "+room+"\x00"+text)[:nonceBytes:nonceBytes]
	return base64.RawURLEncoding.EncodeToString(tagCipher(key).Seal(nonce, nonce, []byte(text), []byte(room)))
}

// ReadTag returns the user of a [muc.Rights].Tag in a room, without an ID if it cannot be read.
func (s *Service) ReadTag(tag, room string) audit.Party {
	sealed, _ := base64.RawURLEncoding.DecodeString(tag) // a malformed tag fails authentication
	if len(sealed) < nonceBytes {
		return audit.Party{Kind: audit.User}
	}
	for _, key := range s.tagKeys() {
		if text, err := tagCipher(key).Open(nil, sealed[:nonceBytes], sealed[nonceBytes:], []byte(room)); err == nil {
			method, id, _ := strings.Cut(strings.TrimRight(string(text), "\x00"), " ")
			return audit.Party{Kind: audit.User, ID: id, Method: method}
		}
	}
	return audit.Party{Kind: audit.User}
}
