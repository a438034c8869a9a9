package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
)

// setSecrets writes the secret file that all nodes read.
func (w *cluster) setSecrets(lines ...string) {
	if w.secretFile == "" {
		w.secretFile = filepath.Join(w.t.TempDir(), "secret")
	}
	if err := os.WriteFile(w.secretFile, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

func TestRecordingLinksLastUntilTheirSecretIsRemoved(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		d, _ := w.startArchivist(map[string]string{lessonID: lessonJID})
		defer d.crash()
		time.Sleep(30 * time.Second)
		var before admin.RecordingLink
		w.decode(w.c, "POST"+lesson+"/link", &before)
		ann, next := w.join(w.a, "standup"), identity.NewSecret().Reveal()
		for i, lines := range [][]string{{w.secret, next}, {next, w.secret}, {next}} {
			var recent admin.RecordingLink
			w.decode(w.a, "POST"+lesson+"/link", &recent)
			ticket, _ := ann.last()
			w.setSecrets(lines...)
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
