// Package failover lets a standby take a client's media over within half a second of its holder's death, whatever the
// client does. It is the driver of [plan.Lease].
//
//	holder                                  client                    standby (has the client's record)
//	WarmPath ───────────────────────────────────────────────────────▶ ICE session, room replica
//	ICE restart with both nodes' candidates ──▶ │ ◀── checks ───────  never nominates
//	WarmPath, armed ────────────────────────────────────────────────▶
//	◀═══════════════════════════ heartbeats every 20 ms ════════════▶
//	230 ms without an echo: fence ────────────▶ │
//	                                            │ ◀── claim ────────  400 ms of silence
//	                                            │ ─── uplink ───────▶ adopts the record, and sends
//
// # Arming
//
// Once a participant has media and a standby record, its holder arms a warm path: an ICE restart that offers the
// standby's candidates beside its own, under the same credentials. It arms again after any other ICE restart, and when
// the standby changes. A join is not slowed down, and the standby never sees a DTLS handshake. A client that ignores
// ICE restarts is asked once per standby, and stays unarmed. So does one with SCTP, whose keys never leave its node.
// One that answers but does not connect is asked three times.
//
// # One owner
//
// Silence does not tell a dead node from a failed link, and two nodes have no third to ask. The client can tell, because
// it reaches both. A holder that loses its standby fences it: it nominates its own pair with a number that outranks the
// standby's, and restarts ICE without the standby. A standby that loses its holder waits longer, and then claims the
// client: it nominates, sends no media, and calls the client's watcher ([Service.Watch]). It adopts the record only if
// the client's uplink arrives or the client resumes. Otherwise it yields, when it hears the holder again or after 10 s.
//
// A client that watches is claimed after 300 ms, and after 100 ms if it has lost the holder too ([Service.Suspect]). One
// that stops watching during the silence has been fenced, and is not claimed.
//
// A holder that was paused, or whose fence came too late, has lost the client. It learns that from the room, or from the
// client (node/edge, "Contested clients"). The standby continues with SRTP indices that the holder has left to it
// ([session.Ceilings]).
//
// A holder fences a path until the standby has confirmed that it is closed.
//
// # Limits
//
// A standby has at most one path and one watcher per record, so cascade/standby limits them. Each arming and each
// adoption has a goroutine while it lasts. One more runs while there is a path.
package failover
