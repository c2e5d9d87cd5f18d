package httpclient

import (
	"cmp"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/httpclient/textvalue"
	"raftrig/loadgen"
	"raftrig/record/history"
)

// Transcribe implements loadgen.Safety.Transcribe. The history does not say which node led, so node 1 stands for it.
func (s *System) Transcribe(op history.Op, level loadgen.Consistency, size int) (request, value string) {
	f := httpapi.Fill{Node: s.nodes[max(1, int(op.Node))-1], Key: new(keyName).of(uint64(op.Key)), Value: make([]byte, size)}
	textvalue.Seal(f.Value, op.Value)
	r := s.api.Write
	if op.Kind != history.Write {
		r = cmp.Or(s.api.Reads[level], s.api.Reads[s.api.Levels()[0]])
	}
	return r.Text(&f), string(f.Value)
}
