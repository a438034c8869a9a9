package ldapauth

import (
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// wrongCredentials are the answers to a wrong name or password: some servers tell those without an entry or a password apart.
var wrongCredentials = []uint16{
	ldap.LDAPResultInvalidCredentials, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax, ldap.LDAPResultInappropriateAuthentication,
}

var (
	accountDisabled = &Refusal{"account-disabled", "your account is disabled"}
	accountLocked   = &Refusal{"account-disabled", "your account is locked for now, after too many attempts"}
)

// accountStates maps parts of a server's diagnostic message to refusals. Active Directory gives a number, and all but 775 only after the right password.
// The texts are those of 389 Directory Server and FreeIPA, whose result codes would otherwise look like an outage.
var accountStates = map[string]*Refusal{
	"data 532,": {"credentials-expired", "your password has expired: change it, then log in again"},
	"data 773,": {"credentials-expired", "your password has to be changed before you can log in"},
	"data 533,": accountDisabled,
	"data 701,": {"account-disabled", "your account has expired"},
	"data 775,": accountLocked,

	"Account inactivated":         accountDisabled,
	"Exceed password retry limit": accountLocked,
}

// bindUser returns nil if the server accepts a user's password.
func (s session) bindUser(name, password string) error {
	err := s.conn.Bind(name, password)
	if err == nil {
		return nil
	}
	for message, refusal := range accountStates {
		if strings.Contains(err.Error(), message) {
			return refusal
		}
	}
	switch {
	case !ldap.IsErrorAnyOf(err, wrongCredentials...):
		return away("bind", err)
	case s.direct():
		return errWrongNameOrPassword
	}
	return errWrongPassword
}

// bindService binds as the service account, if there is one.
func (s session) bindService() error {
	if s.settings.Bind == "" || s.direct() {
		return nil
	}
	password, err := s.password()
	if err != nil {
		return misled("bind", err, "put the service account's password into password-file, readable for the node")
	}
	err = s.conn.Bind(s.settings.Bind, password)
	if ldap.IsErrorAnyOf(err, wrongCredentials...) {
		return misled("bind", err, "check that bind and password-file belong together, and that the service account is neither locked nor expired")
	}
	if err != nil {
		return away("bind", err)
	}
	return nil
}
