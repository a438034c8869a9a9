package operations

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestRecordingLinksLastUntilTheirSecretIsRemoved(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		d, _ := w.startArchivist(map[string]string{lessonID: lessonJID})
		defer d.PowerOff()
		time.Sleep(30 * time.Second)
		var before admin.RecordingLink
		w.decode(w.c, "POST"+lesson+"/link", &before)
		ann, next := w.join(w.a, "standup"), identity.NewSecret().Reveal()
		for i, lines := range [][]string{{w.Secret, next}, {next, w.Secret}, {next}} {
			var recent admin.RecordingLink
			w.decode(w.a, "POST"+lesson+"/link", &recent)
			ticket, _ := ann.last()
			for _, s := range w.Machines {
				s.WriteSecrets(lines...)
			}
			time.Sleep(6 * time.Second)
			old, current := w.download(w.c, before.Token), w.download(w.c, recent.Token)
			if !strings.HasPrefix(old, []string{"200", "200", "403"}[i]) || !strings.HasPrefix(current, "200") {
				t.Errorf("step %d: the first link answers %s, that of the previous step %s", i+1, old, current)
			}
			if renewed, _ := ann.last(); renewed == ticket {
				t.Errorf("step %d: the ticket is not renewed", i+1)
			}
		}
	})
}
