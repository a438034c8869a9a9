// Package operations tests what an operator sees and does in a cluster: the admin API's routes for rooms, webhooks,
// BOSH behind a load balancer, and XMPP over TCP.
// Three whole nodes run on tools/simnet in virtual time. It contains only tests.
package operations
