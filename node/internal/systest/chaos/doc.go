// Package chaos tests whole nodes under ordinary actions in random order. It has tests only.
//
// Three nodes run on tools/simnet in virtual time, with everything but TURN and DNS. Their clients use XMPP, ICE, DTLS, SRTP and the
// bridge channel, and recover from failures only as the page does. For 40 s a seed picks what the clients do (actions_test.go), and
// when one node at a time drains, stalls, is killed or loses power (faults_test.go). In one storm of five all nodes restart at once.
//
// All the time (roster_test.go), nobody is seen to leave and come again, and nobody is listed 5 s after saying goodbye.
//
// After 15 s of calm (check_test.go):
//
//   - every roster lists the participants of its room with their mute state, and nobody else, and shows the same one moderator;
//   - the first moderator is still that, also after reloads and restarts, and a locked room still asks for its password (rights_test.go);
//   - everybody receives each open microphone, and the videos that they asked for in that height, on the SSRCs that they were told;
//   - a NACK is answered, and a chat message reaches everybody once;
//   - nobody was thrown out or lost their session, but for those who had joined or moved just as their node failed, and
//     when all nodes restarted.
//
// A participant who could not say goodbye may stay in rosters until its session has expired; the checks are then repeated. In the end
// everybody leaves, and no node may hold a room or a goroutine.
//
// crash_test.go plays single failures at chosen moments.
//
// A feature adds its actions to the table in actions_test.go and what must hold for them to check_test.go.
//
//	go test ./node/internal/systest/chaos                        the fixed seeds; with -tags long, 100 random ones
//	go test ./node/internal/systest/chaos -chaos.seeds=500       seeds 1 to 500
//	go test ./node/internal/systest/chaos -chaos.seed=7 -v       one seed, with the log of nodes and clients
//
// A seed fixes the actions and their times. It does not fix the order of goroutines that wake at the same instant, so a failure may
// need -count to show again.
package chaos
