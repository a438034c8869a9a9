package login

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ldapauth"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Passwords reports whether users can log in with a name and a password.
func (s *Service) Passwords() bool { return s.active.Load().passwords() }

func (m *methods) passwords() bool {
	return m != nil && (m.accounts != nil || m.directory != nil)
}

// Accounts returns the path of the accounts file, or "" if there is none.
func (s *Service) Accounts() string {
	if m := s.active.Load(); m != nil {
		return m.settings.Accounts
	}
	return ""
}

// Mechanisms implements [stream.Login]. SCRAM is not offered together with LDAP: a bind needs the clear-text password,
// and clients would prefer SCRAM.
func (s *Service) Mechanisms(from stream.Visitor) []string { return s.active.Load().mechanisms(from) }

func (m *methods) mechanisms(from stream.Visitor) []string {
	if m == nil {
		return nil
	}
	var all []string
	if m.accounts != nil && m.directory == nil {
		all = account.Mechanisms()
	}
	if from.Secure && m.passwords() {
		all = append(all, "PLAIN")
	}
	return all
}

// Begin implements [stream.Login].
func (s *Service) Begin(mechanism string, from stream.Visitor) stream.Exchange {
	m := s.active.Load()
	if mechanism == "ANONYMOUS" {
		return &anonymousExchange{s, m, from}
	}
	if !slices.Contains(m.mechanisms(from), mechanism) {
		return nil
	}
	a := &passwordExchange{service: s, methods: m, from: from, charged: map[string]netip.Prefix{}}
	if mechanism != "PLAIN" {
		a.scram = m.accounts.BeginSCRAM(mechanism, a.charge)
	}
	return a
}

// PasswordError says why [Service.LogIn] has failed.
type PasswordError struct {
	Text        string
	Code        errcode.Code
	Insecure    bool          // the password has not been checked, because others could have read it
	Unavailable bool          // the directory does not answer
	RetryAfter  time.Duration // positive if the attempt is throttled
}

func (e *PasswordError) Error() string { return e.Text }

// LogIn is SASL PLAIN without a stream. It returns the encoded person of a new session.
func (s *Service) LogIn(ctx context.Context, from stream.Visitor, name, password string) (string, *PasswordError) {
	a, offered := s.Begin("PLAIN", from).(*passwordExchange)
	switch {
	case !offered && s.Passwords():
		return "", &PasswordError{Text: "logging in with a password needs HTTPS", Insecure: true}
	case !offered:
		return "", &PasswordError{Text: "this site has no login with a password"}
	}
	v := a.Next(ctx, []byte("\x00"+name+"\x00"+password))
	if !v.Done {
		return "", &PasswordError{
			Text: cmp.Or(v.Text, "the name or the password is wrong"), Code: v.Code, RetryAfter: a.retryAfter,
			Unavailable: a.retryAfter == 0 && v.Refused == ldapauth.Unavailable.Condition,
		}
	}
	return v.Person, nil
}

// anonymousExchange is SASL ANONYMOUS, for a guest or for a client with a JWT in its URL.
type anonymousExchange struct {
	service *Service
	methods *methods
	from    stream.Visitor
}

// Next implements [stream.Exchange].
func (a *anonymousExchange) Next(ctx context.Context, _ []byte) stream.Verdict {
	if a.methods == nil || a.from.Token == "" {
		return stream.Verdict{Done: true}
	}
	person, err := a.methods.verifyToken(ctx, a.service.sessions, a.from.Token)
	switch {
	case err == nil:
		a.service.recordToken(person, a.from.Token, addressOf(a.from.Network))
		return stream.Verdict{Done: true, Person: person.String()}
	case a.from.Resumes: // the token may have expired, or its key may be revoked or unreachable
		return stream.Verdict{Done: true, Late: true}
	}
	a.service.refuseToken(attempt{address: addressOf(a.from.Network)}, err)
	if errors.Is(err, ErrIncomplete) {
		return stream.Verdict{Refused: "temporary-auth-failure", Text: err.Error(), Code: errcode.NotReady}
	}
	return stream.Verdict{Refused: "not-allowed", Text: err.Error(), Code: tokenCode(err)}
}

func tokenCode(err error) errcode.Code {
	switch reason := token.Reason(err); reason {
	case rights.TokenExpired:
		return errcode.TokenExpired
	case rights.TokenNotYet:
		return errcode.TokenNotYetValid
	default:
		return errcode.TokenInvalid.With(reason)
	}
}

// passwordExchange is SASL PLAIN or SCRAM.
type passwordExchange struct {
	service    *Service
	methods    *methods
	from       stream.Visitor
	scram      *account.SCRAMExchange // nil for PLAIN
	name       string
	typed      string                  // the first name that was charged
	charged    map[string]netip.Prefix // attempts that the throttle currently counts as failed, by name
	retryAfter time.Duration           // positive if the attempt is throttled
}

