package mapper

import (
	"fmt"
	"strings"

	"mellium.im/xmpp/jid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const lobbyPrefix, breakoutPrefix = "lobby.", "breakout."

// Main returns the main room of a room as nodes know it, and the id of the breakout room. For a main room it returns the
// room itself and "".
func (m Mapper) Main(address string) (main, breakout string) {
	local, host, _ := strings.Cut(address, "@")
	id, ok := strings.CutSuffix(host, "."+breakoutPrefix+m.Domain)
	if !ok || !isBreakoutID(id) {
		return address, ""
	}
	return local + "@" + m.Rooms(), id
}

// Breakout returns the address by which nodes know a breakout room of a main room.
func (m Mapper) Breakout(main, id string) string {
	return localPart(main) + "@" + id + "." + breakoutPrefix + m.Domain
}

// Lobby returns the address of the lobby of a main room, or of the main room of a breakout room.
func (m Mapper) Lobby(address string) string {
	return localPart(address) + "@" + lobbyPrefix + m.Domain
}

// FindLobby returns the main room of the lobby that an address is in. ok is false for any other address.
func (m Mapper) FindLobby(address string) (main string, ok bool) {
	bare, _, _ := strings.Cut(address, "/")
	local, host, _ := strings.Cut(bare, "@")
	if !strings.EqualFold(host, lobbyPrefix+m.Domain) {
		return "", false
	}
	found, ok, err := m.Find(local + "@" + m.Rooms())
	return found.JID.String(), ok && err == nil
}

// Public returns the address that clients are given for a room.
func (m Mapper) Public(address string) string {
	local := localPart(address)
	if _, id := m.Main(address); id != "" {
		return id + "." + local + "@" + breakoutPrefix + m.Domain
	}
	if tenant, name := Split(local); tenant != "" {
		return name + "@" + prefixes[0] + tenant + "." + m.Domain
	}
	return address
}

func (m Mapper) findBreakout(local, resource string) (found Room, ok bool, err error) {
	id, name, _ := strings.Cut(local, ".")
	if !isBreakoutID(id) || name == "" {
		return Room{}, true, fmt.Errorf("%.40q is no breakout room", local)
	}
	found.JID, err = jid.New(name, id+"."+breakoutPrefix+m.Domain, resource)
	if err != nil {
		return Room{}, true, fmt.Errorf("%.40q: %w", local, err)
	}
	found.As = m.Public(found.JID.Bare().String())
	return found, true, nil
}

// isBreakoutID reports whether id has eight hexadecimal digits, as an endpoint id has.
func isBreakoutID(id string) bool {
	_, err := room.ParseEndpointID(id)
	return err == nil
}

func localPart(address string) string {
	local, _, _ := strings.Cut(address, "@")
	return local
}
