package login

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// The errors of [Service.ChangePassword], besides a [PasswordError].
var (
	ErrNoPassword  = errors.New("this site does not keep the password of this login; change it where you got it")
	ErrBadPassword = errors.New("choose another password")
)

// AccountEditor changes one of the cluster's accounts, and waits for the disk: node/login/accountsync.
type AccountEditor interface {
	Change(name string, edit func(account.Account) (*account.Account, error)) error
}

// PasswordChange is a user's request for a new password.
type PasswordChange struct {
	User     *rights.Person
	From     stream.Visitor
	Old, New string
}

// ChangePassword ends all sessions of the user, and returns the encoded person of a new one.
func (s *Service) ChangePassword(ctx context.Context, accounts AccountEditor, c PasswordChange) (string, error) {
	m := s.active.Load()
	switch {
	case m == nil, m.accounts == nil, c.User == nil, c.User.Method != "account":
		return "", ErrNoPassword
	case !c.From.Secure:
		return "", &PasswordError{Text: "changing a password needs HTTPS", Insecure: true}
	}
	err := s.checkOldPassword(ctx, m, c)
	if err != nil {
		return "", err
	}
	changed, err := account.New(c.User.ID, c.New, nil, "")
	if err == nil {
		err = account.CheckLength(c.New)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrBadPassword, err)
	}
	err = accounts.Change(c.User.ID, func(current account.Account) (*account.Account, error) {
		if m.refresh(c.User) == nil { // an operator's reset in the meantime must not be overwritten
			return nil, errWithdrawn
		}
		changed.Groups = current.Groups
		changed.DisplayName = current.DisplayName
		return &changed, nil
	})
	s.recordOwn(ctx, c.User, audit.Entry{Action: audit.SetPassword, Target: audit.Person(c.User)}, err)
	p := m.accounts.Check(c.User.ID, c.New)
	if err != nil || p == nil {
		s.log.Warn("a user's new password is not saved", "error", err)
		return "", errors.New("the node could not save the new password; until it can, either one may be in effect")
	}
	s.PasswordEnded(p.Key())
	s.beginSession(time.Now(), p)
	return p.String(), nil
}

// checkOldPassword counts a wrong one like a failed login. Every change costs the cluster a write, so all attempts also
// count against a second limit.
func (s *Service) checkOldPassword(ctx context.Context, m *methods, c PasswordChange) error {
	by := attempt{attemptOf(ctx).address, c.User.ID}
	changes := passwordExchange{service: s, charged: map[string]netip.Prefix{}}
	guesses := passwordExchange{service: s, charged: map[string]netip.Prefix{}, from: c.From}
	err := changes.charge("\x00" + c.User.ID)
	if err == nil {
		err = guesses.charge(c.User.ID)
	}
	if err != nil {
		s.refuse(by, "password", rights.Throttled, err.Error())
		return &PasswordError{Text: err.Error(), RetryAfter: max(changes.retryAfter, guesses.retryAfter)}
	}
	if m.accounts.Check(c.User.ID, c.Old) == nil {
		const text = "the present password is wrong"
		s.refuse(by, "password", rights.WrongPassword, text)
		return &PasswordError{Text: text}
	}
	guesses.refund()
	return nil
}

// PasswordEnded records the end of a password as a logout, without which an earlier release keeps the connections.
func (s *Service) PasswordEnded(key string) {
	_ = s.LogOutEverywhere(key) // the logouts report a failure, and this release goes by the password's salt
}

// EndOwnSessions is [Service.LogOutEverywhere] at the user's request.
func (s *Service) EndOwnSessions(ctx context.Context, p *rights.Person) error {
	err := s.LogOutEverywhere(p.Key())
	if !errors.Is(err, ErrNobody) {
		s.recordOwn(ctx, p, audit.Entry{Action: audit.Logout, Detail: "everywhere"}, err)
	}
	return err
}

func (s *Service) recordOwn(ctx context.Context, p *rights.Person, e audit.Entry, err error) {
	e.Actor = audit.Person(p)
	e.Actor.Address = attemptOf(ctx).address
	if err != nil {
		e.Outcome = audit.Failed
	}
	s.trail.Record(e)
}
