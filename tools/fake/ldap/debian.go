package ldap

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Host is where Debian's LDAP servers run, with the users and groups that [Host.OpenLDAP] and [Host.ActiveDirectory]
// list. They need root.
type Host struct {
	IP            string
	CommandPrefix []string // such as ip netns exec NAME; nil for this machine
	// OwnCertificate makes Samba generate its certificate, as a new installation does: for the common name DC1.example.org, without
	// subject alternative names. [Server.Certificate] is then Samba's ca.pem, and [Server.Leaf] its cert.pem.
	OwnCertificate bool
}

const (
	// Base is the base DN of both servers.
	Base = "dc=example,dc=org"
	// Reader is slapd's search account. Its password is "look".
	Reader = "cn=reader," + Base
	// Password is the password of the Active Directory accounts, including reader@example.org.
	Password = "Geheim-2026!"
	// StudentPassword is the one exception.
	StudentPassword = "Student-2026!"
)

type debianServer struct {
	testing.TB
	Host
	*Server
	dir string
}

func (h Host) server(t testing.TB) debianServer {
	t.Helper()
	s := debianServer{t, h, &Server{URL: "ldap://" + h.IP}, t.TempDir()}
	var key []byte
	s.Certificate, key = Certificate(t, h.IP, "dc1.example.org", "dc2.example.org")
	s.write("cert.pem", string(s.Certificate))
	s.write("key.pem", string(key))
	return s
}

func (s debianServer) file(name string) string { return filepath.Join(s.dir, name) }

func (s debianServer) write(name, text string) {
	s.Helper()
	if err := os.WriteFile(s.file(name), []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
}

func (s debianServer) read(name string) []byte {
	s.Helper()
	contents, err := os.ReadFile(s.file(name))
	if err != nil {
		s.Fatal(err)
	}
	return contents
}

func (s debianServer) command(argv ...string) *exec.Cmd {
	argv = append(append([]string{}, s.CommandPrefix...), argv...)
	c := exec.Command(argv[0], argv[1:]...)
	c.Env = append(os.Environ(), "LDAPTLS_CACERT="+s.file("cert.pem"))
	if s.OwnCertificate {
		c.Env = append(c.Env, "LDAPTLS_REQCERT=never") // the certificate does not name the address
	}
	return c
}

func (s debianServer) run(input string, argv ...string) {
	s.Helper()
	c := s.command(argv...)
	c.Stdin = strings.NewReader(input)
	if out, err := c.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v\n%s", c, err, out)
	}
}

// serve runs a server until the test ends, and returns once it responds.
func (s debianServer) serve(argv ...string) {
	s.Helper()
	c := s.command(argv...)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := c.Start(); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGTERM)
		_ = c.Wait()
	})
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		out, err := s.command("ldapsearch", "-x", "-ZZ", "-H", s.URL, "-s", "base", "-b", "").CombinedOutput()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("%s does not answer: %v\n%s", c, err, out)
		}
	}
}

// OpenLDAP runs slapd with the memberof overlay. Users are given as (uid, password) or (password). Anna Ng (anna,
// sésame) is in Math Teachers; she and bob (bob) are in the POSIX group staff. Below ou=people are carl (carl), whose
// employeeType is staff and whose primary group is teachers; dora (dora), a student; Eve Adams (eve), who has no uid;
// and finn (finn), whose first uid, bob2, is a member of staff. cn=atoll,ou=services has the password look.
func (h Host) OpenLDAP(t testing.TB) *Server {
	t.Helper()
	s := h.server(t)
	s.write("slapd.conf", strings.ReplaceAll(`
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
TLSCertificateFile FOLDER/cert.pem
TLSCertificateKeyFile FOLDER/key.pem
security simple_bind=128
database mdb
suffix dc=example,dc=org
rootdn cn=reader,dc=example,dc=org
rootpw look
directory FOLDER
overlay memberof
`, "FOLDER", s.dir))
	s.serve("slapd", "-d", "0", "-f", s.file("slapd.conf"), "-h", s.URL)
	s.run(`
dn: dc=example,dc=org
objectClass: domain
dc: example

dn: uid=Anna,dc=example,dc=org
objectClass: inetOrgPerson
uid: Anna
cn: Anna Ng
sn: Ng
mail: anna@example.org
userPassword: sésame

dn: uid=bob,dc=example,dc=org
objectClass: account
objectClass: simpleSecurityObject
uid: bob
userPassword: bob

dn: cn=Math Teachers,dc=example,dc=org
objectClass: groupOfNames
cn: Math Teachers
member: uid=Anna,dc=example,dc=org

dn: cn=staff,dc=example,dc=org
objectClass: posixGroup
cn: staff
gidNumber: 100
memberUid: Anna
memberUid: bob
memberUid: bob2

dn: ou=services,dc=example,dc=org
objectClass: organizationalUnit

dn: cn=atoll,ou=services,dc=example,dc=org
objectClass: person
sn: atoll
userPassword: look

dn: ou=groups,dc=example,dc=org
objectClass: organizationalUnit

dn: cn=teachers,ou=groups,dc=example,dc=org
objectClass: posixGroup
gidNumber: 200

dn: ou=people,dc=example,dc=org
objectClass: organizationalUnit

dn: uid=carl,ou=people,dc=example,dc=org
objectClass: inetOrgPerson
objectClass: posixAccount
cn: Carl
sn: Carl
employeeType: staff
uidNumber: 1000
gidNumber: 200
homeDirectory: /home/carl
userPassword: carl

dn: uid=dora,ou=people,dc=example,dc=org
objectClass: inetOrgPerson
cn: Dora
sn: Dora
employeeType: student
userPassword: dora

dn: cn=Eve Adams,ou=people,dc=example,dc=org
objectClass: person
sn: Adams
userPassword: eve

dn: uid=finn,ou=people,dc=example,dc=org
objectClass: account
objectClass: simpleSecurityObject
uid: bob2
uid: finn
userPassword: finn
`, "ldapadd", "-ZZ", "-x", "-H", s.URL, "-D", Reader, "-w", "look")
	s.Modify = func(ldif string) { s.run(ldif, "ldapmodify", "-ZZ", "-x", "-H", s.URL, "-D", Reader, "-w", "look") }
	return s.Server
}

