locals {
  # A zone's name is that of its region and a letter.
  region = coalesce(var.region, try(substr(var.node_azs[0], 0, length(var.node_azs[0]) - 1), null), var.profile_region)

  # Local zones have no placement groups.
  available = sort([for zone in data.aws_availability_zones.available.names : zone if can(regex("^${local.region}[a-z]$", zone))])
  suitable  = sort(setintersection(local.available, data.aws_ec2_instance_type_offerings.zones.locations, data.aws_ec2_instance_type_offerings.client.locations))

  # Zones that lack a type come last. hosts.tf checks only the nodes' type; EC2 refuses a client at its launch.
  zones = var.node_azs != null ? var.node_azs : slice(distinct(concat(local.suitable, local.available)), 0, 3)
}

data "aws_availability_zones" "available" {
  state = "available"

  lifecycle {
    postcondition {
      condition     = var.node_azs != null || length([for zone in self.names : zone if can(regex("^${local.region}[a-z]$", zone))]) >= 3
      error_message = "${local.region} has fewer than three zones that this account can use: give another region, as in AWS_REGION=us-east-2."
    }
  }
}

data "aws_ec2_instance_type_offerings" "zones" {
  location_type = "availability-zone"

  filter {
    name   = "instance-type"
    values = [var.node_instance_type]
  }
}

data "aws_ec2_instance_type_offerings" "client" {
  location_type = "availability-zone"

  filter {
    name   = "instance-type"
    values = [local.client_type]
  }
}
