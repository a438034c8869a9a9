package sip

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	sipgo "github.com/emiago/sipgo/sip"
	"github.com/icholy/digest"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/cafile"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

const (
	// lease is short, because a provider may ring the contact of a dead node until it expires.
	lease    = 2 * time.Minute
	maxLease = time.Hour
	// firstRenewal repairs what the farewell of the previous node has done at a registrar that keeps one contact.
	firstRenewal = 10 * time.Second
	keepAlive    = 20 * time.Second
	// The pause after a failure doubles. Providers lock an account that repeats a wrong password quickly.
	minRetry, maxRetry, refusedRetry = 2 * time.Second, time.Minute, 5 * time.Minute
	serverTimeout                    = 8 * time.Second
	maxTried                         = 4 // addresses in one attempt
	maxRounds                        = 6 // requests to one address
)

var errRefused = errors.New("the server refuses the account or its password")

// registration keeps an account registered while this node is the one to do so.
type registration struct {
	server  *Server
	trunk   *trunk
	name    string
	account config.Account
	stop    context.CancelFunc
	stopped chan struct{}

	// The server's lock guards these.
	state    Registration
	failure  error
	isCutOff bool // the last attempt has failed, and not by a refusal

	// The registration's goroutine owns the rest.
	election election
	endpoint *transport.Endpoint
	callID   sipgo.CallIDHeader
	tag      string
	sequence uint32
	lease    time.Duration
	flow     transport.Flow
	contact  netip.AddrPort // that the registrar has; not valid: none
}