// ActiveDirectory runs Samba as the domain controller of example.org. Anna Ng (anna) is in Math-Teachers, which is a
// member of Staff. late must change the password, and off is disabled. Domain Users is a member of Campus.
//
// OU=School has two namesakes. The teacher John Smith has the account name jsmith and the UPN john.smith@school.example. The student Jane Smith has the
// account name s1001, the UPN jsmith@school.example and the password [StudentPassword]. The account noupn has no UPN.
func (h Host) ActiveDirectory(t testing.TB) *Server {
	t.Helper()
	s := h.server(t)
	provision := []string{
		"samba-tool", "domain", "provision", "--realm=EXAMPLE.ORG", "--domain=EXAMPLE", "--adminpass=" + Password, "--server-role=dc", "--dns-backend=NONE",
		"--host-ip=" + h.IP, "--host-name=dc1", "--targetdir=" + s.dir, "--option=interfaces=" + h.IP + "/8", "--option=bind interfaces only=yes",
		"--option=server services=ldap", "--option=log file=" + s.file("log"), "--option=pid directory=" + s.dir,
	}
	if !h.OwnCertificate {
		provision = append(provision, "--option=tls certfile="+s.file("cert.pem"), "--option=tls keyfile="+s.file("key.pem"), "--option=tls cafile="+s.file("cert.pem"))
	}
	s.run("", provision...)
	for _, command := range []string{
		"user create anna " + Password + " --given-name=Anna --surname=Ng --mail-address=anna@example.org", "user create late " + Password + " --must-change-at-next-login",
		"user create off " + Password, "user disable off", "user create reader " + Password,
		"group add Math-Teachers", "group add Staff", "group addmembers Math-Teachers anna", "group addmembers Staff Math-Teachers",
	} {
		s.run("", append(append([]string{"samba-tool"}, strings.Fields(command)...), "-H", s.file("private/sam.ldb"), "-s", s.file("etc/smb.conf"))...)
	}
	s.serve("samba", "--interactive", "--no-process-group", "-s", s.file("etc/smb.conf"))
	s.run(`
dn: OU=School,dc=example,dc=org
objectClass: organizationalUnit

dn: CN=John Smith,OU=School,dc=example,dc=org
sAMAccountName: jsmith
userPrincipalName: john.smith@school.example
`+enabledUser(Password)+`
dn: CN=Jane Smith,OU=School,dc=example,dc=org
sAMAccountName: s1001
userPrincipalName: jsmith@school.example
`+enabledUser(StudentPassword)+`
dn: CN=noupn,OU=School,dc=example,dc=org
sAMAccountName: noupn
`+enabledUser(Password)+`
dn: CN=teachers,OU=School,dc=example,dc=org
objectClass: group
member: CN=John Smith,OU=School,dc=example,dc=org

dn: CN=Campus,OU=School,dc=example,dc=org
objectClass: group
member: CN=Domain Users,CN=Users,dc=example,dc=org
`, "ldapadd", "-ZZ", "-x", "-H", s.URL, "-D", "Administrator@example.org", "-w", Password)
	if h.OwnCertificate {
		s.Certificate, s.Leaf = s.read("private/tls/ca.pem"), s.read("private/tls/cert.pem")
	}
	return s.Server
}

// enabledUser returns the LDIF lines of an account with an ASCII password, which Active Directory takes in quotes and as UTF-16LE.
func enabledUser(password string) string {
	var wide []byte
	for _, b := range []byte(`"` + password + `"`) {
		wide = append(wide, b, 0)
	}
	return "objectClass: user\nuserAccountControl: 512\nunicodePwd:: " + base64.StdEncoding.EncodeToString(wide) + "\n"
}
