variable "topology" {
  description = "Where the hosts are: multi_az (a node a zone) or single_az (all in the first). The .tfvars files set it."
  type        = string

  validation {
    condition     = contains(["multi_az", "single_az"], var.topology)
    error_message = "TOPOLOGY is multi_az or single_az."
  }
}

variable "nodes" {
  description = "How many nodes there are. make deploy CLUSTER=5 sets it."
  type        = number

  validation {
    condition     = contains([3, 5, 7], var.nodes)
    error_message = "CLUSTER is 3, 5 or 7."
  }
}

variable "spares" {
  description = "Number of further node hosts, for replacing a node. make deploy SPARES=1 sets it."
  type        = number
  default     = 0

  validation {
    condition     = contains([0, 1, 2, 3, 4], var.spares)
    error_message = "SPARES is 0 to 4."
  }
}

variable "clients" {
  description = "How many hosts there are for the load. make deploy CLIENTS=2 sets it."
  type        = number

  validation {
    condition     = var.clients >= 1 && var.clients <= 8
    error_message = "CLIENTS is 1 to 8."
  }
}

variable "node_azs" {
  description = "Zones of nodes 1, 2 and 3; the others follow in the same order. The clients are in the first. By default, the region's first three that offer the instance types."
  type        = list(string)
  default     = null

  validation {
    condition     = var.node_azs == null ? true : length(var.node_azs) == 3 && length(distinct(var.node_azs)) == 3
    error_message = "node_azs requires three different zones, as in [\"us-east-1a\", \"us-east-1b\", \"us-east-1d\"]."
  }

  validation {
    condition     = var.node_azs == null ? true : alltrue([for zone in var.node_azs : can(regex("^[a-z]+(-[a-z]+)+-[0-9]+[a-z]$", zone))])
    error_message = "node_azs requires availability zones, as us-east-1a: local zones have no placement groups."
  }
}

variable "region" {
  description = "Region of the fleet; by default that of node_azs, or else profile_region. An existing fleet keeps its own."
  type        = string
  default     = null
}

variable "profile_region" {
  description = "Region of the AWS profile or of AWS_REGION, if there is one. The deploy command sets it."
  type        = string
  default     = "us-east-1"
}

variable "name" {
  description = "Name of the fleet: a prefix and a tag of what is made."
  type        = string
  default     = "raftrig"

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{0,30}$", var.name))
    error_message = "name is up to 31 small letters, digits and hyphens, and begins with a letter."
  }
}

# No local disk and no enhanced network: without fsync and with small messages
# neither is what binds. For synchronous writes take c6id.2xlarge, whose local
# NVMe is mounted at /data.
variable "node_instance_type" {
  description = "Type of the nodes."
  type        = string
  default     = "c6i.2xlarge"
}

variable "client_instance_type" {
  description = "Type of the clients' hosts; by default c6i.2xlarge, or c7g.2xlarge for Graviton nodes."
  type        = string
  default     = ""
}

variable "ubuntu" {
  description = "Ubuntu release of the hosts; an existing fleet keeps its own by default. Native servers need the release that they were built on, or a later one."
  type        = string
  default     = "24.04"

  validation {
    condition     = contains(["22.04", "24.04", "26.04"], var.ubuntu)
    error_message = "ubuntu must be \"22.04\", \"24.04\" or \"26.04\"."
  }
}

variable "ami_id" {
  description = "Image of all hosts; by default Canonical's newest of that Ubuntu release at the first apply."
  type        = string
  default     = ""
}

variable "ssh_public_key" {
  description = "Public half of the ssh key, as text."
  type        = string

  validation {
    condition     = can(regex("^(ssh-ed25519|ssh-rsa) [A-Za-z0-9+/=]+( .*)?$", trimspace(var.ssh_public_key)))
    error_message = "ssh_public_key is the text of an OpenSSH public key (ED25519 or RSA), the .pub file of SSH_KEY."
  }
}

variable "ssh_ingress_cidr" {
  description = "From where ssh can be reached: your own address, as 203.0.113.7/32."
  type        = string
  default     = ""

  validation {
    condition     = can(cidrnetmask(var.ssh_ingress_cidr))
    error_message = "ssh_ingress_cidr is an IPv4 range, as 203.0.113.7/32: give your own address (SSH_CIDR=ADDRESS/32)."
  }

  validation {
    # Invalid ranges are the other block's.
    condition     = try(tonumber(split("/", var.ssh_ingress_cidr)[1]) >= 16, true)
    error_message = "ssh_ingress_cidr is wider than /16: give your own address, as 203.0.113.7/32."
  }
}

# Ports to open to ssh_ingress_cidr; by default none. Whoever reaches one can read and write
# without authentication. Inside the fleet every port is open.
variable "raft_port" {
  description = "braft: RPC and the built-in pages, usually 8300."
  type        = number
  default     = null

  validation {
    condition     = var.raft_port == null ? true : var.raft_port >= 1024 && var.raft_port <= 65535
    error_message = "raft_port is 1024 to 65535."
  }
}

variable "openraft_api_port" {
  description = "openraft: the HTTP API, usually 21001."
  type        = number
  default     = null

  validation {
    condition     = var.openraft_api_port == null ? true : var.openraft_api_port >= 1024 && var.openraft_api_port <= 65535
    error_message = "openraft_api_port is 1024 to 65535."
  }
}

variable "hashiraft_port" {
  description = "hashiraft: the gateway, usually 8400."
  type        = number
  default     = null

  validation {
    condition     = var.hashiraft_port == null ? true : var.hashiraft_port >= 1024 && var.hashiraft_port <= 65535
    error_message = "hashiraft_port is 1024 to 65535."
  }
}

variable "client_role" {
  description = "Whether the first client gets an IAM role with which it terminates itself; see role.tf. An existing fleet keeps its choice."
  type        = bool
  default     = true
}

variable "max_retries" {
  description = "How often a call to AWS is tried again."
  type        = number
  default     = 5
}

variable "deployed" {
  description = "Account and region of the resources in the state. The deploy command sets it."
  type        = object({ account = string, region = string })
  default     = null
}

variable "booted" {
  description = "AMI of each host in the state, and the image that it was chosen for. The deploy command sets it."
  type        = map(object({ ami = string, image = string }))
  default     = {}
}

variable "names" {
  description = "Names of the key pair and the placement group in the state. The deploy command sets it."
  type        = list(string)
  default     = []
}

variable "wake" {
  description = "ID of an instance to start; see wake.tf. The deploy command sets it."
  type        = string
  default     = ""
}
