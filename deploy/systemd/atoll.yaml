# /etc/atoll/atoll.yaml: every flag of `atoll run` is a key here. `atoll check` validates this file.
# With everything commented out, the node serves meetings at http://localhost:8080.

# The public host name. Setting it enables HTTPS on :443.
#domain: meet.example.org
# Its certificate comes from a CA by ACME (acme: letsencrypt), or from these files.
#tls-cert: /etc/atoll/tls/fullchain.pem
#tls-key: /etc/atoll/tls/privkey.pem

# Plain HTTP: off, or 127.0.0.1:8080 to serve only a reverse proxy on this machine.
#http: off

# To join a cluster, name any of its nodes and copy /etc/atoll/secret from there. The first node needs no join.
#join: [198.51.100.7]

# Branding of the page: title, logo, colours and links. The manual lists all keys.
#client: {title: Our meetings, imprint: 'https://example.org/imprint'}

# Lets moderators record. Nothing is deleted without a limit.
#recordings: /var/lib/atoll/recordings
#recordings-max-age: 90d

# Telephone dial-in. It opens port 5060, and UDP ports 20000 to 20199 for the audio.
#telephone: {numbers: {DE: '+49 30 1234567'}, trunks: {name: pbx, networks: 192.0.2.0/24}}

# The admin API has no password. Every user of this machine can reach the default, 127.0.0.1:9090, but only root a socket.
#admin: /var/lib/atoll/admin.sock
# Metrics and health alone, for Prometheus on another machine.
#metrics: :9464

#region: eu
#location: 50.1,8.7

# The public address, if the machine is behind NAT (as in most clouds). This can be a list.
#advertise: 192.0.2.7

# Authoritative DNS for the domain, on this node's own addresses. The parent zone must delegate to it.
#dns: ['192.0.2.7:53', '[2001:db8::7]:53']
