// Package hint spells the commands that a message recommends.
package hint

import (
	"cmp"
	"os"
	"path/filepath"
)

// ProductEnv has the word that selects the current product on a command line. raftrig sets it for
// fleet and the clients, which know at most the product's name, and not its folder.
const ProductEnv = "RAFTRIG_PRODUCT"

// Command returns a command line for the current product, such as "raftrig hashiraft stop".
func Command(words string) string { return Product("").Command(words) }

// Product is the word that selects a product, for a process that works on several. If it is empty,
// ProductEnv has it.
type Product string

// Command returns a command line for the product.
func (p Product) Command(words string) string {
	return "raftrig " + cmp.Or(string(p), os.Getenv(ProductEnv), "PRODUCT") + " " + words
}

// CommandEnv has the command that raftrig is carrying out.
const CommandEnv = "RAFTRIG_COMMAND"

// Running names this process for a message of another one, such as "raftrig tune".
func Running() string {
	if command := os.Getenv(CommandEnv); command != "" {
		return "raftrig " + command
	}
	return filepath.Base(os.Args[0])
}
