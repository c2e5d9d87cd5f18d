package tcpinfo

// OfProcess calls visit with each open connection of a process. It finds none if the process is
// gone, or its network namespace cannot be entered.
func OfProcess(pid int, visit func(Conn)) {
	table, err := Open(pid)
	if err != nil {
		return
	}
	defer table.Close()
	own := Sockets(pid)
	_ = table.List(func(c Conn) {
		if own[c.Inode] {
			visit(c)
		}
	})
}

// ReceivedBytes returns the payload that a process has received on each of its open connections,
// by the addresses of both ends.
func ReceivedBytes(pid int) map[string]uint64 {
	all := map[string]uint64{}
	OfProcess(pid, func(c Conn) { all[c.From.String()+" "+c.To.String()] = c.ReceivedBytes })
	return all
}
