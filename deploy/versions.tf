terraform {
  required_version = ">= 1.5"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "5.100.0"
    }
  }
}

provider "aws" {
  region = local.region

  # In another account or region terraform finds none of the resources, and drops
  # them from the state while they keep running. This check precedes the refresh;
  # in another region no account passes it.
  allowed_account_ids = var.deployed == null ? null : [var.deployed.region == local.region ? var.deployed.account : "none"]

  # InsufficientInstanceCapacity is retried like a throttled call, for minutes
  # with the default of 25.
  max_retries = var.max_retries

  # The topology is no tag: a switch would then touch every resource.
  default_tags {
    tags = {
      Project = var.name
    }
  }
}
