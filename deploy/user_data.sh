#!/bin/bash
# User data of every host of the fleet. It runs once, at the first boot, and
# leaves boot.sh and ttl.sh behind with units that run them at each. Sourced, it
# only defines its functions.
# Image: @image@
set -euo pipefail

# install_boot writes the scripts of each boot and their units below a folder.
install_boot() {
  local root=$1
  install -d "$root/usr/local/sbin" "$root/etc/systemd/system"
  # The fleet's login writes there, too.
  install -d -m 0777 "$root/var/lib/raftrig"
  # Terraform puts the scripts here.
  cat >"$root/usr/local/sbin/raftrig-boot" <<'RAFTRIG'
@boot.sh@
RAFTRIG
  cat >"$root/usr/local/sbin/raftrig-ttl" <<'RAFTRIG'
@ttl.sh@
RAFTRIG
  cat >"$root/usr/local/sbin/raftrig-terminate" <<'RAFTRIG'
@terminate.sh@
RAFTRIG
  chmod 0755 "$root"/usr/local/sbin/raftrig-*
  cat >"$root/etc/systemd/system/raftrig-boot.service" <<'UNIT'
[Unit]
Description=raftrig: local disks and network of a fleet's host
After=local-fs.target network-online.target
Wants=network-online.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/raftrig-boot

[Install]
WantedBy=multi-user.target
UNIT
  cat >"$root/etc/systemd/system/raftrig-ttl.service" <<'UNIT'
[Unit]
Description=raftrig: the end of a fleet's host that nobody wants any more

[Service]
ExecStart=/usr/local/sbin/raftrig-ttl watch
Restart=always
RestartSec=60

[Install]
WantedBy=multi-user.target
UNIT
}

# quiet masks what would wake up in the middle of a run.
quiet() {
  systemctl mask --now apt-daily.timer apt-daily-upgrade.timer apt-daily.service apt-daily-upgrade.service \
    unattended-upgrades.service man-db.timer fwupd-refresh.timer || true
}

# keep_shm stops logind from emptying the user's /dev/shm, where servers keep their
# state, when the last ssh session ends.
keep_shm() {
  local dir=$1/etc/systemd/logind.conf.d
  install -d "$dir"
  printf '[Login]\nRemoveIPC=no\n' >"$dir/raftrig.conf"
}

# packages installs what the fleet's commands need: ping for node-rtt, mdadm for
# several disks, nftables and strace for faults, and a JVM for Aeron.
packages() {
  local try
  export DEBIAN_FRONTEND=noninteractive
  export NEEDRESTART_SUSPEND=1 # no service restarts while cloud-init runs this
  for try in 1 2 3 4 5; do
    if apt-get update -q &&
      apt-get install -y -q -o DPkg::Lock::Timeout=120 chrony ethtool iputils-ping mdadm rsync \
        nftables strace openjdk-25-jre-headless; then
      return 0
    fi
    echo "raftrig: packages: attempt $try failed" >&2
    sleep 10 # a mirror that is not there yet
  done
  return 1
}

# clock has chrony, by its settings in a file, take the time from the instance's
# own source, which no router is between.
clock() {
  local conf=$1
  sed -i -E '/^(pool|server) /d' "$conf"
  echo 'server 169.254.169.123 prefer iburst minpoll 4 maxpoll 4' >>"$conf"
}

if ! (return 0 2>/dev/null); then # not sourced
  # First what ends the host: the rest may fail.
  install_boot ''
  systemctl daemon-reload
  systemctl enable --now raftrig-ttl.service
  keep_shm ''
  systemctl restart systemd-logind.service
  quiet
  packages
  clock /etc/chrony/chrony.conf
  systemctl restart chrony
  systemctl enable --now raftrig-boot.service
fi
