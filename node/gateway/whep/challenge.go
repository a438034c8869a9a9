package whep

import (
	"context"
	"net/http"
	"strings"

	"github.com/atoll-mesh/atoll/node/gateway/rtc"
)

// WithScopes adds scope="login" (RFC 6750 3) to an endpoint's challenge if a viewer lacks a login and not the key. The
// watch page asks for one or the other.
func WithScopes(endpoint http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := &challenge{ResponseWriter: w}
		endpoint.ServeHTTP(c, r.WithContext(context.WithValue(r.Context(), challengeKey{}, c)))
	})
}

type challengeKey struct{}

type challenge struct {
	http.ResponseWriter
	needsLogin bool
}

func (c *challenge) WriteHeader(status int) {
	if c.needsLogin {
		value := `Bearer scope="login"`
		if _, parameters, ok := strings.Cut(c.Header().Get("WWW-Authenticate"), " "); ok {
			value += ", " + parameters
		}
		c.Header().Set("WWW-Authenticate", value)
	}
	c.ResponseWriter.WriteHeader(status)
}

func (c *challenge) Unwrap() http.ResponseWriter { return c.ResponseWriter }

func askForLogin(ctx context.Context, reason string) error {
	if c, ok := ctx.Value(challengeKey{}).(*challenge); ok {
		c.needsLogin = true
	}
	return rtc.Refuse(http.StatusUnauthorized, reason)
}
