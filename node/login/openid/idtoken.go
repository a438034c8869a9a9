package openid

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// exchangeCode exchanges an authorization code for tokens, verifies the ID token, and returns the user.
func (p *Provider) exchangeCode(ctx context.Context, metadata *oidc.Provider, flow *flowState, code string) (*rights.Person, error) {
	ctx = oidc.ClientContext(ctx, p.client)
	client, err := p.oauthConfig(metadata, flow.Callback)
	if err != nil {
		return nil, rights.ProviderSettings.Wrap(err)
	}
	tokens, err := client.Exchange(ctx, code, oauth2.VerifierOption(flow.Verifier))
	if err != nil {
		return nil, classifyExchange(err)
	}
	token, err := p.verifyIDToken(ctx, metadata, tokens, flow.Nonce)
	if err != nil {
		return nil, err
	}
	claims, err := decodeClaims(token)
	if err != nil {
		return nil, err
	}
	if p.needsUserinfo(claims) && metadata.UserInfoEndpoint() != "" {
		more, err := userinfo(ctx, metadata, tokens, token.Subject)
		if err != nil {
			p.log.Warn("cannot fetch userinfo; using only the ID token's claims", "error", redact(err))
		} else {
			maps.Copy(more, claims)
			claims = more
		}
	}
	matched, unmet, ok := p.settings.Required.Match(claims)
	if !ok {
		return nil, rights.RequiredClaim.Wrap(fmt.Errorf("the claim %q is missing, or its value is not accepted", unmet))
	}
	if name := p.settings.GroupsClaim; name != "" && claims.Find(name) == nil {
		p.OnMissingGroups(explainMissingGroups(name, claims))
	}
	person := p.person(token.Subject, claims)
	person.Matched = matched
	return person, nil
}

// classifyExchange attaches a reason to an error of the token endpoint.
func classifyExchange(err error) error {
	var refused *oauth2.RetrieveError
	switch {
	case errors.As(err, new(*url.Error)):
		return rights.ProviderUnavailable.Wrap(err)
	case errors.As(err, &refused) && (refused.ErrorCode == "invalid_client" || refused.ErrorCode == "unauthorized_client"): // RFC 6749 5.2
		return rights.ProviderSettings.Wrap(errors.New(redact(err) + "; want the client-id and the secret that the provider has given"))
	}
	return err
}

// verifyIDToken verifies and returns the ID token of a token response.
func (p *Provider) verifyIDToken(ctx context.Context, metadata *oidc.Provider, tokens *oauth2.Token, nonce string) (*oidc.IDToken, error) {
	text, ok := tokens.Extra("id_token").(string)
	if !ok {
		return nil, errors.New("the provider's response has no id_token")
	}
	token, err := metadata.Verifier(&oidc.Config{ClientID: p.settings.ClientID}).Verify(ctx, text)
	switch {
	case err != nil && signedWithSecret(text):
		return nil, rights.ProviderSettings.Wrap(errors.New("the provider signs ID tokens with the client secret (HS256); want a key pair: in Authentik, select a Signing Key for the provider"))
	case err != nil:
		return nil, err
	case token.Nonce != nonce:
		return nil, errors.New("the provider's token is for another login (nonce)")
	case strings.TrimSpace(token.Subject) == "":
		return nil, errors.New("the provider's token has no subject (sub)")
	}
	return token, nil
}

func signedWithSecret(idToken string) bool {
	parsed, err := token.Parse(idToken)
	return err == nil && strings.HasPrefix(parsed.Algorithm, "HS")
}

func (p *Provider) needsUserinfo(claims rights.Claims) bool {
	for name := range p.settings.Required {
		if claims.Find(name) == nil {
			return true
		}
	}
	return claims["name"] == nil || claims.Find(p.settings.GroupsClaim) == nil
}

func userinfo(ctx context.Context, metadata *oidc.Provider, tokens *oauth2.Token, subject string) (rights.Claims, error) {
	info, err := metadata.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		return nil, err
	}
	if info.Subject != subject { // OpenID Connect Core 5.3.2
		return nil, errors.New("userinfo has a different subject than the ID token")
	}
	return decodeClaims(info)
}

// decodeClaims keeps numbers as text, because a float would round a long ID.
func decodeClaims(source interface{ Claims(any) error }) (rights.Claims, error) {
	var raw json.RawMessage
	if err := source.Claims(&raw); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	var claims rights.Claims
	err := decoder.Decode(&claims)
	return claims, err
}

func explainMissingGroups(name string, claims rights.Claims) string {
	if claims.Find("_claim_names."+name) != nil || name == "groups" && claims["hasgroups"] != nil {
		return "the user is in more groups than Entra puts into a token (200); assign app roles and set groups-claim: roles, or have Entra send only the groups assigned to the application"
	}
	missing := fmt.Sprintf("neither the ID token nor userinfo has the claim %q", name)
	if strings.HasPrefix(name, "realm_access.") || strings.HasPrefix(name, "resource_access.") {
		return missing + "; in Keycloak turn on Add to ID token in the mapper of the client scope roles"
	}
	return missing + "; unless the user is in no group, check groups-claim, scopes and what the provider sends"
}

func (p *Provider) person(subject string, claims rights.Claims) *rights.Person {
	text := func(name string) string { s, _ := claims[name].(string); return strings.TrimSpace(s) }
	fullName := strings.TrimSpace(text("given_name") + " " + text("family_name"))
	person := &rights.Person{
		Method: "openid", ID: p.settings.Path + ":" + subject, Email: text("email"), EmailVerified: claims["email_verified"] == true,
		// AD FS has only upn and unique_name (MS-OIDCE 2.2.3.1).
		Name: cmp.Or(text("name"), text("preferred_username"), fullName, text("email"), text("upn"), text("unique_name")),
	}
	if p.settings.GroupsClaim == "" {
		return person
	}
	for _, group := range claims.Values(p.settings.GroupsClaim) {
		person.Groups = append(person.Groups, rights.Group(strings.TrimPrefix(group, "/")))
	}
	return person
}
