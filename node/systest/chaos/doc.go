// Package chaos tests whole nodes with ordinary user actions and node failures in random order. It contains only tests.
//
// Three nodes run on tools/simnet in virtual time, with everything except TURN and DNS. Their clients use XMPP, ICE,
// DTLS, SRTP and the bridge channel, and recover from failures only in the ways that the page does. For 40 s, a seed
// determines what the clients do (actions_test.go) and when a node drains, stalls, is killed or loses power, one node
// at a time (faults_test.go). In one run out of five, all nodes restart at once.
//
// Two invariants hold throughout the run (roster_test.go): no participant is seen to leave and rejoin, and none is
// still listed 5 s after leaving. A third is judged at each client, also in partitions: two nodes never send to it for longer
// than the cluster's longest round trip. A packet that its owner sends over two paths during a move counts for neither node.
//
// After a quiet period of 15 s, the test checks (check_test.go) that:
//
//   - every roster lists exactly the participants of its room, with their mute state, and shows the same single
//     moderator;
//   - the first moderator still has that role unless it has hung up, even after reloads and restarts, and a locked room
//     still requires its password (rights_test.go);
//   - every participant receives each unmuted microphone, and each video that it requested at the requested height, on
//     the SSRCs that were signalled to it;
//   - a NACK is answered, and a chat message reaches every participant exactly once;
//   - no participant was removed or lost its session, unless it had joined or moved just as its node failed, or all
//     nodes restarted.
//
// A participant that could not leave cleanly may stay in rosters until its session expires, and the checks are then
// repeated. Finally all participants leave, and no node may still hold a room or leak a goroutine.
//
// TestModulesChaos (modules_test.go) runs the same seeds on a meeting with a lobby, breakout rooms, polls and
// moderation, and aims most faults at the sequencer's node. It also checks that no acknowledged vote is lost or counted
// twice, that audio moderation holds, and that a stranger who keeps knocking neither enters nor learns anything, except
// in the 15 s after all nodes have restarted.
//
// TestRecordingChaos (recording_test.go) runs them on a recorded meeting. Everybody must know of the recording, and it
// must end as one file of about the meeting's length, without spares.
//
// TestAccessChaos (access_test.go) runs a locked meeting on ten nodes with round trips of 10 to 280 ms. It adds
// partitions between nodes and outages of a node together with its clients, and a fault lasts up to 70 s. Two strangers
// try one node after the other. They, and guests who stand in for the host, use every moderator's role that they get. An
// oracle checks each stanza, bridge message and RTP packet against its receiver's right to it (oracle_test.go). In the
// end the host alone moderates, all members hear each other, and the lock holds.
//
// Where a check accepts a lost session, a lingering participant or an early entry, it names an excuse. Excuses are
// counted, and have a budget for each run and for a series of seeds (excuses_test.go).
//
// crash_test.go and recall_test.go inject single failures at chosen moments, and partition_test.go single partitions.
// hosting_test.go plays single scenarios of the modules.
//
// A new feature adds its actions to the table in actions_test.go and its invariants to check_test.go.
//
//	go test ./node/systest/chaos                        the fixed seeds; with -tags long, also 100 or 300 random ones
//	go test ./node/systest/chaos -chaos.seeds=500       seeds 1 to 500
//	go test ./node/systest/chaos -chaos.seed=7 -v       one seed, with the log of nodes and clients
//
// A seed fixes the actions and their times. It does not fix the order of goroutines that wake at the same instant, so
// reproducing a failure may need -count.
package chaos