// register needs the server's lock.
func (s *Server) register(t *trunk) *registration {
	life := s.life
	ctx, stop := context.WithCancel(life)
	r := &registration{
		server: s, trunk: t, name: t.settings.Name, account: t.settings.Account, stop: stop, stopped: make(chan struct{}), state: Standby,
		election: election{cluster: s.opts.Cluster, trunk: t.settings.Name}, endpoint: s.endpoint, callID: sipgo.CallIDHeader(rand.Text()), tag: rand.Text(), lease: lease,
	}
	s.running.Go(func() {
		defer close(r.stopped)
		defer func() { r.flow.Close() }()
		for ctx.Err() == nil {
			if r.isOurs(ctx) {
				r.keep(ctx)
				r.leave(life)
			}
			sleep(ctx, time.Second)
		}
	})
	return r
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (r *registration) isOurs(ctx context.Context) bool {
	return !r.server.isDraining() && r.election.isWon(ctx)
}

// keep renews the registration until it is another node's turn.
func (r *registration) keep(ctx context.Context) {
	r.report(Registering, nil)
	var renewAt, pingAt time.Time
	var broken <-chan struct{}
	for retry := minRetry; ctx.Err() == nil && r.isOurs(ctx); sleep(ctx, time.Second) {
		select {
		case <-broken:
			broken, renewAt = nil, time.Now().Add(minRetry)
		default:
		}
		if now := time.Now(); now.Before(renewAt) {
			if r.contact.IsValid() && !now.Before(pingAt) {
				r.flow.KeepAlive()
				pingAt = now.Add(keepAlive)
			}
			continue
		}
		wait := maxLease
		if !r.contact.IsValid() {
			wait = firstRenewal
		}
		granted, err := r.renew(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			wait, retry, broken = min(wait, granted/2), minRetry, r.flow.Broken()
			r.report(Registered, nil)
		case errors.Is(err, errRefused):
			wait, broken = refusedRetry, nil
			r.report(Failed, err)
		default:
			wait, retry, broken = retry, min(2*retry, maxRetry), nil
			r.report(Failed, err)
		}
		renewAt, pingAt = time.Now().Add(wait), time.Now().Add(keepAlive)
	}
}

// leave removes this node's contact. If that fails, the contact expires.
func (r *registration) leave(life context.Context) {
	if r.contact.IsValid() {
		ctx, cancel := context.WithTimeout(life, farewell)
		defer cancel()
		_, _ = r.exchange(ctx, r.flow, true)
	}
	r.contact = netip.AddrPort{}
	r.report(Standby, nil)
}

func (r *registration) report(state Registration, err error) {
	r.server.mu.Lock()
	changed := r.state != state
	r.state = state
	r.failure = err
	r.isCutOff = err != nil && !errors.Is(err, errRefused)
	r.server.mu.Unlock()
	switch log := r.server.opts.Log; {
	case changed && state == Failed:
		log.Warn("cannot register the account of a trunk", "trunk", r.name, "error", err)
	case changed && state == Registered:
		log.Info("registered the account of a trunk", "trunk", r.name)
	}
}

// renew tries the server's addresses in turn, the last good one first, and returns for how long the account is registered.
func (r *registration) renew(ctx context.Context) (granted time.Duration, err error) {
	flows, err := r.resolve(ctx)
	if r.flow.Remote.IsValid() {
		flows = append([]transport.Flow{r.flow}, flows...)
	}
	tried := map[netip.AddrPort]bool{}
	for _, flow := range flows {
		if tried[flow.Remote] || len(tried) == maxTried {
			continue
		}
		tried[flow.Remote] = true
		limited, cancel := context.WithTimeoutCause(ctx, serverTimeout, transport.ErrTimeout)
		granted, err = r.exchange(limited, flow, false)
		cancel()
		if err == nil {
			return granted, nil
		}
		if err = fmt.Errorf("register at %s over %s: %w", flow.Remote, flow.Transport, err); errors.Is(err, errRefused) {
			break
		}
	}
	return 0, err
}

// resolve finds the server's addresses (RFC 3263, without NAPTR), and admits them.
func (r *registration) resolve(ctx context.Context) (flows []transport.Flow, err error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	over, resolver := r.account.Transport, r.server.opts.Resolver
	host, digits, err := net.SplitHostPort(r.account.Server)
	if err != nil {
		host = strings.Trim(r.account.Server, "[]")
	}
	port, _ := strconv.ParseUint(digits, 10, 16) // the settings are valid
	servers := []*net.SRV{{Target: host, Port: cmp.Or(uint16(port), uint16(sipgo.DefaultPort(over)))}}
	if _, err := netip.ParseAddr(host); err != nil && port == 0 {
		service, protocol := "sip", over
		if over == transport.TLS {
			service, protocol = "sips", transport.TCP
		}
		if _, records, _ := resolver.LookupSRV(ctx, service, protocol, host); len(records) > 0 {
			servers = records[:min(len(records), maxServers)]
		}
	}
	for _, server := range servers {
		literal, notLiteral := netip.ParseAddr(server.Target)
		addresses := []netip.Addr{literal}
		if notLiteral != nil {
			addresses, err = resolver.LookupNetIP(ctx, "ip", server.Target)
		}
		for _, address := range addresses {
			flow := r.endpoint.Flow(over, netip.AddrPortFrom(address.Unmap(), server.Port))
			flow.ServerName = host
			flows = append(flows, flow)
		}
	}
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	for i := range flows { // the first, which is tried first, must be the last to be forgotten
		r.trunk.addServer(flows[len(flows)-1-i].Remote.Addr())
	}
	if len(flows) == 0 {
		return nil, fmt.Errorf("find the server: %w", cmp.Or(err, errors.New("it has no address")))
	}
	return flows, nil
}

// exchange registers at one address, or removes the contact. It repeats the request for a challenge, for a longer lease,
// and when the response shows that a NAT has changed the address.
func (r *registration) exchange(ctx context.Context, flow transport.Flow, leaving bool) (granted time.Duration, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w: %v", errPanic, cause)
		}
	}()
	if flow.Roots, err = readRoots(r.account); err != nil {
		return 0, err
	}
	if flow, err = flow.Connect(ctx); err != nil {
		return 0, err
	}
	defer func() {
		if !flow.SharesConnection(r.flow) {
			flow.Close()
		}
	}()
	contact := r.contact
	if !contact.IsValid() || !leaving && !flow.SharesConnection(r.flow) {
		contact = r.server.contactFor(r.trunk, flow, netip.AddrPort{})
	}
	credentials := map[string]sipgo.Header{}
	for range maxRounds {
		request := r.newRequest(flow, contact, leaving)
		for _, h := range credentials {
			request.AppendHeader(h)
		}
		response, err := flow.Do(ctx, request)
		if err != nil {
			return 0, err
		}
		seenAs := seenAs(response, contact)
		switch status := response.StatusCode; {
		case status == sipgo.StatusUnauthorized, status == sipgo.StatusProxyAuthRequired:
			if err := r.authorize(credentials, request, response); err != nil {
				return 0, err
			}
		case status == sipgo.StatusIntervalToBrief:
			r.lease = min(max(r.lease, seconds(header(response, "Min-Expires"))), maxLease)
			clear(credentials)
		case status == sipgo.StatusForbidden, status == sipgo.StatusNotFound:
			return 0, fmt.Errorf("%w: %d %s", errRefused, status, printable(response.Reason))
		case !response.IsSuccess():
			return 0, fmt.Errorf("the server answers %d %s", status, printable(response.Reason))
		case leaving:
			return 0, nil
		default:
			r.registered(flow, contact)
			if seenAs == contact {
				return r.granted(response), nil
			}
			clear(credentials)
		}
		if !leaving {
			contact = seenAs
		}
	}
	return 0, errors.New("the server keeps asking for another request")
}

