package login

import (
	"bytes"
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
	"github.com/atoll-mesh/atoll/node/login/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Passwords reports whether people may log in with a name and a password.
func (s *Service) Passwords() bool { return s.now.Load().passwords() }

func (m *methods) passwords() bool {
	return m != nil && (m.accounts != nil || m.directory != nil)
}

// Accounts returns the path of the file of accounts, "" when there is none.
func (s *Service) Accounts() string {
	if m := s.now.Load(); m != nil {
		return m.settings.Accounts
	}
	return ""
}

// Mechanisms implements [stream.Login]. A directory has to be told the password, and clients prefer those by which they need not say it: beside a
// directory they are not offered.
func (s *Service) Mechanisms(from stream.Visitor) []string { return s.now.Load().mechanisms(from) }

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
	m := s.now.Load()
	if mechanism == "ANONYMOUS" {
		return &arrival{s, m, from}
	}
	if !slices.Contains(m.mechanisms(from), mechanism) {
		return nil
	}
	a := &attempt{service: s, methods: m, from: from, charged: map[string]netip.Prefix{}}
	if mechanism != "PLAIN" {
		a.talk = m.accounts.BeginSCRAM(mechanism, a.hear)
	}
	return a
}

// arrival is somebody who comes with a token, or with nothing.
type arrival struct {
	service *Service
	methods *methods
	from    stream.Visitor
}

// Next implements [stream.Exchange].
func (a *arrival) Next(ctx context.Context, _ []byte) stream.Verdict {
	if a.methods == nil || a.from.Token == "" {
		return stream.Verdict{Done: true}
	}
	person, err := a.methods.identify(ctx, a.service.passes, a.from.Token)
	switch {
	case err == nil:
		return stream.Verdict{Done: true, Person: person.String()}
	case a.from.Resumes: // it may have expired, or its key may be withdrawn or out of reach
		return stream.Verdict{Done: true, Late: true}
	}
	a.service.refuseToken(err)
	return stream.Verdict{Refused: "not-allowed", Text: err.Error()}
}

// attempt is somebody who gives a name and a password.
type attempt struct {
	service *Service
	methods *methods
	from    stream.Visitor
	talk    *account.SCRAMExchange // nil: PLAIN
	name    string
	charged map[string]netip.Prefix // what the guard takes for wrong so far
	late    time.Duration           // to wait for
}

var errWait = errors.New("too many attempts")

// hear counts the attempt against a name: the one given, and the one that a directory knows it by. The address counts once.
// Spellings that mean the same account are one: whoever guesses should not have ten attempts for each.
func (a *attempt) hear(name string) error {
	name = strings.TrimSpace(cases.Fold().String(norm.NFKC.String(name)))
	a.name = name
	if _, twice := a.charged[name]; twice {
		return nil
	}
	from := a.from.Network
	if len(a.charged) > 0 {
		from = netip.Prefix{}
	}
	a.service.mu.Lock()
	defer a.service.mu.Unlock()
	if a.late = a.service.guard.Wait(time.Now(), name, from); a.late > 0 {
		return errWait
	}
	a.service.guard.Charge(time.Now(), name, from)
	a.charged[name] = from
	return nil
}

// forgive says that the attempt was no wrong guess so far.
func (a *attempt) forgive() {
	a.service.mu.Lock()
	defer a.service.mu.Unlock()
	for name, from := range a.charged {
		a.service.guard.Refund(time.Now(), name, from)
	}
	clear(a.charged)
}

// prove returns who has a name and a password, nil when they do not belong together: first those of the file, then those of the directory.
func (a *attempt) prove(ctx context.Context, name, password string) (*rights.Person, error) {
	if err := a.hear(name); err != nil {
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
	p, err := a.methods.directory.Check(ctx, name, password, a.hear)
	if p != nil {
		a.methods.rules.Truncate(p)
	}
	return p, err
}

// Next implements [stream.Exchange].
func (a *attempt) Next(ctx context.Context, message []byte) stream.Verdict {
	v := a.judge(ctx, message)
	refusals := a.service.refusals
	switch {
	case v.Refused == "":
	case a.late > 0:
		refusals.add("password", rights.Throttled, v.Text)
	case v.Refused == "malformed-request":
		refusals.add("password", rights.WrongPassword, "the client's SASL message is malformed")
	case v.Refused == ldapauth.Unavailable.Condition:
		refusals.add("directory", rights.DirectoryUnavailable, v.Text)
	case v.Text != "":
		refusals.add("directory", rights.DirectoryDenied, v.Text)
	default:
		refusals.add("password", rights.WrongPassword, "the name is unknown or the password is wrong")
	}
	return v
}

func (a *attempt) judge(ctx context.Context, message []byte) stream.Verdict {
	var answer []byte
	var person *rights.Person
	var refusal *ldapauth.Refusal
	done := true
	switch {
	case a.talk == nil:
		parts := bytes.Split(message, []byte{0}) // authorization identity, name, password
		if len(parts) != 3 {
			return stream.Verdict{Refused: "malformed-request"}
		}
		var err error
		person, err = a.prove(ctx, string(parts[1]), string(parts[2]))
		errors.As(err, &refusal)
	case a.name == "" || a.hear(a.name) == nil: // the proof comes a message after the name
		answer, person, done = a.talk.Next(message)
	}
	switch {
	case a.late > 0:
		seconds := int(math.Ceil(a.late.Seconds()))
		return stream.Verdict{Refused: "temporary-auth-failure", Text: fmt.Sprintf("too many attempts; try again in %d seconds", seconds)}
	case refusal != nil:
		if a.methods.accounts == nil { // else it was a guess at the file
			a.forgive()
		}
		return stream.Verdict{Refused: refusal.Condition, Text: refusal.Text}
	case !done:
		a.forgive()
		return stream.Verdict{Data: answer}
	case person == nil:
		return stream.Verdict{Refused: "not-authorized"}
	}
	a.forgive()
	person.Since = time.Now().Unix()
	return stream.Verdict{Done: true, Person: person.String(), Data: answer}
}
