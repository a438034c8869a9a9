package token

import (
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/login/rights"
)

// passIssuer is the issuer of passes. An application may have the same name; its tokens lack the claim person.
const passIssuer = "atoll"

// Sessions are written and read by every node of a cluster: they prove that somebody has logged in at one of them.
type Sessions struct {
	Key    []byte // of the cluster
	Domain string
}

func (p Sessions) issuer() *Issuer {
	return &Issuer{Names: []string{passIssuer}, Audiences: []string{p.Domain}, RoomOptional: true}
}

// Issue returns a pass that counts until some time. It is a token, so that Jitsi's clients can read the name in it.
func (p Sessions) Issue(person *rights.Person, now, until time.Time) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: p.Key}, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("write pass: %w", err)
	}
	_, name := person.Public() // Jitsi's clients take it as the display name
	user := map[string]string{"id": person.ID, "name": name, "email": person.Email, "avatar": person.Avatar}
	for key, value := range user {
		if value == "" { // Jitsi's clients show what is there
			delete(user, key)
		}
	}
	return jwt.Signed(signer).Claims(map[string]any{
		"iss": passIssuer, "aud": p.Domain, "sub": "*", "room": "*", "iat": now.Unix(), "exp": until.Unix(),
		"context": map[string]any{"user": user}, "person": person,
	}).Serialize()
}

// Verify returns who a pass is for. ok is false for a token that is none.
func (p Sessions) Verify(t *Token, now time.Time) (person *rights.Person, ok bool, err error) {
	if !t.isPass {
		return nil, false, nil
	}
	c, err := t.verify(p.Key)
	if t.Algorithm != string(jose.HS256) || err != nil || c.Person == nil {
		return nil, true, refuse(rights.SessionInvalid, "this log-in is of another cluster; log in again")
	}
	if _, err := c.check(now, p.issuer()); err != nil {
		return c.Person, true, err
	}
	return c.Person, true, nil
}
