package sip

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

func TestScheduleOfRenewalsAndRetries(t *testing.T) {
	run(t, func(r *rig) {
		var log strings.Builder
		registrar := r.registrar(nodeAddress)
		r.restart(func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&log, nil)) }, r.account("192.0.2.1", "udp"))
		r.wantRegistration(Registering, "")
		request := r.next(registrar, 0, "!expires=0")
		answer := func(status, secondsToNext int, headers ...string) {
			r.Helper()
			registrar.Send(request.Reply(status, headers...))
			equal(r, "refused", r.trunkStatus().IsRefused, secondsToNext == 300)
			request = r.next(registrar, time.Duration(secondsToNext)*time.Second)
		}
		for _, wait := range []int{2, 4, 8, 16, 32, 60, 60} {
			answer(500, wait)
		}
		r.want(request, 0, "CSeq: 8 REGISTER")
		answer(200, 10)
		answer(200, 60, "Expires: 999")
		answer(200, 5, "Expires: 1")
		answer(200, 15, "Expires: 40", "Contact: <sip:rewritten>;expires=30")
		answer(200, 25, "Contact: "+request.Header("Contact")+";expires=50", "Contact: <sip:other>;expires=30")
		answer(500, 2)
		answer(403, 300)
		answer(404, 300)
		answer(200, 60)
		for range 5 {
			answer(423, 0, "Min-Expires: 9999")
		}
		answer(423, 2)
		r.want(request, 0, "Expires: 3600")
		registrar.Send(request.Reply(200))
		r.wantKeepAlives()
		equal(r, "logged changes", [2]int{strings.Count(log.String(), "cannot register"), strings.Count(log.String(), "registered the")}, [2]int{3, 3})
	})
}

func TestProxyAndStaleChallengesAreMet(t *testing.T) {
	run(t, func(r *rig) {
		registrar := r.registrar(nodeAddress)
		r.restart(nil, r.account("192.0.2.1", "udp"))
		registrar.Send(r.next(registrar, 0).Reply(407, "Proxy-Authenticate: Basic", `Proxy-Authenticate: Digest realm="p", nonce="p"`))
		registrar.Send(r.next(registrar, 0, "Proxy-Authorization:", "!\nAuthorization:").Reply(401, challenge))
		registrar.Send(r.next(registrar, 0, `nonce="n"`).Reply(401,
			`WWW-Authenticate: Digest nonce="x", algorithm=AKAv1-MD5`, `WWW-Authenticate: Digest nonce="fresh", stale=true`))
		registrar.Send(r.next(registrar, 0, `nonce="p"`, `nonce="fresh"`).Reply(423))
		registrar.Send(r.next(registrar, 0, "!Authorization").Reply(401))
		r.wantRegistration(Failed, "unknown kind of authentication")
		registrar.Send(r.next(registrar, 2*time.Second).Reply(401, challenge))
		moved := r.next(registrar, 0).Reply(200)
		moved.Headers[0] = strings.Replace(moved.Headers[0], "rport=5060", "rport=7777", 1)
		registrar.Send(moved)
		r.next(registrar, 0, "!Authorization")
	})
}

func TestUnusableViaKeepsTheContact(t *testing.T) {
	run(t, func(r *rig) {
		registrar := r.registrar(nodeAddress)
		r.restart(nil, r.account("192.0.2.1", "udp"))
		for _, via := range []string{";rport=0", ";rport=70000", ";rport=7;received=name"} {
			request := receive(r, registrar.Inbox, 2*time.Minute, "REGISTER")
			request.Headers[0] = strings.Replace(request.Headers[0], ";rport", via, 1)
			registrar.Send(request.Reply(200))
			synctest.Wait()
			equal(r, "requests after "+via, len(registrar.Inbox), 0)
		}
	})
}

// farm is a DNS that gives every name five servers, from 192.0.2.1 on, and a service for TLS.
type farm struct{}

func (farm) LookupNetIP(context.Context, string, string) (all []netip.Addr, _ error) {
	for i := range byte(5) {
		all = append(all, netip.AddrFrom4([4]byte{192, 0, 2, 1 + i}))
	}
	return all, nil
}

func (farm) LookupSRV(_ context.Context, service, protocol, _ string) (string, []*net.SRV, error) {
	return "", map[string][]*net.SRV{"sips.tcp": {{Target: "edge.example.org", Port: 7061}}}[service+"."+protocol], nil
}

