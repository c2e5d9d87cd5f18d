package study

import (
	"raftrig/internal/report/chart"
	"raftrig/internal/results/table"
	"raftrig/internal/system/owned"
	"raftrig/record"
)

// WriteChart stores the chart of a plan among the command's results, and returns its path. The file is named
// after the first run, so a resumed plan replaces it. A plan without a run has none.
func (c *Command) WriteChart(lines table.Chart) (path string, err error) {
	runs := c.plan.recorded()
	if runs == nil {
		return "", nil
	}
	path = c.Path("results", c.Options.Command(), runs[0].Started.UTC().Format("20060102-150405-")+c.Name()+".svg")
	if err := owned.Chart.Check(path); err != nil {
		return path, err
	}
	return path, record.WriteFile(path, chart.LinesOf(lines).File())
}
