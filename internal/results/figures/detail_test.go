package figures

import (
	"strings"
	"testing"
)

// Scripts parse sweep table -detail, so its columns do not depend on what was measured.
func TestDetailKeepsItsColumns(t *testing.T) {
	all := []*Product{{Result: Result{Product: "a"}, Parts: map[string]Origin{PartCrashes: {}}}}
	var detail, page strings.Builder
	if WriteDetail(&detail, all) != nil || !strings.Contains(detail.String(), "| product | confirmed rate at an SLO | failover, tuned |") {
		t.Errorf("the detail:\n%s", &detail)
	}
	if WriteMeasured(&page, all) != nil || !strings.Contains(page.String(), "| product | failover, tuned |") {
		t.Errorf("the page:\n%s", &page)
	}
}
