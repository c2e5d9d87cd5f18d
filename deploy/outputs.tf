# For people; `make env` reads the state itself, where a host that failed is
# missing and not remembered.
output "topology" {
  value = var.topology
}

output "nodes" {
  value = var.nodes
}

output "spares" {
  value = var.spares
}

output "clients" {
  value = var.clients
}

locals {
  # Dollars an hour for NAME.large, which has two vCPUs, in us-east-1 in January 2026.
  # docs/ec2.md names the source.
  price = { c6i = 0.085, c6id = 0.1008, c6in = 0.1134, c7g = 0.0725, c7gd = 0.0907 }

  # A disk of 20 GB and an address.
  beside = 0.0072

  types = concat([for i in range(var.nodes + var.spares) : var.node_instance_type], [for i in range(var.clients) : local.client_type])
  costs = [for type in local.types : try(
    local.beside + local.price[split(".", type)[0]] * (
      endswith(type, ".large") ? 1 : 2 * tonumber(coalesce(trimsuffix(split(".", type)[1], "xlarge"), "1"))
  ), null)]
}

output "cost" {
  value = try(format("about %.2f $ an hour (us-east-1 in January 2026)", sum(local.costs)), "what AWS's price list says")
}

output "hosts" {
  value = {
    for name, host in aws_instance.host : name => {
      public_ip         = host.public_ip
      private_ip        = host.private_ip
      availability_zone = host.availability_zone
      zone_id           = aws_subnet.zone[local.zone[name]].availability_zone_id
      instance_type     = host.instance_type
      placement_group   = host.placement_group
    }
  }
}

# The deploy command checks the programs against this before it creates a host.
output "platform" {
  value = { arch = local.architecture, glibc = var.ami_id == "" ? local.release.glibc : "" }
}

output "zones" {
  value = distinct([for i in range(var.nodes) : local.zone["node${i + 1}"]])
}

output "node_type" {
  value = var.node_instance_type
}

# By AMI, so that an interrupted change of the image continues with the remaining hosts.
output "images" {
  value = merge(merge([for host in values(var.booted) : { (host.ami) = host.image }]...), { (local.ami) = local.image })
}
