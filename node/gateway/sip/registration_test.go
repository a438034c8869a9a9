package sip

import (
	"context"
	"crypto/md5"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

const challenge = `WWW-Authenticate: Digest realm="example.net", nonce="n"`

func (r *rig) write(name, contents string) string {
	path := filepath.Join(r.TempDir(), name)
	if err := os.WriteFile(path, []byte(contents), 0o600); err != nil {
		r.Fatal(err)
	}
	return path
}

func (r *rig) account(server, transport string) config.Trunk {
	return config.Trunk{Name: "provider", Account: config.Account{
		User: "4930", AuthUser: "id", Domain: "example.net", Server: server, Transport: transport, PasswordFile: r.write("password", "\ufeffsecret\r\n"),
	}}
}

func (r *rig) registrar(node netip.AddrPort) *siptest.Peer {
	return siptest.NewPeer(r, simnet.Sockets{Host: r.trunk}, "192.0.2.1:5060", node)
}

// admit challenges the next REGISTER, checks the proof in the one that follows, and returns that.
func (r *rig) admit(registrar *siptest.Peer, limit time.Duration, headers ...string) siptest.Message {
	r.Helper()
	first := receive(r, registrar.Inbox, limit, "REGISTER")
	registrar.Send(first.Reply(401, `WWW-Authenticate: Digest realm="x", nonce="n", algorithm=AKAv1-MD5`, challenge))
	second := receive(r, registrar.Inbox, time.Second, "REGISTER with credentials")
	sum := func(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }
	r.want(second, 0, "REGISTER sip:example.net ", "From: <sip:4930@example.net>;tag=", `response="`+sum(sum("id:example.net:secret")+":n:"+sum("REGISTER:sip:example.net")))
	registrar.Send(second.Reply(200, headers...))
	synctest.Wait()
	return second
}

func (r *rig) wantRegistration(state Registration, failure string) {
	r.Helper()
	if status := r.trunkStatus(); status.Registration != state || !strings.Contains(status.RegistrationError, failure) {
		r.Fatalf("want %s with %q: %+v", state, failure, status)
	}
}

func TestRegistersBehindNATAndStaysReachable(t *testing.T) {
	run(t, func(r *rig) {
		nat := r.network.NAT("198.51.100.7", simnet.NATConfig{Timeout: 30 * time.Second})
		registrar := r.registrar(nodeAddress)
		r.server = r.start(nat.Host("192.168.1.2"), nil, r.account("example.net", "udp"))
		register := r.admit(registrar, 9*time.Second) // the first server of the SRV records is dead
		r.want(register, 0, fmt.Sprintf("Contact: <sip:4930@%s>", register.Source), "Expires: 120")
		r.wantRegistration(Registered, "")
		r.admit(registrar, 11*time.Second)

		time.Sleep(55 * time.Second)
		call := registrar.NewCall(siptest.Invite{Called: "4930"})
		invite := call.NewRequest("INVITE", call.SDP())
		invite.Source = register.Source
		r.want(call.Do(invite), 200, "c=IN IP4 198.51.100.7", fmt.Sprintf("Contact: <sip:4930@%s>", register.Source))
		ack := call.NewRequest("ACK", "")
		ack.Source = register.Source
		registrar.Send(ack)
		r.answered()

		r.admit(registrar, 6*time.Second, "Contact: <sip:4930@203.0.113.1>;expires=5", "Contact: "+register.Header("Contact")+";expires=40")
		start := time.Now()
		if r.admit(registrar, time.Minute); time.Since(start) != 20*time.Second {
			r.Errorf("a lease of 40 s was renewed after %v", time.Since(start))
		}
	})
}

// cluster is the view of one of several servers.
type cluster struct {
	self    identity.Name
	servers *sync.Map // of the live nodes, by name; nil for one that is starting
}

func (c cluster) Alive() (all []member.Member) {
	for name := range c.servers.Range {
		all = append(all, member.Member{Name: name.(identity.Name), Self: name == c.self})
	}
	return all
}

func (c cluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c cluster) respond(ctx context.Context, peer member.Member, request []byte) (response []byte, err error) {
	if s, _ := c.servers.Load(peer.Name); s != nil {
		response, _ = testrpc.Post(ctx, s.(*Server).ServeElection, c.self, request)
	}
	return response, nil
}

func TestOneNodeRegistersAndTheNextTakesOver(t *testing.T) {
	run(t, func(r *rig) {
		registrar, account := r.registrar(nodeAddress), r.account("192.0.2.1", "udp")
		var mu sync.Mutex
		contacts := map[netip.Addr]bool{}
		go func() {
			for {
				select {
				case m := <-registrar.Inbox:
					mu.Lock()
					if contacts[m.Source.Addr()] = true; m.Header("Expires") == "0" {
						delete(contacts, m.Source.Addr())
					}
					mu.Unlock()
					registrar.Send(m.Reply(200))
				case <-r.Context().Done():
					return
				}
			}
		}()
		// By rank: a node that is starting, a node without the trunk, and eight with it.
		names := directory.Rank("trunk provider", []identity.Name{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"})
		alive, hosts, servers := new(sync.Map), map[int]*simnet.Host{}, map[int]*Server{}
		alive.Store(names[0], nil)
		for i := 1; i < len(names); i++ {
			hosts[i] = r.network.Host(fmt.Sprint("203.0.113.", i))
			servers[i] = r.start(hosts[i], func(o *Options) { o.Cluster = cluster{names[i], alive} })
			alive.Store(names[i], servers[i])
		}
		for i := 2; i < len(names); i++ {
			_ = servers[i].Configure([]config.Trunk{account})
		}
		want := func(after time.Duration, nodes ...int) {
			r.Helper()
			time.Sleep(after)
			mu.Lock()
			defer mu.Unlock()
			if len(contacts) != len(nodes) || slices.ContainsFunc(nodes, func(i int) bool { return !contacts[hosts[i].Addr()] }) {
				r.Fatalf("the registrar has %v, want the nodes %v", contacts, nodes)
			}
		}
		want(time.Minute, 2)
		servers[2].Drain(true)
		want(7*time.Second, 3)
		_ = servers[3].Close()
		want(7*time.Second, 4)
		hosts[4].Close()
		alive.Delete(names[4])
		want(2*time.Second, 4, 5) // a dead node's contact has to expire
		r.network.Cut(hosts[5], r.trunk)
		want(30*time.Second, 4, 5, 6)
		r.network.Mend(hosts[5], r.trunk)
		want(time.Minute, 4, 5)
	})
}

func TestFailedRegistrationsAreReported(t *testing.T) {
	run(t, func(r *rig) {
		r.restart(nil, r.account("nowhere.example.net", "udp"))
		r.wantRegistration(Failed, "no such host")
		r.restart(nil, r.account("192.0.2.99", "udp"))
		time.Sleep(9 * time.Second)
		r.wantRegistration(Failed, "192.0.2.99:5060 over udp: no response")

		registrar := r.registrar(nodeAddress)
		r.restart(nil, r.account("192.0.2.1", "udp"))
		for range 2 {
			registrar.Send(receive(r, registrar.Inbox, time.Second, "REGISTER").Reply(401, challenge))
		}
		r.wantRegistration(Failed, "refuses the account or its password: 401")
		time.Sleep(refusedRetry - time.Second)
		if len(registrar.Inbox) > 0 {
			r.Error("the node insists on a wrong password")
		}
		registrar.Send(receive(r, registrar.Inbox, 3*time.Second, "REGISTER").Reply(423, "Min-Expires: 600"))
		r.want(r.admit(registrar, time.Second), 0, "Expires: 600")
		r.wantRegistration(Registered, "")
	})
}

func TestChangedMappingReplacesTheContact(t *testing.T) {
	run(t, func(r *rig) {
		registrar := r.registrar(nodeAddress)
		r.restart(nil, r.account("192.0.2.1", "udp"))
		r.admit(registrar, time.Second)
		for _, want := range []string{"!expires=0", "Contact: <sip:4930@198.51.100.1:7777>\r\nContact: <sip:4930@198.51.100.1:5060>;expires=0"} {
			register := receive(r, registrar.Inbox, 11*time.Second, "REGISTER")
			r.want(register, 0, want)
			reply := register.Reply(200)
			reply.Headers[0] = regexp.MustCompile(`rport=\d+`).ReplaceAllString(reply.Headers[0], "rport=7777")
			registrar.Send(reply)
		}
		r.wantRegistration(Registered, "")
	})
}

func TestRegistersOverTLSAndReconnects(t *testing.T) {
	run(t, func(r *rig) {
		certificate := newCertificate("live.example.net")
		plain, _ := r.trunk.Listen("tcp", ":5061")
		listener := tls.NewListener(plain, &tls.Config{Certificates: []tls.Certificate{certificate.TLS()}})
		accept := func() *tls.Conn {
			conn, _ := listener.Accept()
			_ = conn.(*tls.Conn).Handshake()
			return conn.(*tls.Conn)
		}
		trusted, _ := certificate.PEM()
		stranger, _ := newCertificate("live.example.net").PEM()
		trunk := r.account("live.example.net.", "tls")
		trunk.Account.CAFile = r.write("ca", string(stranger))
		r.restart(nil, trunk)
		accept()
		r.wantRegistration(Failed, "certificate")

		trunk.Account.CAFile = r.write("ca", string(trusted))
		r.restart(nil, trunk)
		var earlier *answered
		for range 2 {
			start, conn := time.Now(), accept()
			registrar := siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TLS")
			r.want(r.admit(registrar, time.Second), 0, fmt.Sprintf("Contact: <sip:4930@%s;transport=tls>", conn.RemoteAddr()))
			if time.Since(start) > 4*time.Second {
				r.Errorf("connecting took %v", time.Since(start))
			}
			if earlier != nil {
				earlier.HangUp()
				r.want(receive(r, registrar.Inbox, time.Second, "BYE on the new connection"), 0, "BYE sip:")
			}
			var call *siptest.Call
			call, earlier = r.dial(registrar, siptest.Invite{})
			r.wantAudio(call, earlier)
			_ = conn.Close()
		}
	})
}