// readRoots returns nil for the system's.
func readRoots(account config.Account) (*x509.CertPool, error) {
	if account.CAFile == "" {
		return nil, nil
	}
	contents, err := os.ReadFile(account.CAFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificates: %w", err)
	}
	return cafile.Parse(contents)
}

func (r *registration) registered(flow transport.Flow, contact netip.AddrPort) {
	if !flow.SharesConnection(r.flow) {
		r.flow.Close()
	}
	r.flow = flow
	r.contact = contact
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	r.trunk.seenAs = contact
	r.trunk.flow = flow
}

func (r *registration) newRequest(flow transport.Flow, contact netip.AddrPort, leaving bool) *sipgo.Request {
	a := r.account
	from := &sipgo.FromHeader{Address: sipgo.Uri{Scheme: "sip", User: a.User, Host: a.Domain}}
	from.Params.Add("tag", r.tag)
	r.sequence++
	request := newRequest(sipgo.REGISTER, sipgo.Uri{Scheme: "sip", Host: a.Domain}, flow.Transport, flow.Local(), r.sequence,
		from, &sipgo.ToHeader{Address: from.Address}, &r.callID, sipgo.NewHeader("User-Agent", "Atoll"), sipgo.NewHeader("Allow", methods))
	expires := r.lease
	if leaving {
		expires = 0
	}
	request.AppendHeader(sipgo.NewHeader("Expires", strconv.Itoa(int(expires/time.Second))))
	request.AppendHeader(&sipgo.ContactHeader{Address: contactURI(a.User, contact, flow.Transport)})
	if r.contact.IsValid() && r.contact != contact {
		former := &sipgo.ContactHeader{Address: contactURI(a.User, r.contact, flow.Transport)}
		former.Params.Add("expires", "0")
		request.AppendHeader(former)
	}
	return request
}

// authorize adds the credentials for the first challenge that can be met. A challenge to credentials refuses them,
// unless it says that only their nonce is stale.
func (r *registration) authorize(credentials map[string]sipgo.Header, request *sipgo.Request, response *sipgo.Response) error {
	asks, answers := "WWW-Authenticate", "Authorization"
	if response.StatusCode == sipgo.StatusProxyAuthRequired {
		asks, answers = "Proxy-Authenticate", "Proxy-Authorization"
	}
	contents, err := os.ReadFile(r.account.PasswordFile)
	if err != nil {
		return fmt.Errorf("read the password: %w", err)
	}
	password, err := textfile.Text(contents)
	if err != nil {
		return fmt.Errorf("read the password: %w", err)
	}
	for _, h := range response.GetHeaders(asks) {
		challenge, err := digest.ParseChallenge(h.Value())
		if err != nil || !digest.CanDigest(challenge) {
			continue
		}
		if credentials[answers] != nil && !challenge.Stale {
			return fmt.Errorf("%w: %d %s", errRefused, response.StatusCode, printable(response.Reason))
		}
		proof, err := digest.Digest(challenge, digest.Options{
			Method: string(sipgo.REGISTER), URI: request.Recipient.String(), Username: r.account.AuthUser, Password: strings.TrimSpace(password),
		})
		if err == nil {
			credentials[answers] = sipgo.NewHeader(answers, proof.String())
			return nil
		}
	}
	return errors.New("the server asks for an unknown kind of authentication")
}

// seenAs returns the source of a request as its response has it (RFC 3581).
func seenAs(response *sipgo.Response, otherwise netip.AddrPort) netip.AddrPort {
	via := response.Via()
	port, noPort := strconv.ParseUint(via.Params.GetOr("rport", ""), 10, 16)
	address, noAddress := netip.ParseAddr(strings.Trim(via.Params.GetOr("received", via.Host), "[]"))
	if noPort != nil || noAddress != nil || port == 0 {
		return otherwise
	}
	return netip.AddrPortFrom(address.Unmap().WithZone(""), uint16(port))
}

// granted returns the lease of this node's contact. The response also lists those of other nodes.
func (r *registration) granted(response *sipgo.Response) time.Duration {
	granted := cmp.Or(seconds(header(response, "Expires")), r.lease)
	contacts := response.GetHeaders("Contact")
	for _, h := range contacts {
		if c, ok := h.(*sipgo.ContactHeader); ok && (len(contacts) == 1 || addressOf(c.Address) == r.contact) {
			granted = cmp.Or(seconds(c.Params.GetOr("expires", "")), granted)
		}
	}
	return min(max(granted, firstRenewal), r.lease)
}

func seconds(text string) time.Duration {
	n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 32)
	if err != nil {
		return 0
	}
	return time.Duration(n) * time.Second
}
