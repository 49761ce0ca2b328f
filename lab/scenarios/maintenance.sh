# A killed wipe, a stopped VM, a proxy and scripts, and a lost state directory.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=healthy leaves=healthy

generation_of() { cat "$state/hosts/$1.generation" 2>/dev/null || echo 1; }
generation_is() { [ "$(generation_of "$1")" = "$2" ]; }

# layered NODE: its disk stands on a prepared layer.
layered() {
  local disk
  disk=$(virsh -q vol-list "$pool" |
    awk -v disk="^$1-[0-9]+-[0-9a-f]+[.]qcow2$" '$1 ~ disk { print $1 }')
  virsh -q vol-dumpxml --pool "$pool" "$disk" | grep -q '/prepared-[0-9a-f]*[.]qcow2<'
}

host_keys_are_back() {
  local name key
  ! cmp -s "$state/id_ed25519" "$state.lost/id_ed25519" || return 1
  for name in lxcm02 lxzk0{1..3} lxb001; do
    key=hosts/$name-$(generation_of "$name")
    cmp "$state/$key" "$state.lost/$key" || return 1
  done
}

# An agent that is made again, twice; the second time the command is killed.
stage_wipe() {
  local key machine next wipe
  expect 8 "two masters at once are refused" dcosforge wipe lxzk01 lxzk02 --yes
  printed '--rejoin && dcosforge wipe'
  expect 8 "wipe asks" dcosforge wipe lxb001
  key=$(ssh-keygen -F lxb001 -f "$state/known_hosts" | tail -n 1)
  machine=$(on lxb001 cat /etc/machine-id)
  expect 0 "an agent is wiped" dcosforge wipe lxb001 --yes
  printed 'drain +done: marked gone'
  expect 0 "it starts from a prepared layer" layered lxb001
  expect 0 "nothing is installed on it" nothing_of_dcos lxb001
  expect 0 "OpenSSH with strict host keys again" ssh_to_all
  [ "$(ssh-keygen -F lxb001 -f "$state/known_hosts" | tail -n 1)" != "$key" ]
  [ "$(on lxb001 cat /etc/machine-id)" != "$machine" ]
  next=$(($(generation_of lxb001) + 1))
  dcosforge wipe lxb001 --yes >"$work/wipe" 2>&1 &
  wipe=$!
  expect 0 "another wipe is decided" until_true 120 generation_is lxb001 "$next"
  sleep 3
  kill -KILL "$wipe"
  expect 137 "and killed" wait "$wipe"
  expect 2 "plan wants it back" dcosforge plan
  expect 0 "up brings it back" dcosforge up
  printed '^lxzk02 .*unchanged$'
  expect 0 "from the layer again" layered lxb001
}

stage_stopped() {
  expect 0 "there is nothing to repair" dcosforge repair
  virsh -q destroy dcos-lab-lxb001
  expect 2 "a stopped machine is a problem" dcosforge repair --report
  expect 0 "repair starts it and waits until all is well" dcosforge repair --auto
}

# A proxy, certificates and scripts come to the running cluster, and go again.
stage_site() {
  local with=(-c "$work/site.yaml")
  cat "$DCOSFORGE_CONFIG" - >"$work/site.yaml" <<END
proxy: {url: "http://jo:secret@10.1.1.1:3128"}
scripts: [{file: site.sh, when: after_install, roles: [bootstrap]}]
END
  # shellcheck disable=SC2016 # the node's shell expands it
  echo 'echo "$DCOSFORGE_NODE $https_proxy" | tee -a /root/site; test -e /root/ok' >"$work/site.sh"
  expect 6 "a script that fails is its node's failure" dcosforge up "${with[@]}"
  printed 'lxcm02 http://.*redacted'
  expect 0 "its cause is removed" on lxcm02 touch /root/ok
  expect 0 "up runs it again" dcosforge up "${with[@]}"
  expect 0 "and then no more" dcosforge plan "${with[@]}"
  expect 0 "Docker has the proxy" on lxcm02 docker info
  printed 'HTTPS Proxy: .*10.1.1.1:3128'
  site_on_a_new_agent
  expect 0 "up removes them" dcosforge up
  expect 0 "Mesos's certificates too" on lxb001 find /var/lib/dcos/pki/tls/certs -mindepth 1
  not_printed 'certs/'
}

# mesos_trusts NODE: OpenSSL finds the site's CA by its hash, where DC/OS's curl looks.
mesos_trusts() {
  on "$1" openssl verify -no-CAfile -no-CAstore -CApath /var/lib/dcos/pki/tls/certs \
    /usr/local/share/ca-certificates/dcosforge.crt
}

site_on_a_new_agent() {
  local with=(-c "$work/site.yaml")
  cat "$DCOSFORGE_CONFIG" - >"$work/site.yaml" <<END
ca_certificates: [ca.pem]
scripts: [{file: agent.sh, when: before_prerequisites, roles: [agent]}]
END
  openssl req -x509 -newkey rsa:2048 -nodes -keyout "$work/ca.key" -subj /CN=site -days 365 \
    -out "$work/ca.pem" 2>/dev/null
  cat >"$work/agent.sh" <<'END'
#!/bin/sh -e
command -v unzip || { yum -y install unzip && command -v unzip >/root/by-script; }
mkdir -p /var/lib/dcos/site
echo SITE_SETTING=yes >>/var/lib/dcos/mesos-slave-common
END
  expect 0 "certificates come to the running cluster" dcosforge up "${with[@]}"
  expect 0 "Mesos on a master trusts them" mesos_trusts lxzk01
  expect 0 "a script prepares a new agent" dcosforge wipe lxb001 --rejoin --yes "${with[@]}"
  expect 0 "its yum installed a package" on lxb001 test -s /root/by-script
  # shellcheck disable=SC2016 # the node's shell expands it
  expect 0 "Mesos runs with its setting" on lxb001 \
    'grep -qz ^SITE_SETTING= "/proc/$(systemctl show -p MainPID --value dcos-mesos-slave)/environ"'
  expect 0 "and trusts the certificates" mesos_trusts lxb001
  expect 0 "nothing is left to do" dcosforge plan "${with[@]}"
}

# After `wipe`, so that a generation is not the first.
stage_lost-state() {
  lose_state_directory
  expect 0 "the host keys of each generation are back" host_keys_are_back
  expect 0 "OpenSSH with strict host keys and the new user key" ssh_to_all
  expect 0 "adopt has nothing more to do" dcosforge adopt
  printed '^Nothing to adopt'
}
