# Starts a stopped host, and reads its new address. wake.go applies only these blocks, with a
# temporary state, so that the hosts that have terminated are not recreated.
data "aws_instances" "stopped" {
  count = var.wake == "" ? 0 : 1

  instance_state_names = ["stopping", "stopped"]

  filter {
    name   = "instance-id"
    values = [var.wake]
  }
}

resource "aws_ec2_instance_state" "started" {
  for_each = toset(flatten(data.aws_instances.stopped[*].ids))

  instance_id = each.key
  state       = "running"
}

data "aws_instances" "awake" {
  count      = var.wake == "" ? 0 : 1
  depends_on = [aws_ec2_instance_state.started]

  instance_state_names = ["pending", "running"]

  filter {
    name   = "instance-id"
    values = [var.wake]
  }
}
