package report_test

import (
	"raftrig/internal/report"
	"raftrig/internal/study/pagedata"
)

func init() { report.UseFeatures(pagedata.Features{}) }
