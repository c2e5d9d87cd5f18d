#!/bin/bash
# Terminates this instance with the credentials of its role (role.tf), and fails without one.
# user_data.sh installs it as raftrig-terminate. The variables of the environment are for the tests.
set -euo pipefail

METADATA=${RAFTRIG_METADATA:-http://169.254.169.254}
call() { curl -q --silent --show-error --fail --noproxy '*' --max-time 20 --retry 5 "$@"; }

token=$(call -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 600' "$METADATA/latest/api/token")
about() { call -H "X-aws-ec2-metadata-token: $token" "$METADATA/latest/meta-data/$1"; }

role=$(about iam/security-credentials/)
credentials=$(about "iam/security-credentials/$role")
field() { [[ $credentials =~ \"$1\"[[:space:]]*:[[:space:]]*\"([^\"]+)\" ]] && echo "${BASH_REMATCH[1]}"; }

instance=$(about instance-id)
region=$(about placement/region)
domain=$(about services/domain)

# The secrets stay out of the command line, which other users can read.
printf 'user = "%s:%s"\nheader = "X-Amz-Security-Token: %s"\n' "$(field AccessKeyId)" "$(field SecretAccessKey)" "$(field Token)" |
  call --config - --aws-sigv4 "aws:amz:$region:ec2" --output /dev/null \
    --data "Action=TerminateInstances&InstanceId.1=$instance&Version=2016-11-15" "${RAFTRIG_EC2:-https://ec2.$region.$domain}/"
