package acme

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/mholt/acmez/v3/acme"
)

// maxResponse bounds a response that is rewritten; an authorization takes about a kilobyte.
const maxResponse = 1 << 20

// challengeFilter is the HTTP transport of an order with names inside and outside the delegated zone. The library picks
// a solver regardless of the name, and CAs rate-limit failed challenges. So the filter removes from each authorization
// the challenges that the nodes cannot answer: the domain must use dns-01, and no other name may.
type challengeFilter struct {
	next   http.RoundTripper
	domain string
}

func (a challengeFilter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := a.next.RoundTrip(r)
	if err != nil || r.Method != http.MethodPost || response.StatusCode != http.StatusOK {
		return response, err
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	var authorization acme.Authorization
	if json.Unmarshal(body, &authorization) == nil && authorization.Status == acme.StatusPending && len(authorization.Challenges) > 0 {
		authorization.Challenges = slices.DeleteFunc(authorization.Challenges, func(c acme.Challenge) bool {
			return (c.Type == acme.ChallengeTypeDNS01) != (authorization.Identifier.Value == a.domain)
		})
		if body, err = json.Marshal(authorization); err != nil {
			return nil, err
		}
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	response.ContentLength = int64(len(body))
	return response, nil
}
