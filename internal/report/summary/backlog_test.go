package summary

import (
	"testing"

	"raftrig/record"
)

func TestACountAndItsRateAgreeAfterABacklog(t *testing.T) {
	r := &record.Run{MeasuredS: 3, Measured: record.Counters{Offered: 24000, OK: 24000}, CarriedOver: -2040}
	expect(t, Summary, r, `offered +24000 +8000.0/s`, `answered +24000 +100.00 %`, `throughput +26040 +8680.0/s +with a backlog`, `: 8680 req/s`)
}
