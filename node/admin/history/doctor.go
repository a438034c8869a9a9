package history

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/doctor"
)

// dropsMatterFor is how long lost records stay a finding.
const dropsMatterFor = 24 * time.Hour

// Checks reports whether a log loses records, and is silent if it is empty. The name is that of its folder, and the
// first word of its settings.
func Checks(now time.Time, name string, h seglog.Stats) (all []doctor.Check) {
	megabytes := func(n int64) string { return fmt.Sprintf("%.0f MB", float64(n)/1e6) }
	add := func(status doctor.Status, remedy, format string, args ...any) {
		text := name + ": " + fmt.Sprintf(format, args...)
		all = append(all, doctor.Check{Area: "history", Status: status, Text: text, Remedy: remedy})
	}
	if h.Err != nil {
		add(doctor.Fail, "check the owner and the mode of the folder "+name+" in --data, and its disk", "records cannot be read or deleted: %s", h.Err)
	}
	if ago := now.Sub(h.LastDrop); h.Dropped > 0 && ago < dropsMatterFor {
		add(doctor.Warn, "check that the disk of --data is sound, fast enough and not full",
			"%d records were lost, the last %v ago: %s", h.Dropped, ago.Round(time.Second), h.DropErr)
	} else if ago < dropsMatterFor {
		add(doctor.Warn, "the node's log of that time says why", "records were lost %v ago", ago.Round(time.Second))
	}
	if h.Waiting > 0 {
		add(doctor.Fail, "free space on the disk of --data before the node stops; it tries again every minute",
			"%d records are not saved: %s", h.Waiting, h.WaitErr)
	}
	if h.Damaged > 0 {
		add(doctor.Warn, "check the disk of --data; the node's log names the files, which expire like the others", "%d records are damaged", h.Damaged)
	}
	hasRoomAgain := h.Bytes < h.Capacity/3
	if kept := now.Sub(h.EvictedUntil); kept < h.Retention && !hasRoomAgain {
		remedy := fmt.Sprintf("raise %s-max-size, or shorten %[1]s-retention", name)
		if h.Capacity < h.MaxSize {
			remedy = "enlarge the volume of --data, of which the records may take a third"
		}
		add(doctor.Warn, remedy, "%s hold only the last %v, so records are deleted before their time", megabytes(h.Capacity), kept.Round(time.Minute))
	}
	if len(all) == 0 && h.Records > 0 {
		limit := megabytes(h.Capacity)
		if h.Capacity < h.MaxSize {
			limit += ", a third of the volume"
		}
		add(doctor.OK, "", "%d records take %s of %s", h.Records, megabytes(h.Bytes), limit)
	}
	return all
}
