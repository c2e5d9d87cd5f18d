package sizing

import "math"

// Load is a rate in requests per second, spread over the Active ones of the Groups.
type Load struct {
	Rate   int64 `json:"rate"`
	Groups int   `json:"groups"`
	Active int   `json:"active_groups"`
}

// ShareOf returns the part of a whole load that l is.
func (l Load) ShareOf(whole Load) float64 { return float64(l.Active) / float64(whole.Active) }

// shares lists the loads that can stand for l, the largest first. The first is at most scale times l, and
// each further one at most half of the one before. All have l's rate per group. Every node leads equally
// many groups of a share, and no share is a single group, whose batches are unlike those of many.
func (l Load) shares(nodes int, scale float64) (all []Load) {
	active := int(float64(l.Active)*scale + 1e-9)
	if active >= l.Active {
		all, active = []Load{l}, l.Active/2
	}
	for ; active >= max(2, nodes); active /= 2 {
		active -= active % nodes
		share := Load{Active: active}
		share.Rate = int64(math.Round(float64(l.Rate) * share.ShareOf(l)))
		share.Groups = int(math.Round(float64(l.Groups) * share.ShareOf(l)))
		if share.Rate > 0 {
			all = append(all, share)
		}
	}
	return all
}
