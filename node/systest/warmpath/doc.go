// Package warmpath tests the warm path to a participant's standby, in whole clusters and virtual time. It contains only tests.
//
// Two people talk, 30 ms from the nodes. Their clients do nothing by themselves, like Jitsi's in the first seconds of an outage, and
// choose their uplink as Chromium or as Firefox does. All is judged at the clients. At the end of every test:
//
//   - nobody has lost a session or was seen to leave, and audio, video and chat flow both ways;
//   - no SRTP index has protected two different packets;
//   - two nodes have never sent to one client for longer than a round trip.
//
// A test that expects new keys checks only the SRTP indices and the video.
//
// The long tier runs every combination, and an hour on a bad link. With -v the tests print the gaps, and with -warmpath.log also what
// nodes and clients log.
package warmpath
