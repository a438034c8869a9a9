// Package clusterrules tests with real node processes that a cluster has one set of rules: when it forms, when a node joins, after a power cut,
// after a restore, and through an upgrade and a rollback. It also tests that rights end at all nodes.
//
// The tests run on loopback in a network namespace of their own. A verdict rests on how a node treats clients, not on what it says about its settings.
package clusterrules
