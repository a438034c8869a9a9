// Package operations tests what an operator sees and does in a cluster: the admin API's routes for rooms, webhooks,
// BOSH behind a load balancer, XMPP over TCP, and broadcasts.
// Three whole nodes run on tools/testcluster in virtual time. It contains only tests.
package operations