func (a *passwordExchange) address(ctx context.Context) string {
	return cmp.Or(attemptOf(ctx).address, addressOf(a.from.Network))
}

var errThrottled = errors.New("too many attempts")

// charge counts the attempt against a name, which is either the typed one or the LDAP throttle key. The client's
// address is charged only once. Names are normalized, so that different spellings of an account share one limit.
func (a *passwordExchange) charge(name string) error {
	name = strings.TrimSpace(cases.Fold().String(norm.NFKC.String(name)))
	a.name = name
	a.typed = cmp.Or(a.typed, name)
	if _, charged := a.charged[name]; charged {
		return nil
	}
	from := a.from.Network
	if len(a.charged) > 0 {
		from = netip.Prefix{}
	}
	a.service.mu.Lock()
	defer a.service.mu.Unlock()
	a.retryAfter = a.service.throttle.Wait(time.Now(), name, from)
	if a.retryAfter > 0 {
		return errThrottled
	}
	a.service.throttle.Charge(time.Now(), name, from)
	a.charged[name] = from
	return nil
}

// refund takes back the charges, because the attempt has not failed so far.
func (a *passwordExchange) refund() {
	a.service.mu.Lock()
	defer a.service.mu.Unlock()
	for name, from := range a.charged {
		a.service.throttle.Refund(time.Now(), name, from)
	}
	clear(a.charged)
}

// checkPassword tries the accounts file and then LDAP. It returns nil if name or password is wrong.
func (a *passwordExchange) checkPassword(ctx context.Context, name, password string) (*rights.Person, error) {
	if err := a.charge(name); err != nil {
		return nil, err
	}
	if a.methods.accounts != nil {
		if p := a.methods.accounts.Check(name, password); p != nil {
			return p, nil
		}
	}
	if a.methods.directory == nil {
		return nil, nil
	}
	p, err := a.methods.directory.Check(ctx, name, password, a.charge)
	if p == nil {
		return nil, err
	}
	err = a.service.admitLogin(a.methods, p)
	switch {
	case rights.ReasonOf(err, "") == rights.UserLeft:
		return nil, &ldapauth.Refusal{Condition: "account-disabled", Text: err.Error(), Code: errcode.AccountDisabled}
	case err != nil:
		return nil, ldapauth.Unavailable
	}
	return p, nil
}

// Next implements [stream.Exchange].
func (a *passwordExchange) Next(ctx context.Context, message []byte) stream.Verdict {
	v := a.step(ctx, message)
	refuse := func(method string, reason rights.Reason, detail string) {
		a.service.refuse(attempt{a.address(ctx), a.typed}, method, reason, detail)
	}
	switch {
	case v.Refused == "":
	case a.retryAfter > 0:
		refuse("password", rights.Throttled, v.Text)
	case v.Refused == "malformed-request":
		refuse("password", rights.WrongPassword, "the client's SASL message is malformed")
	case v.Refused == ldapauth.Unavailable.Condition:
		refuse("directory", rights.DirectoryUnavailable, v.Text)
	case v.Text == errLeft.Error():
		refuse("directory", rights.UserLeft, v.Text)
	case v.Text != "":
		refuse("directory", rights.DirectoryDenied, v.Text)
	default:
		refuse("password", rights.WrongPassword, "the name is unknown or the password is wrong")
	}
	return v
}

func (a *passwordExchange) step(ctx context.Context, message []byte) stream.Verdict {
	var response []byte
	var person *rights.Person
	var refusal *ldapauth.Refusal
	done := true
	switch {
	case a.scram == nil:
		parts := bytes.Split(message, []byte{0}) // authorization identity, name, password
		if len(parts) != 3 {
			return stream.Verdict{Refused: "malformed-request"}
		}
		var err error
		person, err = a.checkPassword(ctx, string(parts[1]), string(parts[2]))
		errors.As(err, &refusal)
	case a.name == "" || a.charge(a.name) == nil: // SCRAM sends the proof one message after the name
		response, person, done = a.scram.Next(message)
	}
	switch {
	case a.retryAfter > 0:
		seconds := int(math.Ceil(a.retryAfter.Seconds()))
		text := fmt.Sprintf("too many attempts; try again in %d seconds", seconds)
		return stream.Verdict{Refused: "temporary-auth-failure", Text: text, Code: errcode.TooManyAttempts.With(seconds)}
	case refusal != nil:
		if a.methods.accounts == nil { // otherwise the password was also wrong for the accounts file
			a.refund()
		}
		return stream.Verdict{Refused: refusal.Condition, Text: refusal.Text, Code: refusal.Code}
	case !done:
		a.refund()
		return stream.Verdict{Data: response}
	case person == nil:
		return stream.Verdict{Refused: "not-authorized"}
	}
	a.refund()
	a.service.beginSession(time.Now(), person)
	a.service.recordLogin(person, a.address(ctx), "")
	return stream.Verdict{Done: true, Person: person.String(), Data: response}
}
