package module

import "testing"

func TestListedRooms(t *testing.T) {
	s := RoomsSetting("rooms", "")
	for _, c := range []struct {
		value, room string
		want        bool
	}{
		{"Exam!", "exam", true},
		{"Exam!", "exam!", true},
		{"a,Audit (2026)", "audit%202026", true},
		{"Büro", "büro", true},
		{"exam", "ex%e2%80%8bam", true},
		{"clinic/*", "[cli\u00adnic]a", true},
		{"/true", "true\u200d", true},
		{"exam", "ex%e2%80%8bams", false},
		{"/true", "true", true},
		{"/true", "other", false},
		{"/off", "off", true},
		{"off", "off", false},
		{"0,1,2", "1", true},
	} {
		value, err := s.Parse(c.value)
		if again, _ := s.Parse(value); err != nil || again != value {
			t.Errorf("%q is read as %q, and that as %q: %v", c.value, value, again, err)
		}
		if got := (Room{JID: c.room + "@conference.example.org", Settings: Settings{s.Name: value}}).IsListed(s); got != c.want {
			t.Errorf("%q lists %s: %t", c.value, c.room, got)
		}
	}
	for _, value := range []string{"true", "a, All", "1", ".*", "clinic/", "https://example.org"} {
		if got, err := s.Parse(value); err == nil {
			t.Errorf("%q is read as %q", value, got)
		}
	}
}
