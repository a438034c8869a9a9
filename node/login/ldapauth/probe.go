package ldapauth

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// Health is the result of [Client.Probe].
type Health struct {
	Passed       []string  // the steps that succeeded
	Expires      time.Time // of the server's certificate; zero without TLS
	Err          error     // of the step that failed
	Remedy       string    // for Err; "" if there is no LDAP-specific remedy
	Inconclusive bool      // users may be able to log in despite Err
}

// Probe runs the steps of a login against one server, as far as that is possible without a user.
func (c *Client) Probe(ctx context.Context, server string) Health {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	var h Health
	h.Err = c.probe(ctx, server, &h)
	if f := (*failure)(nil); errors.As(h.Err, &f) {
		h.Err = fmt.Errorf("%s: %w", f.step, f.err)
		h.Remedy = f.remedy
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= 0 { // go-ldap has no error type for a timeout
			h.Err = fmt.Errorf("%s: %w", f.step, os.ErrDeadlineExceeded)
			h.Remedy = ""
		}
	}
	return h
}

func (c *Client) probe(ctx context.Context, server string, h *Health) error {
	conn, err := c.connect(ctx, server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	h.Passed = append(h.Passed, "connect")
	if state, ok := conn.TLSConnectionState(); ok {
		h.Passed = append(h.Passed, "TLS")
		h.Expires = state.PeerCertificates[0].NotAfter
	}
	s := session{c, conn, server}
	if c.bindsAsUser() {
		return s.probeNamingContexts(h)
	}
	if err := s.bindService(); err != nil {
		return err
	}
	if c.settings.Bind != "" {
		h.Passed = append(h.Passed, "bind")
	}
	for _, base := range []struct{ key, dn string }{{"base", c.settings.Base}, {"group-base", c.settings.GroupBase}} {
		if _, _, err := s.search(base.dn, ldap.ScopeBaseObject, anyEntry, 1, "objectClass"); ldap.IsErrorAnyOf(err, missingBase...) {
			return configFailure(base.key, fmt.Errorf("%s does not exist or may not be read", base.dn), "correct "+base.key+", or let the account in bind read it")
		} else if err != nil {
			return err
		}
		h.Passed = append(h.Passed, base.key)
	}
	// Not every attribute supports wildcard searches, so an empty result is inconclusive.
	users, _, err := s.search(c.settings.Base, ldap.ScopeWholeSubtree, c.anyName(), 1, "objectClass")
	if len(users) == 0 {
		h.Inconclusive = true
		return configFailure("filter", errors.Join(errors.New("it finds no user below base with * as the name"), err),
			"check filter, base and the right to search them; `atoll login test NAME` tries a real user")
	}
	h.Passed = append(h.Passed, "filter")
	return nil
}

// probeNamingContexts compares base with the server's naming contexts, which are all that it reveals without a bind.
func (s session) probeNamingContexts(h *Health) error {
	contexts, err := s.rootDSE("namingContexts")
	contexts = slices.DeleteFunc(contexts, func(dn string) bool { return dn == "" })
	if len(contexts) == 0 {
		return err
	}
	if !slices.ContainsFunc(contexts, func(dn string) bool { return inSubtree(dn, s.settings.Base) || inSubtree(s.settings.Base, dn) }) {
		return configFailure("base", fmt.Errorf("the server does not hold %s", s.settings.Base), "set base to "+contexts[0]+" or an entry below it")
	}
	h.Passed = append(h.Passed, "naming context")
	return nil
}
