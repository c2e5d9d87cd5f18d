# A shutdown only stops the first client, so that its disk keeps unfetched records, and that disk is
# billed. With this role, the host can terminate itself when it has none. The role allows nothing else.
data "aws_service_principal" "ec2" {
  service_name = "ec2"
}

resource "aws_iam_role" "client" {
  count = var.client_role ? 1 : 0

  name_prefix = "${var.name}-"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = data.aws_service_principal.ec2.name } }]
  })
}

resource "aws_iam_instance_profile" "client" {
  count = var.client_role ? 1 : 0

  name_prefix = "${var.name}-"
  role        = aws_iam_role.client[0].name
}

resource "aws_iam_role_policy" "client" {
  count = var.client_role ? 1 : 0

  name = "terminate-itself"
  role = aws_iam_role.client[0].name
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "ec2:TerminateInstances", Resource = aws_instance.host["client"].arn }]
  })
}
