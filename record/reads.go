package record

// Reads counts the answered reads of the measured window by whether their key had a value.
type Reads struct {
	Hits   int64 `json:"hits"`
	Misses int64 `json:"misses"`
}

// HitRate is the share of the reads that found a value.
func (r Reads) HitRate() float64 { return float64(r.Hits) / float64(max(1, r.Hits+r.Misses)) }

// Reader is one node's part in the reads of the measured window.
type Reader struct {
	Node int `json:"node"`
	// RoundTripUS is from the client, measured before the run; 0 if unknown.
	RoundTripUS float64 `json:"round_trip_us,omitempty"`
	// Chosen means that READ_FROM selected the node. The others only stand in for such nodes.
	Chosen bool `json:"chosen,omitempty"`
	// Served counts the reads that it answered, and MeanUS is their mean latency.
	Served int64   `json:"served"`
	MeanUS float64 `json:"mean_us,omitempty"`
	// Latency is of those reads. It is nil if there were none, and in older records.
	Latency *Distribution `json:"latency,omitempty"`
}

// Staleness describes the local reads in a run's history, which includes the warm-up.
type Staleness struct {
	Reads int `json:"reads"`
	// Age has a value for each stale read: the time from the acknowledgement of the first write
	// that replaced its value to the start of the read.
	Age Distribution `json:"age"`
}

// Rerouted returns the share of the answered reads that were not served as Knobs.ReadFrom
// asks, which is in equal parts by the chosen nodes.
func (r *Run) Rerouted() float64 {
	if r.Knobs.ReadFrom == "" || r.Reads == nil {
		return 0
	}
	var chosen, asPlanned int64
	for _, x := range r.Readers {
		if x.Chosen {
			chosen++
		}
	}
	all := r.Reads.Hits + r.Reads.Misses
	for _, x := range r.Readers {
		if x.Chosen { // each lane may end its round anywhere
			asPlanned += min(x.Served, all/chosen+int64(r.Knobs.Lanes))
		}
	}
	return float64(max(0, all-asPlanned)) / float64(max(1, all))
}
