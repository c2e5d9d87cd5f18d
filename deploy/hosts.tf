locals {
  first_zone = local.zones[0]

  # The zone of each host, the only thing that the topology decides. The clients
  # are beside node 1, and nobody moves for another number of hosts.
  zone = merge(
    { for i in range(var.clients) : i == 0 ? "client" : "client${i + 1}" => local.first_zone },
    { for i in range(var.nodes + var.spares) : "node${i + 1}" => var.topology == "multi_az" ? local.zones[i % 3] : local.first_zone },
  )
}

locals {
  # Graviton families have a g after the generation: c7g, c6gd, im4gn.
  graviton     = "^(a1|[a-z]+[0-9]+g[a-z-]*)\\."
  architecture = can(regex(local.graviton, var.node_instance_type)) ? "arm64" : "amd64"
  client_type  = coalesce(var.client_instance_type, local.architecture == "arm64" ? "c7g.2xlarge" : "c6i.2xlarge")

  release = {
    "22.04" = { image = "hvm-ssd/ubuntu-jammy-22.04", glibc = "2.35", setup = "" }
    "24.04" = { image = "hvm-ssd-gp3/ubuntu-noble-24.04", glibc = "2.39", setup = "" }
    "26.04" = {
      image = "hvm-ssd-gp3/ubuntu-resolute-26.04", glibc = "2.43"
      # Its chrony has authenticated pools in a file of their own, and would prefer
      # them to the instance's clock.
      setup = "rm -f /etc/chrony/sources.d/ubuntu-ntp-pools.sources\nsystemctl restart chrony\n"
    }
  }[var.ubuntu]
  image = var.ami_id != "" ? var.ami_id : "${local.release.image}-${local.architecture}"

  # For new hosts. A newer build of the same image is no reason to replace a host.
  ami = var.ami_id != "" ? var.ami_id : data.aws_ami.ubuntu[0].id

  # Canonical has an account in each AWS partition.
  canonical = startswith(local.region, "us-gov-") ? "513442679011" : startswith(local.region, "cn-") ? "837727238323" : "099720109477"
}

data "aws_ami" "ubuntu" {
  count = var.ami_id == "" ? 1 : 0

  most_recent = true
  owners      = [local.canonical]

  filter {
    name   = "name"
    values = ["ubuntu/images/${local.release.image}-${local.architecture}-server-*"]
  }

  filter {
    name   = "virtualization-type"
    values = ["hvm"]
  }
}

locals {
  # Without the comment, which says nothing to a host.
  public_key = join(" ", slice(split(" ", trimspace(var.ssh_public_key)), 0, 2))

  # These names must be unique in the account's region, so they end with the VPC's ID. Those of
  # earlier releases stay, because another name replaces the hosts.
  names = {
    for kind, name in { key = substr(sha256(local.public_key), 0, 8), group = local.first_zone } :
    kind => contains(var.names, "${var.name}-${name}") ? "${var.name}-${name}" : "${var.name}-${name}-${aws_vpc.fleet.id}"
  }
}

# Hosts take their key at their first boot: another key is another name, and
# replaces them.
resource "aws_key_pair" "fleet" {
  key_name   = local.names.key
  public_key = local.public_key
}

# A cluster placement group lies in one zone: it holds the hosts of the first,
# which are all in single_az. Another first zone has another group.
resource "aws_placement_group" "first_zone" {
  name     = local.names.group
  strategy = "cluster"
}

resource "aws_instance" "host" {
  for_each = local.zone

  ami                         = try(var.booted[each.key].image, "") == local.image ? var.booted[each.key].ami : local.ami
  instance_type               = startswith(each.key, "client") ? local.client_type : var.node_instance_type
  availability_zone           = each.value
  subnet_id                   = aws_subnet.zone[each.value].id
  placement_group             = each.value == local.first_zone ? aws_placement_group.first_zone.name : null
  key_name                    = aws_key_pair.fleet.key_name
  vpc_security_group_ids      = [aws_security_group.fleet.id]
  associate_public_ip_address = true
  tags                        = { Name = "${var.name}-${each.key}" }

  # The same on all hosts. It runs only at the first boot.
  user_data = replace(replace(replace(replace("${file("${path.module}/user_data.sh")}${var.ami_id == "" ? local.release.setup : ""}",
    "@image@", local.image),
    "@boot.sh@", trimspace(file("${path.module}/boot.sh"))),
    "@terminate.sh@", trimspace(file("${path.module}/terminate.sh"))),
  "@ttl.sh@", trimspace(file("${path.module}/ttl.sh")))
  user_data_replace_on_change = true

  # ttl.sh ends a host by a shutdown. The first client's disk may have unfetched records, so that host only stops.
  # Without such records, it terminates itself through its role.
  iam_instance_profile                 = each.key == "client" ? one(aws_iam_instance_profile.client[*].name) : null
  instance_initiated_shutdown_behavior = each.key == "client" ? "stop" : "terminate"

  metadata_options {
    http_endpoint = "enabled"
    http_tokens   = "required"
  }

  root_block_device {
    volume_type = "gp3"
    volume_size = 20
  }

  lifecycle {
    # An upgrade of raftrig is no reason to touch a host. Nor is a stop, which releases its address.
    ignore_changes = [user_data, instance_initiated_shutdown_behavior, associate_public_ip_address]

    precondition {
      condition     = can(regex(local.graviton, local.client_type)) == (local.architecture == "arm64")
      error_message = "${var.node_instance_type} and ${local.client_type} have different architectures: choose Graviton types for both NODE_TYPE and CLIENT_TYPE, or for neither."
    }

    precondition {
      condition     = startswith(each.key, "client") || contains(data.aws_ec2_instance_type_offerings.zones.locations, each.value)
      error_message = "${var.node_instance_type} is not offered in ${each.value}: choose another node_instance_type, or other zones in node_azs (it is offered in ${join(", ", data.aws_ec2_instance_type_offerings.zones.locations)})."
    }
  }
}