func TestOnlyANameWithoutAPortHasSRVRecords(t *testing.T) {
	for server, want := range map[string]string{
		"example.net": "192.0.2.1:7061 example.net", "example.net:7": "192.0.2.1:7 example.net", "[2001:db8::1]": "[2001:db8::1]:5061 2001:db8::1",
	} {
		r := registration{server: NewServer(Options{Resolver: farm{}}), trunk: &trunk{}, account: config.Account{Server: server, Transport: "tls"}}
		flows, err := r.resolve(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		equal(t, server, fmt.Sprint(flows[0].Remote, " ", flows[0].ServerName), want)
	}
}

func TestFourServersAreTriedAndTheLastGoodOneFirst(t *testing.T) {
	run(t, func(r *rig) {
		fourth := siptest.NewPeer(r, simnet.Sockets{Host: r.network.Host("192.0.2.4")}, "192.0.2.4:5060", nodeAddress)
		r.restart(func(o *Options) { o.Resolver = farm{} }, r.account("example.net", "udp"))
		fourth.Send(r.next(fourth, 3*8*time.Second).Reply(500))
		fourth.Send(r.next(fourth, (2+3*8)*time.Second).Reply(200))
		fourth.Send(r.next(fourth, 10*time.Second).Reply(403))
		r.wantRegistration(Failed, "403")
	})
}

func TestRegistrationFollowsTheSettings(t *testing.T) {
	run(t, func(r *rig) {
		registrar, settings := r.registrar(nodeAddress), r.account("192.0.2.1", "udp")
		configure := func(settings config.Trunk) { equal(r, "error", r.server.Configure([]config.Trunk{settings}), nil) }
		configure(settings)
		registrar.Send(r.next(registrar, 0).Reply(200))
		settings.Language = "de"
		configure(settings)
		registrar.Send(r.next(registrar, 10*time.Second, "CSeq: 2 ").Reply(200))

		settings.Account.User = "4940"
		synctest.Wait()
		go configure(settings)
		registrar.Send(r.next(registrar, 0, "sip:4930@", "Expires: 0").Reply(200))
		registrar.Send(r.next(registrar, 0, "sip:4940@", "Expires: 120").Reply(200))
		synctest.Wait()
		r.server.Drain(true)
		r.next(registrar, time.Second, "Expires: 0")
		time.Sleep(2*time.Second - 1)
		r.wantRegistration(Registered, "")
		time.Sleep(time.Nanosecond)
		r.wantRegistration(Standby, "")

		equal(r, "the server is admitted", r.server.admit(r.trunk.Addr()), true)
		settings.Account.Server = "192.0.2.2"
		configure(settings)
		equal(r, "the former server is admitted", r.server.admit(r.trunk.Addr()), false)
	})
}

func TestDrainRemovesTheRegisteredContactOnce(t *testing.T) {
	run(t, func(r *rig) {
		registrar := r.registrar(nodeAddress)
		r.restart(nil, r.account("192.0.2.1", "udp"))
		registrar.Send(r.next(registrar, 0).Reply(200))
		synctest.Wait()
		r.server.Drain(true)
		time.Sleep(time.Second)
		for _, status := range []int{401, 200} {
			request := r.next(registrar, 0, "Expires: 0", "!:7777")
			request.Headers[0] = strings.Replace(request.Headers[0], ";rport", ";rport=7777", 1)
			registrar.Send(request.Reply(status, challenge))
		}
		r.wantRegistration(Standby, "")
		r.server.Drain(false)
		registrar.Send(r.next(registrar, time.Second).Reply(500))
		synctest.Wait()
		_ = r.server.Close()
		equal(r, "requests without a contact to remove", len(registrar.Inbox), 0)
	})
}

func TestRegistrationClosesItsConnections(t *testing.T) {
	for _, status := range []int{500, 200} {
		bubble(t, func(r *rig) {
			listener, _ := r.trunk.Listen("tcp", ":5060")
			r.restart(nil, r.account("192.0.2.1", "tcp"))
			conn, _ := listener.Accept()
			registrar := siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TCP")
			registrar.Send(r.next(registrar, 0).Reply(status))
			if status == 200 {
				registrar.Send(r.next(registrar, 10*time.Second).Reply(200))
				registrar.Send(r.next(registrar, time.Minute).Reply(200))
			}
			synctest.Wait()
			equal(r, "error", r.server.Configure([]config.Trunk{byAddress}), nil)
			synctest.Wait()
			_ = conn.SetReadDeadline(time.Now().Add(time.Second))
			_, err := conn.Read(make([]byte, 1))
			equal(r, fmt.Sprint("read after ", status), err, io.EOF)
		})
	}
}
