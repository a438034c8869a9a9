package token

import (
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// sessionIssuer is the iss claim of session tokens. An application may use the same name, but its tokens lack the claim
// person.
const sessionIssuer = "atoll"

// FromFuture refuses a session that a clock has dated which was ahead.
const FromFuture Refusal = "this login is dated in the future; log in again"

// Sessions issues and verifies session tokens, which prove to every node of a cluster that a user has logged in at one
// of them.
type Sessions struct {
	Keys   identity.Keys // shared by the cluster
	Domain string
}

func (p Sessions) issuer() *Issuer {
	return &Issuer{Names: []string{sessionIssuer}, Audiences: []string{p.Domain}, RoomOptional: true}
}

// Issue returns a session token that expires at until. It is a JWT, so that Jitsi's clients can read the user's name
// from it.
func (p Sessions) Issue(person *rights.Person, now, until time.Time) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: p.Keys()[0]}, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("issue session token: %w", err)
	}
	_, name := person.Public() // Jitsi's clients use it as the display name
	user := map[string]string{"id": person.ID, "name": name, "email": person.Email, "avatar": person.Avatar}
	for key, value := range user {
		if value == "" { // Jitsi's clients display every key that is present
			delete(user, key)
		}
	}
	claim := *person
	claim.Proof = rights.Proof{}
	return jwt.Signed(signer).Claims(map[string]any{
		"iss": sessionIssuer, "aud": p.Domain, "sub": "*", "room": "*", "iat": now.Unix(), "exp": until.Unix(),
		"context": map[string]any{"user": user}, "person": claim,
	}).Serialize()
}

// Verify returns the user of a session token. ok is false if t is not a session token.
func (p Sessions) Verify(t *Token, now time.Time) (person *rights.Person, ok bool, err error) {
	if !t.isSession {
		return nil, false, nil
	}
	keys := p.Keys()
	c, err := t.verifySignature(keys[0])
	for err != nil && len(keys) > 1 {
		keys = keys[1:]
		c, err = t.verifySignature(keys[0])
	}
	if t.Algorithm != string(jose.HS256) || err != nil || c.Person == nil {
		return nil, true, refuse(rights.SessionInvalid, "this login is from another cluster; log in again")
	}
	c.Person.Proof = rights.Proof{Signer: digest(Secret(keys[0]))}
	if c.IssuedAt.Time().After(now.Add(leeway)) {
		return c.Person, true, FromFuture
	}
	if _, err := c.validate(now, p.issuer()); err != nil {
		return c.Person, true, err
	}
	return c.Person, true, nil
}
