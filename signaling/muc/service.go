package muc

// serviceHost is the label below the domain at which the node's own occupants have their JIDs. No client can bind a JID there.
const serviceHost = "service."

// ServiceJID returns the full JID of an occupant that a feature of the node speaks for. It enters a running meeting
// where a guest could, and never moderates.
func ServiceJID(domain, nick string) string { return nick + "@" + serviceHost + domain + "/" + nick }

func (c *Config) isService(jid string) bool { return isAt(jid, serviceHost, c.Domain) }

// IsCompanion reports whether a JID is that of a caller or a service. Both leave when the last participant has gone.
func IsCompanion(domain, jid string) bool {
	return IsCaller(domain, jid) || isAt(jid, serviceHost, domain)
}

// isGateway reports whether a node speaks for the occupant, which can therefore neither moderate nor read.
func (c *Config) isGateway(jid string) bool {
	return c.isEncoder(jid) || c.isCaller(jid) || c.isService(jid)
}
