package survey

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// Differences returns the settings in which the nodes differ.
func (s *Service) Differences(ctx context.Context) admin.Differences {
	return compare(s.settings.AskAll(ctx, s.members(), struct{}{}))
}

// compare lists an override even if it looks like the cluster's value, as every secret does.
func compare(replies []reply[map[string]config.Shown]) admin.Differences {
	differences := admin.Differences{Settings: []admin.Difference{}, Nodes: statuses(replies)}
	replies = slices.DeleteFunc(replies, func(r reply[map[string]config.Shown]) bool { return r.Status != rpc.StatusOK })
	all := map[string]config.Shown{}
	for _, r := range replies {
		maps.Copy(all, r.Answer.Value)
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		var variants []admin.Variant
		for _, r := range replies {
			shown := r.Answer.Value[key]
			i := slices.IndexFunc(variants, func(v admin.Variant) bool { return v.Value == shown.Value && v.Own == shown.Own })
			if i < 0 {
				i, variants = len(variants), append(variants, admin.Variant{Value: shown.Value, Own: shown.Own})
			}
			variants[i].Nodes = append(variants[i].Nodes, string(r.Node))
		}
		if len(variants) > 1 || variants[0].Own {
			slices.SortStableFunc(variants, func(a, b admin.Variant) int { return cmp.Compare(len(b.Nodes), len(a.Nodes)) })
			differences.Settings = append(differences.Settings, admin.Difference{Key: key, Scope: all[key].Scope, Variants: variants})
		}
	}
	return differences
}
