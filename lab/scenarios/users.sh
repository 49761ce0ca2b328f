# Two users of one hypervisor, each with a cluster from `init`.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=empty

# Accounts that every Debian has. Their homes exist only in the lab's mount namespace.
first=daemon second=bin homes=/var/local

prepare() { "$LAB_SOURCE/lib/install-packages" python3-yaml; }

# as USER COMMAND...: runs it as that user, in the user's home, with none of the lab's variables.
as() {
  setpriv --reuid "$1" --regid "$1" --clear-groups env -i -C "$homes/$1" HOME="$homes/$1" \
    PATH="$homes/share:/usr/bin:/bin" LD_LIBRARY_PATH="$homes/share" "${@:2}"
}

# init_cluster USER OPTION...: runs `init`, then edits the new cluster file to use the lab's image,
# installer and accelerator, because the lab is offline and may have no KVM.
init_cluster() {
  as "$1" dcosforge init --force --masters 1 --agents 1 \
    --dcos-version "$DCOSFORGE_LAB_VERSION" "${@:2}" || return
  as "$1" python3 -c '
import sys, yaml
share, accelerator, lab = sys.argv[1], sys.argv[2], yaml.safe_load(sys.argv[3])
with open("dcosforge.yaml") as file:
    spec = yaml.safe_load(file)
spec.update({key: lab[key] for key in ("image", "packages", "time", "limits", "sizes")})
spec["hypervisor"]["accelerator"] = accelerator
spec["image"].update(source=f"{share}/image", kernel=f"{share}/kernel", initrd=f"{share}/initrd")
spec["dcos"]["installer"] = {"source": f"{share}/installer"}
spec["dcos"]["nginx"] = {"image": "nginx:lab", "archive": f"{share}/nginx"}
with open("dcosforge.yaml", "w") as file:
    yaml.safe_dump(spec, file, sort_keys=False)' \
    "$homes/share" "$DCOSFORGE_LAB_ACCELERATOR" "$(<"$LAB_SOURCE/dcosforge.yaml")"
}

# Prints the first user's domains and volumes, for a later comparison. A restart would show too,
# because it changes the ID in a domain's XML.
first_cluster() {
  local node
  for node in lxcm02 lxzk01 lxb001; do virsh dumpxml "dcos_gsi-$node"; done
  virsh -q vol-list dcosforge-dcos_gsi
}

no_harmful_advice() { not_printed 'dcosforge (destroy|wipe|repair --auto)|stop that|undefine'; }

stage_host() {
  local name file
  mkdir -p "$LAB_STATE/home"
  mount --bind "$LAB_STATE/home" "$homes"
  install -d -m 755 "$homes" "$homes/share" /run/libvirt
  chmod 777 /run/libvirt/libvirt-sock
  for name in image kernel initrd installer nginx; do
    file=DCOSFORGE_LAB_${name^^}
    install -m 644 "${!file}" "$homes/share/$name"
  done
  install "$DCOSFORGE" "$homes/share/dcosforge"
  ldd "$DCOSFORGE" | awk '$3 ~ /swift/ { print $3 }' | xargs -r install -t "$homes/share"
  for name in "$first" "$second" root; do
    install -d -m 700 -o "$name" -g "$name" "$homes/$name" "$homes/$name/.ssh"
    as "$name" ssh-keygen -q -t ed25519 -N '' -C "$name@büro" -f .ssh/id_ed25519
  done
}

is_being_created() { grep 'is being created' <<<"$(as "$first" dcosforge status)"; }

stage_first() {
  local up
  expect 0 "init" init_cluster "$first"
  expect 2 "plan" as "$first" dcosforge plan
  printed "^New cluster dcos_gsi: DC/OS $DCOSFORGE_LAB_VERSION on 3 nodes"
  as "$first" dcosforge up >"$work/up" 2>&1 &
  up=$!
  expect 0 "status knows of the running up" until_true 120 is_being_created
  wait "$up" || { tail -n 60 "$work/up" && return 1; }
  expect 0 "the next plan is empty" as "$first" dcosforge plan
  not_printed 'by hand|one vCPU'
  first_cluster >"$LAB_STATE/first"
}

stage_sudo() {
  local file=$homes/$first/dcosforge.yaml line words
  for line in '12 status' '12 diagnose' '8 up --yes' '8 restart lxb001 --yes' '5 logs lxb001'; do
    read -ra words <<<"$line"
    expect "${words[0]}" "${words[1]} as root" as root dcosforge "${words[@]:1}" -c "$file"
    printed 'state directory does not have'
    no_harmful_advice
  done
  expect 1 "no key was made" grep -rl 'PRIVATE KEY' "$homes/root/.local"
  echo '{version: 1, hypervisor: {uri: "test:///default"}}' >"$homes/root/other.yaml"
  expect 0 "root gets keys of its own" as root dcosforge destroy -c other.yaml
  expect 5 "exec with those" as root dcosforge exec -c "$file" --all -- true
  printed 'state directory does not have'
  not_printed 'expected key'
}

stage_same-name() {
  local line words
  expect 0 "init with another subnet" init_cluster "$second" --cidr 10.2.0.0/24
  for line in '1 doctor' '8 plan' '12 status' '2 repair' '8 up --yes' '8 stop --force --yes' \
    '8 wipe --all --force --yes' '8 snapshot create one --yes' '8 destroy --yes'; do
    read -ra words <<<"$line"
    expect "${words[0]}" "${words[*]:1}" as "$second" dcosforge "${words[@]:1}"
    printed 'choose another name'
    no_harmful_advice
  done
  expect 0 "init with another name" init_cluster "$second" --name north
  expect 8 "the subnet is taken" as "$second" dcosforge up
  no_harmful_advice
}

stage_second() {
  local user
  expect 0 "init with both" init_cluster "$second" --name north --cidr 10.2.0.0/24
  expect 0 "up" as "$second" dcosforge up
  for user in "$first" "$second"; do
    expect 0 "the cluster of $user is healthy" as "$user" dcosforge wait --for healthy
    expect 0 "doctor" as "$user" dcosforge doctor
    no_harmful_advice
  done
}

stage_destroy() {
  expect 0 "the second user destroys" as "$second" dcosforge destroy --yes
  expect 0 "the first cluster is unchanged" diff "$LAB_STATE/first" <(first_cluster)
  expect 0 "and healthy" as "$first" dcosforge status
  rm -r "$homes/$first/.local"
  expect 0 "destroy with a lost state directory" as "$first" dcosforge destroy --yes
  expect 0 "nothing is left" hypervisor_objects
  not_printed .
}
