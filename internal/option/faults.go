package option

import (
	"errors"
	"fmt"
)

// CheckFaults refuses a fault script for a command that cannot run one.
func CheckFaults(s Set) error {
	switch command := s.Command(); {
	case !s.Has(FAULTS) || !FAULTS.Row().AppliesTo(command):
	case s.Has(ENDPOINTS):
		return errors.New("FAULTS: faults cannot be injected into an existing cluster: omit FAULTS or ENDPOINTS")
	case command == "agree":
		return errors.New("FAULTS: agree compares a closed loop with an open one, and a script requires an open loop: omit FAULTS")
	case command == "choose", command == "figures" && !s.On(LONG):
		return fmt.Errorf("FAULTS: %s injects its own faults: omit FAULTS, or use the command faults", command)
	}
	return nil
}
