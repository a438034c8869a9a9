package override

import (
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestNewPasswordReachesOnlyItsTrunk(t *testing.T) {
	trunks := func(first, second string) portable.Value {
		return portable.Value{
			Text:  fmt.Sprintf(`[{"account":"a@x","password-file":%q},{"account":"b@y","password-file":%q}]`, first, second),
			Files: map[string][]byte{first: {}, second: {}},
		}
	}
	for _, other := range []string{"old", "from-another-node"} {
		if got, want := rebase(trunks("old", "old"), trunks("new", "old"), trunks(other, other)), trunks("new", other); !got.Equal(want) {
			t.Errorf("got %s, want %s", got.Text, want.Text)
		}
	}
}
