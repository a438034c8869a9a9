// Package backchannel carries text between the viewers of a broadcast and their node: the stage's title and speaker,
// captions, questions, polls and invitations on stage.
//
// A [Hub] serves the viewers of one room at one node, each on goroutines of its own. The room's loop never hears from
// a single viewer. A [Relay], which is a part of the conference, takes what the hub has gathered every 500 ms, and gives
// it a view of the room in which every message is serialized once. A viewer that reads slowly skips to the latest view.
//
// # Messages
//
// Each is a JSON object with a "type". Both sides ignore types and members that they do not know. The manual lists them
// (deploy/docs/use/broadcasts.md). The node's messages are state and not events: a new channel gets all of them again.
//
// # Who a viewer is
//
// The first message, hello, has a random token that the page keeps. A viewer is its login, or else that token, so it
// stays the same at any node and after a reload.
//
// # Votes
//
// Ballots are too many for the room state. Every node of the room keeps those of the open polls in memory, the latest
// of each viewer, and sends its viewers' new ones to the others in one frame per interval. The sequencer writes only the
// sums. Nodes compare checksums every 5 s, and one that differs is sent the ballots, as is the sequencer when a poll
// closes: all of them by three nodes, and by each other node those that were cast there.
// A page also repeats its votes on a new channel, so a vote is lost only if its viewer has left and no node
// that had it survives.
//
// # Questions
//
// A node repeats its viewers' questions to the sequencer until they are in the room state. It runs the sequencer's
// checks on its own copy of that state, and so refuses a question without an answer from there.
package backchannel
