package room

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// savedStates returns the saved state of a meeting at delta after each write, and advances the time by a second.
func (b *harness) savedStates(meeting string, writes ...Write) (all []State) {
	r := NewReplica(Config{Schema: testSchema, Self: delta, Room: "room", Incarnation: uint64(At(b.now))})
	r.Create(b.now, meeting)
	for _, w := range writes {
		if _, err := r.Write(b.now, []Write{w}); err != nil {
			b.Fatal(err)
		}
		all = append(all, r.Save())
	}
	b.now = b.now.Add(time.Second)
	return all
}

// restart replaces alpha and bravo with replicas that each create the room and have not exchanged messages.
func (b *harness) restart() {
	b.partitioned = true
	for _, name := range []identity.Name{alpha, bravo} {
		b.rooms[name] = NewReplica(Config{Schema: testSchema, Self: name, Room: "room", Incarnation: uint64(At(b.now))})
		b.apply(name, b.rooms[name].Create(b.now, "fresh-"+string(name)))
		b.apply(name, b.rooms[name].SetPeers(b.now, []identity.Name{alpha, bravo}))
	}
}

func (b *harness) restore(name identity.Name, saved State) {
	b.apply(name, b.rooms[name].Restore(b.now, saved, 0, false))
	b.settle()
}

func (b *harness) writeAtSequencer(name identity.Name, key, value string) {
	b.write(b.rooms[name].Sequencer(), key, value)
	b.settle()
}

func (b *harness) wantFields(want Values) {
	b.Helper()
	for name, r := range b.rooms {
		got := r.Values()
		maps.DeleteFunc(got, func(key, _ string) bool {
			return key == FieldSequencer.Key || key == FieldRestored.Key || key == FieldIdle.Key
		})
		if diff := cmp.Diff(want, got); diff != "" {
			b.Errorf("room state of %s (-want +got):\n%s", name, diff)
		}
	}
}

func TestRestoreInAnyOrderAtAnyNode(t *testing.T) {
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		for places := range 8 {
			for _, linked := range []bool{false, true} {
				t.Run(fmt.Sprint(order, places, linked), func(t *testing.T) {
					b := newHarness(t, alpha, bravo)
					earlier := b.savedStates("earlier", Write{keyMembersOnly, "1"})
					saved := b.savedStates("ours", Write{keyPassword, "coral"}, Write{FieldAffiliation.Key + "m@x", "owner"},
						Write{FieldAffiliation.Key + "m@x", ""}, Write{keyPassword, ""}, Write{FieldAffiliation.Key + "h@x", "owner"})
					copies := []State{earlier[0], saved[1], saved[4]}
					b.restart()
					b.write(alpha, FieldAffiliation.Key+"first@x", "owner")
					b.write(bravo, keyPassword, "mine")
					b.write(bravo, FieldSubject.Key, "aaaaaaaa 1 mine")
					if linked {
						b.heal()
					}
					for i, k := range order {
						b.restore([]identity.Name{alpha, bravo}[places>>i&1], copies[k])
					}
					b.heal()
					b.wantFields(Values{FieldMeeting.Key: "ours", FieldAffiliation.Key + "h@x": "owner"})
					b.writeAtSequencer(alpha, keyPassword, "sand")
					b.wantFields(Values{FieldMeeting.Key: "ours", FieldAffiliation.Key + "h@x": "owner", keyPassword: "sand"})
				})
			}
		}
	}
}

func TestRestoreMeetingCreatedAtTwoNodes(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.restart()
	b.heal()
	b.writeAtSequencer(alpha, keyPassword, "coral")
	saved, meeting := b.rooms[alpha].Save(), b.rooms[alpha].Value(FieldMeeting.Key)
	b.now = b.now.Add(time.Second)
	b.partitioned = true
	for _, name := range []identity.Name{alpha, bravo} {
		b.rooms[name] = NewReplica(Config{Schema: testSchema, Self: name, Room: "room", Incarnation: uint64(At(b.now))})
		b.apply(name, b.rooms[name].Create(b.now, "after-"+string(name)))
		b.apply(name, b.rooms[name].SetPeers(b.now, []identity.Name{alpha, bravo}))
	}
	b.restore(alpha, saved)
	b.heal()
	b.wantFields(Values{FieldMeeting.Key: meeting, keyPassword: "coral"})
}

func TestProvisionalMeetingYields(t *testing.T) {
	for _, provisionalFirst := range []bool{false, true} {
		for _, second := range []identity.Name{alpha, bravo} {
			b := newHarness(t, alpha, bravo)
			copies := map[bool]State{false: b.savedStates("ours", Write{keyPassword, "coral"})[0]}
			copies[true] = b.savedStates("later", Write{keyMembersOnly, "1"})[0]
			b.restart()
			b.apply(alpha, b.rooms[alpha].Restore(b.now, copies[provisionalFirst], 0, provisionalFirst))
			b.apply(second, b.rooms[second].Restore(b.now, copies[!provisionalFirst], 0, !provisionalFirst))
			b.heal()
			b.wantFields(Values{FieldMeeting.Key: "ours", keyPassword: "coral"})
		}
	}
}

