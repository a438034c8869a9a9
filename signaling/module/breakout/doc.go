// Package breakout is the room module for breakout rooms.
//
// A breakout room is a room of its own, with its own state and the modules that are not marked Meeting. Whoever is in
// one stays an occupant of the main room, with a Place. The Meeting modules run in the main room only, and serve its
// occupants wherever they are.
//
// A breakout room's sequencer copies the Inherited fields of the main room at first and after each change
// (rules.go), so a new restriction needs only to be listed there. A moderator may change a rule in one breakout
// room, and the later change wins.
//
// Besides Jitsi's requests, <breakout_rooms type="features/breakout-rooms/..."/> has these types:
//
//	assign, recall       send the main room's participants to the smallest rooms, and everybody back
//	timer, broadcast     with seconds until the recall, and with a text for all rooms
//	talk on="true"       lifts audio moderation and starting muted in the breakout rooms
//	close on="true"      refuses a participant any breakout room but the assigned one, and moves it there from the main room
//	help on="true"       from anybody in a breakout room: calls the moderators until one comes, or until the recall
//
// The component also takes Jibri's requests to stop, pause and resume the main room's recordings. The list of rooms
// (list.go) gains "closed", "talk" (while there is a rule to lift), "outputs" and "recalledAt"; a room gains "help"
// and "assigned", and a participant "raisedHand". Assignments belong to the person. They and the recall have times, by
// which a client that has reloaded sees whether it was moved meanwhile.
package breakout
