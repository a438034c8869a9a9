// Package lobby serves the guests who wait to be admitted to a room, and shows them to its moderators. It speaks the
// protocol of Jitsi's mod_muc_lobby_rooms: the lobby looks like a second multi-user chat room. It is an engine package.
//
// The lobby decides nothing about admission. The room refuses the join of anybody who is no member (signaling/module),
// and a moderator makes a guest a member by an invitation (signaling/muc). The lobby watches the room through [Meeting].
//
// # Guests
//
// A guest is no occupant of the room. It gets its own presence, and then one of these:
//
//	it became a member           an invitation from the room, with the room's password
//	a moderator kicked it        unavailable presence with status 307
//	the lobby was switched off   unavailable presence with a destroy element that names the room
//	the meeting has ended        the same without the name, at once or when the room has been empty for 15 s
//
// A guest who is a member already when it knocks is invited without the password, which may have been set to keep it
// out.
//
// Of a guest's presence only the name and the email address are kept, and an empty identity element tells hosts that it
// has logged in. Messages are refused. At most [MaxGuests] wait in one lobby; knocks at different nodes within one round trip
// can exceed that.
//
// A telephone caller waits whether or not the lobby is on, and moderators may join the lobby for as long as one does.
//
// # Hosts
//
// A moderator who joins the lobby gets the presence of every guest whose socket is connected. The lobby remembers which
// guests each host was shown and sends the difference, so a host that moves to another node ([Lobby.Export],
// [Lobby.Import]) misses nothing.
//
// # Several nodes
//
// Each node publishes its guests, and those whom its hosts have denied, on every change and every 2 s. A list that is
// not renewed for 6 s is dropped. A guest's place does not move with its session: the client knocks again.
package lobby