func TestNewerCopyUndoesWritesOnlyWhenModeratorsDiffer(t *testing.T) {
	for name, c := range map[string]struct {
		newer Write
		want  Values
	}{
		"same moderators": {Write{keyMembersOnly, "1"}, Values{FieldMeeting.Key: "ours", FieldModerator.Key + "aaaaaaaa": "1", keyMembersOnly: "1"}},
		"one was demoted": {Write{FieldModerator.Key + "aaaaaaaa", ""}, Values{FieldMeeting.Key: "ours", keyPassword: "coral"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newHarness(t, alpha, bravo)
			saved := b.savedStates("ours", Write{keyPassword, "coral"}, Write{FieldModerator.Key + "aaaaaaaa", "1"}, c.newer)
			b.restart()
			b.heal()
			b.restore(alpha, saved[1])
			b.writeAtSequencer(alpha, keyPassword, "")
			b.restore(bravo, saved[2])
			b.wantFields(c.want)
		})
	}
}

func TestRestoreReadmitsAtEveryNode(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	saved := b.savedStates("ours", Write{keyPassword, "coral"})
	b.restart()
	b.heal()
	b.join(alpha, "aaaaaaaa")
	b.join(bravo, "bbbbbbbb")
	b.settle()
	b.take()
	b.restore(bravo, saved[0])
	effects := b.take()
	b.want(alpha, occupantEffects(effects[alpha]), "room.MeetingChanged", "vanished bravoaaaaa bbbbbbbb 5")
	b.want(bravo, occupantEffects(effects[bravo]), "room.MeetingChanged", "vanished alphaaaaaa aaaaaaaa 5")
}

func TestRestoreLeavesAnOldRoomAlone(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.runFor(RestoreWindow)
	b.restore(alpha, b.savedStates("ours", Write{keyPassword, "coral"})[0])
	b.wantFields(Values{FieldMeeting.Key: "meeting"})
}

// An isolated node restores a meeting that still runs at another node.
func TestRestoreWhileMeetingIsLiveElsewhere(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.write(alpha, keyPassword, "coral")
	b.write(alpha, FieldAffiliation.Key+"m@x", "owner")
	saved := b.rooms[alpha].Save()
	b.partition()
	b.write(alpha, keyPassword, "")
	b.write(alpha, FieldAffiliation.Key+"m@x", "")
	b.write(alpha, keyMembersOnly, "1")
	b.sleep(time.Second)
	b.rooms[bravo] = NewReplica(Config{Schema: testSchema, Self: bravo, Room: "room", Incarnation: uint64(At(b.now))})
	b.apply(bravo, b.rooms[bravo].Create(b.now, "fresh"))
	b.restore(bravo, saved)
	b.apply(bravo, b.rooms[bravo].SetPeers(b.now, []identity.Name{alpha}))
	b.heal()
	b.wantFields(Values{FieldMeeting.Key: "meeting", keyMembersOnly: "1"})
}

func TestSaveLeavesOutMembersFirst(t *testing.T) {
	b := newHarness(t, alpha)
	b.write(alpha, keyPassword, "coral")
	b.write(alpha, FieldAffiliation.Key+"host@x", "owner")
	b.write(alpha, FieldAffiliation.Key+"banned@x", "outcast")
	for i := range 1000 {
		b.write(alpha, fmt.Sprintf("%s%d@x", FieldAffiliation.Key, i), "member")
	}
	saved := b.rooms[alpha].Save()
	got := []string{saved.Read(testSchema).Value(FieldMeeting.Key), saved.Read(testSchema).Value(keyPassword), saved.Read(testSchema).Value(FieldAffiliation.Key + "host@x"), saved.Read(testSchema).Value(FieldAffiliation.Key + "banned@x")}
	if size := saved.store(testSchema).bytes; size > maxSavedBytes || size < maxSavedBytes-100 || !slices.Equal(got, []string{"meeting", "coral", "owner", "outcast"}) {
		t.Errorf("%d bytes with %q", size, got)
	}
}

func TestSaveLeavesOutExpendableFieldsThenOtherFamilies(t *testing.T) {
	member := FieldAffiliation.Of("member@x").Key
	for flood, want := range map[string][]string{
		fieldVote.Key: {"member", "first", ""},
		fieldNote.Key: {"member", "", ""},
	} {
		b := newHarness(t, alpha)
		b.write(alpha, member, "member")
		b.write(alpha, fieldNote.Of("first").Key, "first")
		b.write(alpha, fieldVote.Of("first").Key, "first")
		for i := range 1000 {
			b.write(alpha, fmt.Sprint(flood, i), "later")
		}
		saved := b.rooms[alpha].Save().Read(testSchema)
		if got := []string{saved[member], fieldNote.Of("first").Get(saved), fieldVote.Of("first").Get(saved)}; !slices.Equal(got, want) {
			t.Errorf("with many of %s, %q are saved, want %q", flood, got, want)
		}
	}
}
