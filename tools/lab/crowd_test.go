//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// everyTileShowsAFace is true when each remote tile on the screen plays video and shows its whole name, and the self view is in sight.
const everyTileShowsAFace = `[...document.querySelectorAll('.tile:not([hidden])')].every((tile) => {
	const [video, name, box] = [tile.querySelector('video'), tile.querySelector('bdi'), tile.getBoundingClientRect()];
	const plays = !video.hidden && video.videoWidth > 0 && !tile.querySelector('.avatar');
	return plays && name.scrollWidth <= name.clientWidth && Math.min(box.width, box.height) >= 100 && box.bottom <= innerHeight && box.right <= innerWidth;
}) && document.querySelector('[data-local]:not([hidden])') !== null`

// measureDownlink counts the videos that arrive within five seconds, and all bits per second with their IP and UDP headers.
const measureDownlink = `(async () => {
	const read = async () => [...(await atollLab.connections.at(-1).getStats()).values()];
	const before = await read();
	await new Promise((resolve) => setTimeout(resolve, 5000));
	const after = await read();
	const grown = (stats, name) => stats[name] - (before.find(({ id }) => id === stats.id)?.[name] ?? 0);
	const transport = after.find(({ type }) => type === 'transport');
	return {
		Tiles: document.querySelectorAll('.tile:not([hidden], [data-local])').length,
		Videos: after.filter((stats) => stats.type === 'inbound-rtp' && stats.kind === 'video' && grown(stats, 'framesReceived') > 0).length,
		Bitrate: (8000 * (grown(transport, 'bytesReceived') + 28 * grown(transport, 'packetsReceived'))) / grown(transport, 'timestamp'),
	};
})()`

// TestCrowd shows rooms of 12, 30 and 100 people on a desktop and on a phone. The others are at another node, and eleven of them speak at once.
// If ATOLL_SHOTS names a folder, the test saves screenshots there.
func TestCrowd(t *testing.T) {
	for device, window := range map[string]lab.Window{"desktop": {Width: 1280, Height: 800}, "phone": {Width: 390, Height: 844, Phone: true}} {
		t.Run(device, func(t *testing.T) {
			m := newMesh(t, lab.Topology{
				Regions: []lab.Region{{Name: "eu"}, {Name: "us"}},
				Links:   []lab.Link{{A: "eu", B: "us", Impairment: wan.Impairment{Delay: oneWay}}},
			}, "eu", "us")
			browser, err := m.lab.Browser(m.lab.Client(lab.Home("us")), lab.BrowserOptions{
				Media: lab.Media{Participant: 1, Format: picture.Format{Width: 320, Height: 180, FPS: 5}}, Secure: m.origins, Window: window,
			})
			if err != nil {
				t.Fatal(err)
			}
			viewer := &visitor{number: 1, home: "us", browser: browser}
			m.enter(viewer, m.cluster.Member("us"), syntheticRoom)
			clips := []clip{m.encodeFace(viewer.page, 10), m.encodeFace(viewer.page, 130), m.encodeFace(viewer.page, 220)}
			names := []string{"Amara Obi", "Jonas Weber", "Mei Lin", "Lucía Pérez", "Tom Baker"}
			present := 1
			for _, people := range []int{12, 30, 100} {
				for ; present < people; present++ {
					m.joinFace("eu", fmt.Sprintf("%s %d", names[present%len(names)], present), clips[present%len(clips)], present < 12)
				}
				m.checkCrowd(viewer.page, window, fmt.Sprintf("%s-%d", device, people), "")
			}
			m.checkCrowd(viewer.page, window, device+"-100-last-page", "page-previous")
			m.checkCrowd(viewer.page, window, device+"-100-speaker", "view")
		})
	}
}

// checkCrowd judges what a page shows and receives, after a click on the button with a data-testid unless that is empty.
func (m *mesh) checkCrowd(page *lab.Page, window lab.Window, view, button string) {
	m.Helper()
	if button != "" {
		if err := page.Click("[data-testid=" + button + "]"); err != nil {
			m.Fatal(err)
		}
	}
	started := time.Now()
	if err := page.Wait(everyTileShowsAFace, 30*time.Second); err != nil {
		m.Errorf("%s: a tile has no video or no readable name: %.60v", view, err)
	}
	complete := time.Since(started)
	if err := page.Wait("!document.querySelector('[data-notice=arrival]')", 30*time.Second); err != nil {
		m.Fatal(err)
	}
	var got struct {
		Tiles, Videos int
		Bitrate       float64
	}
	if err := page.Eval(measureDownlink, &got); err != nil {
		m.Fatal(err)
	}
	m.Logf("%s: %d tiles after %.1f s, %d videos, %.2f Mbit/s", view, got.Tiles, complete.Seconds(), got.Videos, got.Bitrate/1e6)
	if got.Videos < got.Tiles || window.Phone && (got.Videos > 8 || got.Bitrate > 2e6) {
		m.Errorf("%s: want a video for each tile, and on a phone at most 8 videos and 2 Mbit/s", view)
	}
	if folder := os.Getenv("ATOLL_SHOTS"); folder != "" {
		if err := page.Screenshot(filepath.Join(folder, "crowd-"+view+".png")); err != nil {
			m.Error(err)
		}
	}
}
