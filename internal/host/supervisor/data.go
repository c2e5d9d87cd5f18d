package supervisor

import "raftrig/internal/host/wire"

// OnData carries out a request's action on its data folders, and returns those that are not raftrig's.
func (l *Host) OnData(req wire.Request) (foreign []string, err error) {
	folders, err := l.expander(req).Expand(req.Paths)
	if err != nil {
		return nil, err
	}
	for _, folder := range folders {
		isForeign, err := req.Data.Apply(l.Root, folder)
		if err != nil {
			return foreign, err
		}
		if isForeign {
			foreign = append(foreign, folder)
		}
	}
	return foreign, nil
}
