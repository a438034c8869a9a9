package openid

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/login/keys"
)

// The steps at which [Provider.Probe] fails.
var (
	ErrSecret    = errors.New("client secret")
	ErrDiscovery = errors.New("discovery")
	ErrKeys      = errors.New("keys")
)

// Probe fetches the provider's metadata and JWKS, bypassing the cache, and returns the number of signing keys.
func (p *Provider) Probe(ctx context.Context) (int, error) {
	if _, err := p.secret(); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrSecret, err)
	}
	found, err := p.fetchMetadata()
	var metadata struct {
		KeysURL    string   `json:"jwks_uri"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if err == nil {
		err = found.Claims(&metadata)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrDiscovery, err)
	}
	asymmetric := func(algorithm string) bool { return algorithm != "none" && !strings.HasPrefix(algorithm, "HS") }
	if len(metadata.Algorithms) > 0 && !slices.ContainsFunc(metadata.Algorithms, asymmetric) {
		return 0, fmt.Errorf("%w: the provider signs ID tokens only with %s", ErrKeys, strings.Join(metadata.Algorithms, ", "))
	}
	count, err := p.countKeys(ctx, metadata.KeysURL)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrKeys, err)
	}
	return count, nil
}

func (p *Provider) countKeys(ctx context.Context, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("%s answers %s", url, response.Status)
	}
	set, err := io.ReadAll(response.Body) // the client bounds it
	if err != nil {
		return 0, err
	}
	return keys.Count(set)
}
