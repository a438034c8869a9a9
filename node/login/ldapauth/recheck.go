package ldapauth

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	maxOutstanding = 10 // searches on one connection
	maxNamesakes   = 5
)

// User is somebody whom the directory has accepted earlier. For DN, see [rights.Entry].
type User struct{ ID, DN string }

// Finding is what has become of a user. The zero value says that the directory cannot tell.
type Finding struct {
	Person *rights.Person
	IsGone bool // deleted, disabled, or excluded by the settings
}

// CanSearch reports whether the node can search without a user's password.
func (c *Client) CanSearch() bool { return !c.bindsAsUser() }

// asService runs work on a connection of the service account.
func (c *Client) asService(ctx context.Context, work func(session) error) error {
	return c.withSession(ctx, func(s session) error {
		if err := s.bindService(); err != nil {
			return err
		}
		return work(s)
	})
}

// Recheck returns the findings for as many of the first users as the time for one login allows. The error says why
// findings are missing or empty.
func (c *Client) Recheck(ctx context.Context, users []User) (findings []Finding, err error) {
	var skipped error
	err = c.asService(ctx, func(s session) error {
		for wave := range slices.Chunk(users[len(findings):], maxOutstanding) {
			found, errs := make([]Finding, len(wave)), make([]error, len(wave))
			var searches sync.WaitGroup
			for i, user := range wave {
				searches.Go(func() { found[i], errs[i] = s.recheck(user) })
			}
			searches.Wait()
			// One user must not hold up the others, not even one whose search takes all the time that there is.
			hadAllTime := len(findings) == 0 && slices.Contains(errs, nil)
			if slices.ContainsFunc(errs, isOutage) && !hadAllTime {
				return cmp.Or(errs...)
			}
			skipped = cmp.Or(skipped, cmp.Or(errs...))
			findings = append(findings, found...)
		}
		return nil
	})
	return findings, cmp.Or(err, skipped)
}

func isOutage(err error) bool { return errors.As(err, new(*failure)) && !unsupported(err) }

var hashedDN = regexp.MustCompile(`^[0-9a-f]{24}$`)

func (s session) recheck(user User) (Finding, error) {
	entry, err := s.entryOf(user)
	switch {
	case err != nil, entry == nil && user.DN == "" && hashedDN.MatchString(user.ID):
		return Finding{}, err
	case entry == nil, isDisabled(entry, time.Now()):
		return Finding{IsGone: true}, nil
	}
	p, err := s.person(entry, cmp.Or(rdnValue(entry.DN, "cn"), user.ID))
	return Finding{Person: p}, err
}

// anyName returns the filter for all users, whatever they type as their name.
func (c *Client) anyName() string { return strings.ReplaceAll(c.settings.Filter, "{name}", "*") }

// entryOf returns a user's entry if it still matches the settings, or nil. The ID need not be what the user types.
func (s session) entryOf(user User) (*ldap.Entry, error) {
	if user.DN != "" {
		entry, err := s.read(user.DN, s.anyName())
		if !inSubtree(s.settings.Base, user.DN) || ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject) {
			return nil, nil
		}
		return entry, err
	}
	byID := expandFilter("(uid={name})", user.ID) + expandFilter("(sAMAccountName={name})", parseLogon(user.ID).user)
	isOther := func(e *ldap.Entry) bool { return !strings.EqualFold(s.idOf(e), user.ID) }
	for _, filter := range []string{expandFilter(s.settings.Filter, user.ID), "(&(|" + byID + ")" + s.anyName() + ")"} {
		entries, truncated, err := s.findAll(filter, maxSameNameEntries)
		entry, err := unique(slices.DeleteFunc(entries, isOther), truncated, err)
		if entry != nil || err != nil {
			return entry, err
		}
	}
	return nil, nil
}

// Search returns the users who can log in and have a name or an address.
func (c *Client) Search(ctx context.Context, handle string) (users []*rights.Person, err error) {
	named := "(|(uid={name})(sAMAccountName={name})(" + c.settings.Mail + "={name}))"
	filter := expandFilter("(|"+c.settings.Filter+"(&"+named+c.anyName()+"))", handle)
	err = c.asService(ctx, func(s session) error {
		users = nil
		entries, _, err := s.findAll(filter, maxNamesakes)
		for _, entry := range entries {
			if isDisabled(entry, time.Now()) {
				continue
			}
			p, err := s.person(entry, handle)
			if err != nil {
				return err
			}
			users = append(users, p)
		}
		return err
	})
	return users, err
}

var stateAttributes = []string{
	"userAccountControl", "accountExpires", // Active Directory
	"nsAccountLock",                      // 389 Directory Server
	"pwdAccountLockedTime", "pwdEndTime", // OpenLDAP's ppolicy
}

// isDisabled ignores a lockout after wrong passwords, which anybody can cause.
func isDisabled(entry *ldap.Entry, now time.Time) bool {
	const (
		accountDisable  = 0x2             // MS-ADTS 2.2.16
		lockedForGood   = "000001010000Z" // draft-behera-ldap-password-policy
		ticksPerSecond  = 10_000_000
		secondsFrom1601 = 11_644_473_600
	)
	value := entry.GetEqualFoldAttributeValue
	control, _ := strconv.ParseInt(value("userAccountControl"), 10, 64)
	expires, _ := strconv.ParseInt(value("accountExpires"), 10, 64)
	end, err := time.Parse("20060102150405Z0700", value("pwdEndTime"))
	hasExpired := expires > 0 && expires/ticksPerSecond-secondsFrom1601 < now.Unix() || err == nil && end.Before(now)
	isLocked := strings.EqualFold(value("nsAccountLock"), "true") || value("pwdAccountLockedTime") == lockedForGood
	return control&accountDisable != 0 || hasExpired || isLocked
}
