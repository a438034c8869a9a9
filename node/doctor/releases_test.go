package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestNodeWithoutStoredRoomsFails(t *testing.T) {
	got := checkReleases(time.Time{}, Facts{WithoutStoredRooms: []string{"abcdefghij"}})
	if len(got) != 1 || got[0].Status != Fail || !strings.Contains(got[0].Text, "abcdefghij") {
		t.Errorf("got %+v", got)
	}
}
