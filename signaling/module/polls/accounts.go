package polls

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// fieldVoterAccount is the digest of the account to which a [fieldBallot] belongs, by the same id.
var fieldVoterAccount = room.Field[string]{Key: "voter/", Codec: room.String, Confirmed: true, Expendable: 2}

// devicesOf returns the other occupants who are logged in to the same account.
func devicesOf(r module.Room, o module.Occupant) []module.Occupant {
	if o.User == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Occupants()), func(other module.Occupant) bool {
		return other.User != o.User || other.Person == o.Person
	})
}

// electorate reads the ballots of open polls so that an account has one vote in each.
type electorate struct {
	state room.Values
	ids   map[string][]string // of the ballots, by account
}

func readElectorate(state room.Values) electorate {
	e := electorate{state, make(map[string][]string)}
	for _, id := range fieldVoterAccount.Subjects(state) {
		account := fieldVoterAccount.Of(id).Get(state)
		e.ids[account] = append(e.ids[account], id)
	}
	return e
}

// siblings returns the ids of all ballots of the account that has one, and none for a guest's.
func (e electorate) siblings(id string) []string { return e.ids[fieldVoterAccount.Of(id).Get(e.state)] }

// counted returns a ballot without the votes that its account has replaced on the other side of a partition.
func (e electorate) counted(id string) ballot {
	b := readBallot(e.state, id)
	for _, sibling := range e.siblings(id) {
		for key, other := range readBallot(e.state, sibling).votes {
			own := b.votes[key]
			isLater := other.at > own.at || other.at == own.at && sibling > id
			if other.choices != 0 && isLater {
				delete(b.votes, key)
			}
		}
	}
	return b
}

func (e electorate) voters() (all []voter) {
	for _, id := range fieldBallot.Subjects(e.state) {
		all = append(all, voter{id, e.counted(id)})
	}
	return all
}

// choicesOf returns what an account has chosen in a poll.
func (e electorate) choicesOf(account, key string) (choices uint64) {
	for _, id := range e.ids[account] {
		choices |= e.counted(id).votes[key].choices
	}
	return choices
}

// withdrawElsewhere returns the writes that withdraw what the account of from has voted on its other devices.
func withdrawElsewhere(r module.Room, from module.Occupant, key string) (writes []room.Write) {
	if from.User == "" {
		return nil
	}
	ids := readElectorate(r.State).ids[digest(from.User)]
	for _, device := range devicesOf(r, from) { // it may have voted before it logged in
		ids = append(ids, device.ID)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if b := readBallot(r.State, id); id != from.ID && b.votes[key].choices != 0 {
			b.votes[key] = vote{at: b.votes[key].at}
			writes = append(writes, fieldBallot.Of(id).Set(b.encode()))
		}
	}
	return writes
}
