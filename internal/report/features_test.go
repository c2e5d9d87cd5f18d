package report

// features are those of the real page. Package pagedata imports this one, so an external test has to set them.
var features Features

func UseFeatures(f Features) { features = f }
