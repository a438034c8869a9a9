package ldapauth

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// Health is the result of [Client.Probe].
type Health struct {
	Passed       []string  // the steps that worked
	Expires      time.Time // of the server's certificate; zero without TLS
	Err          error     // of the step that did not
	Remedy       string    // for Err; "": the directory has none of its own
	Inconclusive bool      // users may be able to log in despite Err
}

// Probe does at one server what a log-in does, as far as that is possible without a user.
func (d *Client) Probe(ctx context.Context, server string) Health {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var h Health
	h.Err = d.probe(ctx, server, &h)
	if f := (*failure)(nil); errors.As(h.Err, &f) {
		h.Err, h.Remedy = fmt.Errorf("%s: %w", f.step, f.err), f.remedy
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= 0 { // go-ldap has no error type for a timeout
			h.Err, h.Remedy = fmt.Errorf("%s: %w", f.step, os.ErrDeadlineExceeded), ""
		}
	}
	return h
}

func (d *Client) probe(ctx context.Context, server string, h *Health) error {
	conn, err := d.connect(ctx, server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	h.Passed = append(h.Passed, "connect")
	if state, ok := conn.TLSConnectionState(); ok {
		h.Passed, h.Expires = append(h.Passed, "TLS"), state.PeerCertificates[0].NotAfter
	}
	s := session{d, conn}
	if d.direct() {
		return s.probeNamingContexts(h)
	}
	if err := s.bindService(); err != nil {
		return err
	}
	if d.settings.Bind != "" {
		h.Passed = append(h.Passed, "bind")
	}
	for _, base := range []struct{ key, dn string }{{"base", d.settings.Base}, {"group-base", d.settings.GroupBase}} {
		if _, _, err := s.search(base.dn, ldap.ScopeBaseObject, anyEntry, 1, "objectClass"); ldap.IsErrorAnyOf(err, missingBase...) {
			return misled(base.key, fmt.Errorf("%s does not exist or may not be read", base.dn), "correct "+base.key+", or let the account in bind read it")
		} else if err != nil {
			return err
		}
		h.Passed = append(h.Passed, base.key)
	}
	// Not every attribute can be searched with a wildcard, so finding nobody proves nothing.
	users, _, err := s.search(d.settings.Base, ldap.ScopeWholeSubtree, strings.ReplaceAll(d.settings.Filter, "{name}", "*"), 1, "objectClass")
	if len(users) == 0 {
		h.Inconclusive = true
		return misled("filter", errors.Join(errors.New("it finds no user below base with * as the name"), err),
			"check filter, base and the right to search them; `atoll login test NAME` tries a real user")
	}
	h.Passed = append(h.Passed, "filter")
	return nil
}

// probeNamingContexts compares base with what the server holds, which is all that it shows without a bind.
func (s session) probeNamingContexts(h *Health) error {
	contexts, err := s.rootDSE("namingContexts")
	contexts = slices.DeleteFunc(contexts, func(dn string) bool { return dn == "" })
	if len(contexts) == 0 {
		return err
	}
	if !slices.ContainsFunc(contexts, func(dn string) bool { return within(dn, s.settings.Base) || within(s.settings.Base, dn) }) {
		return misled("base", fmt.Errorf("the server does not hold %s", s.settings.Base), "set base to "+contexts[0]+" or an entry below it")
	}
	h.Passed = append(h.Passed, "naming context")
	return nil
}
