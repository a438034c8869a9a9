//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestStockClientRecords has lib-jitsi-meet start a recording alone and stop it, while a latecomer at another node
// follows. Both prefer VP9.
func TestStockClientRecords(t *testing.T) {
	library := stock(t)
	m := newMesh(t, lab.Mesh())
	for _, region := range []string{"eu", "us"} {
		if _, err := m.cluster.Start(region, "--origins", strings.Join(append(m.origins, stockOrigin), ","), "--recordings", t.TempDir()); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	join := func(number uint8, node *lab.Member) stockParty {
		s := stockParty{actor{m, m.visitor(number, node.Region, lab.Media{}), node}, library}
		m.openStockWith(s.v, library, url.Values{"node": {node.Origin()}, "room": {hostedRoom}, "codec": {"VP9"}})
		return s
	}

	host := join(1, m.cluster.Members[0])
	host.await("window.stock?.endpoint && stock.conference.isModerator()")
	host.call("startRecording({ mode: 'file' }).then(() => {})")
	host.awaitRecording("on")
	host.awaitSending("VP8")

	guest := join(2, m.cluster.Members[1])
	guest.awaitJoined()
	guest.awaitRecording("on")
	guest.await(fmt.Sprintf("stock.recording.by === %q && stock.conference.getParticipantCount() === 2", name(1)))
	guest.awaitSending("VP8")
	guest.awaitPromise("stock.conference.stopRecording(stock.recording.id).then(() => false, () => true)")

	host.call("stopRecording(stock.recording.id).then(() => {})")
	for _, s := range []stockParty{host, guest} {
		s.awaitRecording("off")
		s.awaitSending("VP9")
	}
	guest.await("stock.link === undefined")

	var link string
	host.check(host.v.page.Eval("stock.link", &link))
	_, token, _ := strings.Cut(link, "#")
	player, err := guest.v.browser.Open(guest.node.Origin() + "/static/recording.html#" + token)
	guest.check(err)
	const video = "document.querySelector('video')"
	guest.check(player.Wait(video+"?.duration > 1", stepTimeout))
	guest.check(player.Eval(fmt.Sprintf("void (%[1]s.currentTime = %[1]s.duration - 0.5)", video), nil))
	guest.check(player.Wait(fmt.Sprintf("!%[1]s.seeking && %[1]s.videoHeight <= 360", video), stepTimeout)) // a camera, not the card
}

// awaitPromise waits until an expression resolves to true.
func (a actor) awaitPromise(expression string) {
	a.m.Helper()
	a.check(lab.Eventually(a.m.Context(), stepTimeout, func(context.Context) error {
		var yes bool
		if err := a.v.page.Eval(expression, &yes); err != nil || yes {
			return err
		}
		return fmt.Errorf("%s is false", expression)
	}))
}

func (s stockParty) awaitRecording(status string) {
	s.m.Helper()
	s.await(fmt.Sprintf("stock.recording?.status === %q", status))
}

func (s stockParty) awaitSending(codec string) {
	s.m.Helper()
	s.awaitPromise(fmt.Sprintf(`atollLab.connections.at(-1)?.getStats().then((all) => [...all.values()].some((s) =>
		s.type === 'outbound-rtp' && s.kind === 'video' && s.framesPerSecond > 0 && all.get(s.codecId)?.mimeType === 'video/%s'))`, codec))
}
