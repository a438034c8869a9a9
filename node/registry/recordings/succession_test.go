package recordings

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

// released returns a record as an earlier release rewrites it.
func released(r ownership) ownership {
	heir := Heir{User: r.User, NeedsLogin: r.Heir.NeedsLogin, Edited: r.Edited}
	return ownership{Room: r.Room, Heir: heir, Generation: r.Generation}
}

// recordUnbound returns the ID of an earlier release's recording.
func (s *site) recordUnbound(roomID, key string) string {
	id := s.record("", "")
	must(s.t, s.records.Put(id, ownership{Room: roomID, Heir: Heir{User: key}}))
	return id
}

func TestSuccessorGetsNothingOfTheNewcomer(t *testing.T) {
	for _, pause := range []time.Duration{0, 2 * settleInterval} {
		atSite(t, func(t *testing.T, s *site) {
			go s.WriteDepartures(t.Context(), func(string) {})
			links := []string{s.unnamedLink(s.record("", "ann")), s.unnamedLink(s.recordUnbound("", "account:ann"))}
			time.Sleep(time.Second)
			s.replace("ann")
			s.record("", "ann")
			time.Sleep(pause)
			s.wantList("3 owner", "ann", "")
			for _, want := range []int{2, 0} {
				s.wantOpens(sharelink.ErrRevoked, links...)
				moved, err := s.Transfer("account:ann", rights.Ref{Key: "account:bob"})
				must(t, err)
				equal(t, "moved", moved, want)
			}
			s.wantList("3 owner", "ann", "")
			s.wantList("2 owner, 1 owner", "bob", "")
		})
	}
}

func TestDeparturesReachAnEarlierRelease(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		id := s.record("", "ann")
		link, _ := s.Verify(time.Now(), s.meetingLink(id, "", "cem", ""))
		time.Sleep(time.Second)
		s.replace("ann")
		s.replace("cem")
		var revoked []string
		for range 2 {
			must(t, s.writeDepartures(func(holder string) { revoked = append(revoked, holder) }))
		}
		r, _ := s.records.Get(id)
		equal(t, "record", released(r), ownership{Heir: Heir{Edited: 1}, Generation: link.Generation + 1})
		equal(t, "revoked", revoked, []string{link.Holder})
		equal(t, "regained", mergeOwnership(r, released(r)), r)
		equal(t, "regained in the other order", mergeOwnership(released(r), r), r)
	})
}

func TestDisplayNameOwnsOnlyUnboundRecordings(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		id := s.recordUnbound("", "account:ann")
		s.record("", "ann")
		s.wantList("1 owner", "~ann", "")
		s.wantOpens(nil, s.call(200, "~ann", "GET /owned-recordings/"+id, "").Token)
	})
}

func TestOwnerWhomAnEarlierReleaseHasSetKeepsHerLinks(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(maths)
		link := s.unnamedLink(s.recordUnbound(room.ID, "account:cem"))
		time.Sleep(time.Second)
		s.replace("cem")
		s.wantOpens(nil, link)
		must(t, s.completeUnbound(t.Context(), s))
		s.call(204, "ann", "DELETE /stored-rooms/"+room.ID, "")
		s.wantOpens(nil, link)
	})
}

func TestMergeGivesAHostsRecordingOnlyToTheHostsRoom(t *testing.T) {
	hosts := ownership{Heir: Heir{User: "cy", Tenure: new(rights.Tenure)}}
	passedOn := ownership{Room: "01", Heir: Heir{User: "ann", Edited: 9}}
	for keeper, want := range map[string][]string{"bob": {"", "cy"}, "cy": {"01", "ann"}} {
		rooms := ownership{Room: "01", Heir: Heir{User: keeper, Edited: 5}}
		merged := mergeOwnership(hosts, rooms)
		equal(t, "in the other order", mergeOwnership(rooms, hosts), merged)
		merged = mergeOwnership(merged, passedOn)
		equal(t, "room and heir", []string{merged.roomID(), merged.User}, want)
		equal(t, "an earlier release takes it", merged.Room == "01" && merged.Edited >= passedOn.Edited, true)
		for _, stale := range []ownership{hosts, rooms, passedOn, merged, released(merged)} {
			equal(t, "after a stale copy", mergeOwnership(merged, stale), merged)
			equal(t, "before it", mergeOwnership(stale, merged), merged)
		}
	}
}

func TestSuccessorGetsNothingOfAnEarlierNamesake(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		room := s.store(maths)
		s.record(room.ID, "")
		for _, successor := range []string{"", "account:carl"} {
			s.record("", "ann")
			time.Sleep(time.Second)
			s.replace("ann")
			if successor == "" {
				s.call(204, operator, "DELETE /stored-rooms/"+room.ID, "")
			}
			_, err := s.Transfer("account:ann", rights.Ref{Key: successor})
			must(t, err)
		}
		s.wantList("3 owner", "carl", "")
	})
}

func TestRecordingsPassFromAnAccountThatNoNodeKnows(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		s.record("", "ann")
		s.Set("account:ann", rights.Standing{})
		_, err := s.Transfer("account:ann", rights.Ref{Key: "account:bob"})
		must(t, err)
		s.wantList("1 owner", "bob", "")
	})
}
