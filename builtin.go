// Package raftrig embeds the files of other folders that the programs require. It is in the root
// because only a parent folder can embed files.
package raftrig

import "embed"

// Declarations has the builtin.mk of each product's folder; see docs/adding-a-product.md.
//
//go:embed */builtin.mk
var Declarations embed.FS

// Terraform has the folder deploy, so that an installed program can deploy without a checkout.
//
//go:embed deploy/*.tf deploy/multi_az.tfvars deploy/single_az.tfvars deploy/user_data.sh deploy/boot.sh deploy/ttl.sh deploy/terminate.sh
var Terraform embed.FS
