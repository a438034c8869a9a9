package datafeature

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// The percentages of a budget from which the doctor warns and fails.
const (
	budgetWarn = 80
	budgetFail = 99
)

var budgetRemedies = map[string]string{
	"room":      "delete stored rooms, and restrict store-rooms",
	"recording": "delete recordings, or set recordings-max-age",
	"deleted":   "upgrade every node, so that deleted records can be dropped",
}

func checks(s table.Status, hasBrokenFile bool) (all []doctor.Check) {
	add := func(status doctor.Status, text, remedy string) {
		all = append(all, doctor.Check{Status: status, Text: text, Remedy: remedy})
	}
	const settle = "connect a node whose table is whole, or run atoll restore --replace or atoll accept data-loss"
	switch {
	case s.Damaged:
		text := "the table is damaged, so the node serves nobody and gives no backup; " + describeLoss(s.Lost)
		add(doctor.Fail, strings.TrimSuffix(text, "; "), settle)
	case s.Partial:
		add(doctor.Fail, "the table is incomplete, so the node serves nobody and gives no backup", settle)
	case hasBrokenFile:
		add(doctor.Warn, "the table was damaged; changes that only this node had may be lost",
			"check the disk, and delete "+table.BrokenFile+" in the data folder")
	}
	if s.DiskErr != nil {
		text := fmt.Sprintf("the table cannot be saved, and %d changes are only in memory: %v", s.Unsaved, s.DiskErr)
		add(doctor.Fail, strings.ReplaceAll(text, "\n", "; "), "free space or repair the disk before you stop the node")
	}
	for _, kind := range slices.Sorted(maps.Keys(s.Usage)) {
		usage := s.Usage[kind]
		if usage.Budget == 0 {
			continue
		}
		percent := 100 * int64(usage.Bytes) / int64(usage.Budget)
		text := fmt.Sprintf("records of kind %s use %d %% of their %d MiB", kind, percent, usage.Budget>>20)
		remedy := cmp.Or(budgetRemedies[kind], "see the budgets on the manual's page on stored data")
		switch {
		case percent >= budgetFail:
			add(doctor.Fail, text, remedy)
		case percent >= budgetWarn:
			add(doctor.Warn, text, remedy)
		}
	}
	if len(all) == 0 {
		add(doctor.OK, "the table is whole, saved and within its budgets", "")
	}
	return all
}

func describeLoss(lost []string) string {
	if len(lost) == 0 {
		return ""
	}
	names := slices.Compact(slices.Sorted(slices.Values(lost)))
	return "confirmed changes of rights are lost in: " + strings.Join(names, ", ")
}

func storeChecks(err error) []doctor.Check {
	switch {
	case errors.Is(err, store.ErrDamaged):
		const remedy = "connect another node, restore a backup, or run atoll accept data-loss"
		return []doctor.Check{{Status: doctor.Fail, Text: err.Error() + ", and the node gives no backup", Remedy: remedy}}
	case err != nil:
		const remedy = "free space or repair the disk before you stop the node"
		return []doctor.Check{{Status: doctor.Fail, Text: store.File + " cannot be saved: " + err.Error(), Remedy: remedy}}
	}
	return nil
}
